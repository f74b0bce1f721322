"""What apps with sessions need from a cluster: a read sees the writes through every node."""

from collections.abc import Sequence

from Tests.System.deployment.machines import require
from Tests.System.rig.resp import RESPClient

REQUEST_COUNT = 300
# With this many sessions, each node is the primary of some.
SESSION_COUNT = 20


def require_fresh_reads(pool: Sequence[RESPClient]) -> None:
    """`pool` has a connection to each node."""
    require_own_writes(pool)
    require_locked_updates(pool)


def require_own_writes(pool: Sequence[RESPClient]) -> None:
    """An app behind a load balancer writes on one connection and reads on the next."""
    stale = 0
    for number in range(REQUEST_COUNT):
        key, value = f"pooled:{number % SESSION_COUNT}", b"%d" % number
        pool[number % len(pool)].expect("OK", "SET", key, value)
        stale += pool[(number + 1) % len(pool)].call("GET", key) != value
    require(stale == 0, f"{stale} of {REQUEST_COUNT} reads through a pool miss its own write")


def require_locked_updates(pool: Sequence[RESPClient]) -> None:
    """Web servers take turns to lock a session, count a request in it and unlock it, as PHP does."""
    kept = 0
    for visitor in range(SESSION_COUNT):
        session, count = f"session:{visitor}", 0
        for number in range(REQUEST_COUNT // SESSION_COUNT):
            client = pool[number % len(pool)]
            client.expect("OK", "SET", f"{session}:lock", number, "NX", "PX", 30_000)
            stored = client.call("GET", session)
            count = int(stored) + 1 if isinstance(stored, bytes) else 1
            client.expect("OK", "SETEX", session, 1440, count)
            client.expect(1, "DEL", f"{session}:lock")
        kept += count
    require(kept == REQUEST_COUNT, f"sessions kept {kept} of {REQUEST_COUNT} updates made under a lock")
