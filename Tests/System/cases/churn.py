"""Cases of small collections whose elements come and go."""

import random
import time
from collections.abc import Sequence

from Tests.System.cases.stage import Stage
from Tests.System.rig.cluster import SMALL_MEMORY
from Tests.System.rig.resp import Command, ErrorReply
from Tests.System.soak.churn import LIMITER

CAP, WINDOW_SIZE = 20, 10
# Half as much again as a collection may hold by default.
CHURNED_BYTE_COUNT = 24 * 2**20
MAXIMUM_MEMORY_FACTOR, COLLECTION_SECONDS = 3, 15
LENGTHS = {"zset": "ZCARD", "set": "SCARD", "hash": "HLEN", "list": "LLEN"}


def _element(number: int, size: int) -> bytes:
    return random.Random(number).randbytes(size)


def _shift(kind: str, number: int, size: int) -> Sequence[Command]:
    """Adds an element to the key `kind`, and removes the oldest beyond the cap."""
    new, old = _element(number, size), _element(max(0, number - CAP), size)
    ways: dict[str, list[Command]] = {
        "zset": [("ZADD", kind, number, new), ("ZREMRANGEBYRANK", kind, 0, -CAP - 1)],
        "set": [("SADD", kind, new), ("SREM", kind, old)],
        "hash": [("HSET", kind, new, number), ("HDEL", kind, old)],
        "list": [("RPUSH", kind, new), ("LTRIM", kind, -CAP, -1)],
    }
    return ways[kind]


def capped_collections(stage: Stage) -> None:
    """24 MiB of elements pass through collections that are capped at 20; no command is refused."""
    cluster = stage.cluster()
    for (kind, nominal), node in zip(
        [("zset", 2000), ("set", 8000), ("hash", 30_000), ("list", 4000)], cluster.nodes, strict=True
    ):
        client, size = stage.client(node), stage.vary(nominal)
        count = CHURNED_BYTE_COUNT // size
        replies = client.pipeline((c for n in range(1, count + 1) for c in _shift(kind, n, size)), depth=50)
        errors = [
            (n // 2 + 1, reply.message) for n, reply in enumerate(replies) if isinstance(reply, ErrorReply)
        ]
        length = client.number(LENGTHS[kind], kind)
        figure = f"{kind}, {count} elements of {size} bytes: {length} left, {len(errors)} errors {errors[:1]}"
        stage.report(figure, holds=not errors and length == CAP)


def churn_without_eviction(stage: Stage) -> None:
    """Under noeviction, with a member dead, 32 MiB pass through small sets; no write is refused."""
    cluster = stage.cluster(flags=[*SMALL_MEMORY, "--storage-eviction-policy", "noeviction"])
    cluster.kill(cluster.nodes[3])
    cluster.settle()
    client, size = stage.client(cluster.nodes[0]), stage.vary(2000)
    keys = [f"set:{number}" for number in range(100)]
    client.perform(("SADD", key, "kept") for key in keys)
    members = [
        _element(number, size) for number in range(2 * int(SMALL_MEMORY[1]) * 2**20 // size // len(keys))
    ]
    replies = client.pipeline(
        ((verb, key, m) for m in members for key in keys for verb in ("SADD", "SREM")), depth=50
    )
    stage.report(f"{replies.count(1)} of {len(replies)} changes made", holds=replies.count(1) == len(replies))
    lengths = set(client.perform(("SCARD", key) for key in keys))
    stage.report(f"members of a set: {lengths}", holds=lengths == {1})
    stage.report(f"{(short := cluster.total('incomplete_slots'))} incomplete slots", holds=short == 0)


def _request(key: str, number: int, way: int) -> Sequence[Command]:
    """Moves a sliding window on by one request."""
    member = f"{number:032}"
    add = ("ZADD", key, number, member)
    ways: list[list[Command]] = [
        [("EVAL", LIMITER, 1, key, number, member, WINDOW_SIZE)],
        [("MULTI",), ("ZREMRANGEBYSCORE", key, "-inf", number - WINDOW_SIZE), add, ("EXEC",)],
        [add, ("ZREMRANGEBYRANK", key, 0, -WINDOW_SIZE - 1)],
    ]
    return ways[way % len(ways)]


def limiter_memory(stage: Stage) -> None:
    """Sliding windows of 10 members take at most 3x the memory of new ones, 15 s after much use."""
    cluster = stage.cluster()
    clients = [stage.client(node) for node in cluster.nodes]
    keys = [f"window:{number}" for number in range(60)]

    def advance(numbers: range) -> None:
        for number in numbers:
            commands = (c for way, key in enumerate(keys) for c in _request(key, number, way))
            clients[number % len(clients)].perform(commands)

    def largest() -> int:
        return max(client.number("MEMORY", "USAGE", key) for client in clients for key in keys)

    def compared(size: int) -> str:
        # Nodes take memory in pages, which are too coarse to judge so few windows by.
        growth = (cluster.total("memory_used_bytes") - used) // 1024
        return f"{size} bytes, {size / new:.1f} times a new window; the nodes grew by {growth} KiB"

    advance(range(WINDOW_SIZE))
    time.sleep(1)
    new, used = largest(), cluster.total("memory_used_bytes")
    busy_until = WINDOW_SIZE + stage.vary(600)
    began = time.monotonic()
    advance(range(WINDOW_SIZE, busy_until))
    stage.report(f"at {busy_until / (time.monotonic() - began):.0f} requests/s each: {compared(largest())}")
    for number in range(busy_until, busy_until + 2 * COLLECTION_SECONDS):
        advance(range(number, number + 1))
        time.sleep(0.5)
    stage.report(f"at 2 requests/s each: {compared(largest())}")
    quiet_since, limit = time.monotonic(), MAXIMUM_MEMORY_FACTOR * new
    while (last := largest()) > limit and time.monotonic() < quiet_since + COLLECTION_SECONDS:
        time.sleep(1)
    stage.report(
        f"{time.monotonic() - quiet_since:.0f} s after the load: {compared(last)}", holds=last <= limit
    )
    lengths = set(clients[0].perform(("ZCARD", key) for key in keys))
    stage.report(f"members of a window: {lengths}", holds=lengths == {WINDOW_SIZE})
