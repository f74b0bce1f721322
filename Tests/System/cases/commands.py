"""Cases of single commands: beside another thread, without the right, or within one millisecond."""

import random
import tempfile
import time
from collections.abc import Sequence
from contextlib import closing

from Tests.System.cases.stage import Stage
from Tests.System.cases.traffic import Traffic
from Tests.System.rig.resp import Command, ErrorReply, Reply, RESPClient

KEY, LIMIT, RACE_SECONDS = "contended", 100, 3
# None of these changes a value, or makes a key.
EDITS: list[list[Command]] = [
    [("EXPIRE", KEY, 1000)],
    [("GETEX", KEY, "PX", 900_000), ("PERSIST", KEY)],
    [("EVAL", "return redis.call('PEXPIRE', KEYS[1], 900000)", 1, KEY)],
]
USERS = """
user owner on >secret ~* &* +@all
user reader on >secret %R~* +@all -@admin -@dangerous
user app on >secret ~app:* &* +@all -@admin -@dangerous
user mixed on >secret %R~* %W~app:* &* +@all -@admin -@dangerous
"""
LIMITER = """
local seconds, microseconds = unpack(redis.call('TIME'))
local name = string.format('%d%06d', seconds, microseconds)
if redis.call(ARGV[2], KEYS[1]) >= tonumber(ARGV[1]) then return 0 end
if ARGV[2] == 'ZCARD' then redis.call('ZADD', KEYS[1], name, name) else redis.call('SADD', KEYS[1], name) end
return 1
"""


def write_beside_edit(stage: Stage) -> None:
    """On one node, other threads change the expiry of a key; no acknowledged write of it is undone."""
    (node,) = stage.cluster(1, ["--io-threads", "3"]).nodes
    writer, memcached = stage.client(node), stage.enter_context(closing(node.memcached()))

    def edit(client: RESPClient, _: int, dice: random.Random) -> Sequence[Reply]:
        return client.pipeline(dice.choices(EDITS, [6, 2, 1])[0] * 100)

    def write(way: str, value: bytes) -> bytes | None:
        """Returns what the key must hold."""
        if way == "memcached set":
            memcached.call(f"set {KEY} 0 0 {len(value)}", value)
        else:
            writer.expect("OK", "MSET" if way == "MSET" else "SET", KEY, value)
        if way != "DEL":
            return value
        writer.perform([("DEL", KEY)])
        return None

    with Traffic([node] * 3, edit, stage.dice, pause=0) as traffic:
        for way in ("SET", "MSET", "DEL", "memcached set"):
            count, undone, end = 0, 0, time.monotonic() + RACE_SECONDS
            while time.monotonic() < end:
                count += 1
                expected = write(way, stage.dice.randbytes(stage.dice.choice([8, 100, 20_000])))
                undone += writer.call("GET", KEY) != expected
            stage.report(f"{way}: {undone} of {count} undone", holds=undone == 0)
    stage.report(f"edits: {traffic}", holds=not traffic.failures)


def expiry_in_pipeline(stage: Stage) -> None:
    """A key expires in the middle of a pipeline; no command finds it after an earlier one has missed it."""
    for count in (1, 3):
        client = stage.client(stage.cluster(count).nodes[0])
        returned = unnoticed = 0
        for number in range(60):
            key = f"brief:{number}"
            look: list[Command] = [("WATCH", key), ("GET", key), ("MULTI",), ("GET", key), ("EXEC",)]
            replies = client.perform([("SET", key, "v", "PX", 2), *look * 90])
            pairs = list(zip(replies[2::5], replies[5::5], strict=True))
            # A transaction that was aborted has read nothing.
            reads = [
                read
                for plain, results in pairs
                for read in (plain, *(results if isinstance(results, list) else []))
            ]
            found = [read is not None for read in reads]
            returned += found != sorted(found, reverse=True)
            unnoticed += (b"v", [None]) in pairs
        figure = (
            f"{returned} of 60 keys returned, and {unnoticed} passed a WATCH although they expired after it"
        )
        stage.report(f"{count} nodes: {figure}", holds=returned == unnoticed == 0)


def tag_rights(stage: Stage) -> None:
    """A user who may not delete a key cannot invalidate it by its tag, alone or in a transaction."""
    users = stage.enter_context(tempfile.NamedTemporaryFile("w", prefix="gridcache-"))  # noqa: SIM115
    print(USERS.strip(), file=users, flush=True)
    nodes = stage.cluster(2, ["--resp-users-file", users.name, *stage.secret()]).nodes
    owner, keys = stage.client(nodes[0]), [f"billing:{number}" for number in range(100)]
    owner.expect("OK", "AUTH", "owner", "secret")
    ways: dict[str, list[Command]] = {
        "one tag": [("TAG.INVALIDATE", "invoices")],
        "two tags": [("TAG.INVALIDATE", "app:mine", "invoices")],
        "transaction": [("MULTI",), ("TAG.INVALIDATE", "invoices"), ("EXEC",)],
    }
    for name in ("reader", "app", "mixed", "owner"):
        client = stage.client(stage.dice.choice(nodes))
        client.expect("OK", "AUTH", name, "secret")
        for way, commands in ways.items():
            owner.perform(("TAG.SET", key, "v", "TAGS", "invoices") for key in keys)
            replies = client.pipeline(commands)
            is_refused = any(isinstance(r, ErrorReply) and r.message.startswith("NOPERM") for r in replies)
            removed = len(keys) - owner.count_present(keys)
            expected = (False, len(keys)) if name == "owner" else (True, 0)
            figure = f"{name}, {way}: {'refused' if is_refused else 'accepted'}, {removed} keys removed"
            stage.report(figure, holds=(is_refused, removed) == expected)


def script_clock(stage: Stage) -> None:
    """A limiter that names requests by TIME admits exactly its limit of 100."""
    clients = [stage.client(node) for node in stage.cluster().nodes]
    for length in ("ZCARD", "SCARD"):
        for depth in (1, 20, 400):
            admitted = []
            for user in range(8):
                request = ("EVAL", LIMITER, 1, f"{length}:{depth}:{user}", LIMIT, length)
                admitted.append(clients[user % 2].pipeline([request] * 4 * LIMIT, depth).count(1))
            stage.report(
                f"{length}, pipelines of {depth}: admitted {admitted}", holds=set(admitted) == {LIMIT}
            )
