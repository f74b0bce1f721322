"""Cases of scripts: on a hot key, on a large collection, on many keys, and during a rolling restart."""

import itertools
import random
import statistics
import time
from collections.abc import Sequence

from Tests.System.cases.stage import Stage
from Tests.System.cases.traffic import Traffic
from Tests.System.rig.node import Node
from Tests.System.rig.resp import Reply, RESPClient

COUNT = "local n = redis.call('INCR', KEYS[1]) if n == 1 then redis.call('EXPIRE', KEYS[1], 600) end return n"
SWEEP = """
local due = redis.call('ZRANGE', KEYS[1], 0, 49)
for _, member in ipairs(due) do redis.call('ZREM', KEYS[1], member) end
return #due
"""
# Two usual ways to delete the keys that a set names.
DELETIONS = {
    "in chunks": """
local keys, count = redis.call('SMEMBERS', KEYS[1]), 0
for first = 1, #keys, 5000 do
    count = count + redis.call('DEL', unpack(keys, first, math.min(first + 4999, #keys)))
end
return count + redis.call('DEL', KEYS[1])
""",
    "one by one": """
local count = 0
for _, key in ipairs(redis.call('SMEMBERS', KEYS[1])) do count = count + redis.call('UNLINK', key) end
return count + redis.call('DEL', KEYS[1])
""",
}


def _counting(stage: Stage, nodes: Sequence[Node], keys: Sequence[str], counts: list[Reply]) -> Traffic:
    def count(client: RESPClient, number: int, _: random.Random) -> Sequence[Reply]:
        counts.append(reply := client.call("EVAL", COUNT, 1, keys[number % len(keys)]))
        return [reply]

    return Traffic(nodes, count, stage.dice, pause=0)


def script_on_hot_key(stage: Stage) -> None:
    """128 clients count on one key with a script: no error or repeat, and half the rate of many keys."""
    nodes = stage.cluster().nodes * (stage.vary(128) // 4)
    with _counting(stage, nodes, [f"own:{n}" for n in range(len(nodes))], []) as apart:
        time.sleep(4)
    counts: list[Reply] = []
    with _counting(stage, nodes, ["shared"], counts) as together:
        time.sleep(4)
    stage.report(f"one key: {together}", holds=not together.failures and len(set(counts)) == len(counts))
    stage.report(f"separate keys: {apart}", holds=together.count >= apart.count / 2)


def script_on_contended_slots(stage: Stage) -> None:
    """32 clients count on three keys of different slots: no error or repeat, and no lock times out."""
    script = "redis.call('INCR', KEYS[1]) redis.call('INCR', KEYS[2]) return redis.call('INCR', KEYS[3])"
    for node_count in (1, 4):
        nodes, counts, times = stage.cluster(node_count).nodes, list[Reply](), list[float]()

        def count(
            client: RESPClient, *_: object, counts: list[Reply] = counts, times: list[float] = times
        ) -> Sequence[Reply]:
            counts.append(reply := client.call("EVAL", script, 3, "a", "b", "c"))
            times.append(time.monotonic())
            return [reply]

        with Traffic(nodes * (stage.vary(32) // node_count), count, stage.dice, pause=0) as traffic:
            time.sleep(4)
        gap = max(later - earlier for earlier, later in itertools.pairwise(sorted(times)))
        stage.report(
            f"{node_count} nodes: {traffic}; longest pause {gap * 1_000:.0f} ms",
            holds=not traffic.failures and len(set(counts)) == len(counts) and gap < 0.6,
        )


def script_on_large_set(stage: Stage) -> None:
    """A script removes 50 members; that takes at most 5 times as long with 100,000 as with 1,000."""
    clients, medians = [stage.client(node) for node in stage.cluster().nodes], []
    for size in (1_000, stage.vary(100_000)):
        clients[0].perform(("ZADD", f"due:{size}", n, f"session-{n:028}") for n in range(size + 1_000))
        times, replies = [], set()
        for client in clients * 4:
            start = time.monotonic()
            replies.add(client.call("EVAL", SWEEP, 1, f"due:{size}"))
            times.append(time.monotonic() - start)
        medians.append(statistics.median(times) * 1_000)
        stage.report(
            f"{size} members: {medians[-1]:.1f} ms, replies {replies}",
            holds=replies == {50} and medians[-1] <= 5 * max(medians[0], 0.5),
        )


def script_on_many_keys(stage: Stage) -> None:
    """A script deletes the 100,000 keys of a tag, in one slot or in all, and no other request fails."""
    count = min(stage.vary(100_000), 130_000)
    for node_count in (1, 4):
        nodes = stage.cluster(node_count).nodes
        client = stage.client(nodes[0])
        for (way, script), stem in itertools.product(DELETIONS.items(), ("page", "{page}")):
            keys = [f"{stem}:{n}" for n in range(count)]
            client.perform(("SET", key, "x" * 100, "EX", 600) for key in keys)
            client.perform(("SADD", "tag", *keys[n : n + 1_000]) for n in range(0, count, 1_000))
            with Traffic(
                nodes, lambda other, n, _: [other.call("INCR", n)], stage.dice, pause=0.002
            ) as beside:
                start = time.monotonic()
                reply = client.call("EVAL", script, 1, "tag")
                seconds = time.monotonic() - start
            left = client.number("EXISTS", "tag", *keys[::100])
            stage.report(
                f"{node_count} nodes, {stem}, {way}: {reply!r} in {seconds:.1f} s, {left} left; {beside}",
                holds=reply == count + 1 and left == 0 and not beside.failures,
            )


def script_in_rolling_restart(stage: Stage) -> None:
    """Scripts count while three of four nodes are replaced one by one: no error, and no count twice."""
    cluster = stage.cluster()
    entry, *others = cluster.nodes
    keys, counts = [f"count:{n}" for n in range(24)], list[Reply]()
    with _counting(stage, [entry] * 2 * len(keys), keys, counts) as traffic:
        for node in others:
            cluster.leave(node)
            cluster.join(node.name, stage.binaries)
            cluster.settle()
    total = sum(stage.client(entry).number("INCR", key) - 1 for key in keys)
    stage.report(f"{traffic}; the keys count {total}", holds=not traffic.failures and total == len(counts))


def pipelined_scripts_in_rolling_restart(stage: Stage) -> None:
    """Pipelines of scripts count while two of four nodes are replaced: each key in order, and none twice."""
    cluster = stage.cluster()
    entries, others = cluster.nodes[:2], cluster.nodes[2:]
    keys, sent, disorders = [f"count:{n}" for n in range(200)], list[str](), list[str]()

    def count(client: RESPClient, _: int, dice: random.Random) -> Sequence[Reply]:
        chosen = dice.choices(keys, k=40)
        replies = client.pipeline(("EVAL", COUNT, 1, key) for key in chosen)
        sent.extend(chosen)
        latest: dict[str, int] = {}
        for key, reply in zip(chosen, replies, strict=True):
            if isinstance(reply, int):
                if reply <= latest.get(key, 0):
                    disorders.append(f"{key}: {reply} after {latest[key]}")
                latest[key] = reply
        return replies

    with Traffic(entries * 4, count, stage.dice, pause=0) as traffic:
        for node in others:
            cluster.leave(node)
            cluster.join(node.name, stage.binaries)
            cluster.settle()
    total = sum(stage.client(entries[0]).number("INCR", key) - 1 for key in keys)
    stage.report(
        f"{traffic}; the keys count {total} of {len(sent)}; out of order: {disorders[:3]}",
        holds=not traffic.failures and total == len(sent) and not disorders,
    )


def script_random_numbers(stage: Stage) -> None:
    """No two calls draw the same numbers, wherever they run; a seed holds while other scripts draw."""
    cluster = stage.cluster()
    draw = "return math.random(1e9) .. ':' .. math.random(1e9)"
    drawn = [
        stage.client(node).pipeline([("EVAL", draw, len(keys), *keys)])[0]
        for node in cluster.nodes
        for keys in [[], *([f"key:{n}"] for n in range(20)), ["a", "b"]]
    ]
    seeded = (
        "math.randomseed(5) local sum = 0 for _ = 1, 2000 do sum = sum + math.random(1000) end return sum"
    )
    sums: set[str] = set()

    def add(client: RESPClient, _: int, dice: random.Random) -> Sequence[Reply]:
        replies = client.pipeline([("EVAL", seeded, 1, f"key:{dice.randrange(20)}")])
        sums.add(repr(replies))
        return replies

    with Traffic(cluster.nodes * 2, add, stage.dice, pause=0) as traffic:
        time.sleep(2)
    different = len({repr(reply) for reply in drawn})
    stage.report(
        f"{different} different results of {len(drawn)} calls; {traffic}; {len(sums)} sums from one seed",
        holds=different == len(drawn) and len(sums) == 1 and not traffic.failures,
    )


def wide_scripts_in_rolling_restart(stage: Stage) -> None:
    """Scripts change 200 undeclared keys, a large set and a bitmap atomically while nodes are replaced."""
    cluster = stage.cluster()
    entries, others = cluster.nodes[:2], cluster.nodes[2:]
    client, counts = stage.client(entries[0]), list[Reply]()
    tokens = [f"token:{n}" for n in range(stage.vary(200))]
    client.perform(("SADD", "seen", f"earlier-{n}") for n in range(20_000))
    client.call("SETBIT", "bits", 8_000_000, 0)
    script = """
        local count = redis.call('INCR', 'total')
        for _, token in ipairs(ARGV) do assert(redis.call('HINCRBY', token, 'count', 1) == count, 'torn') end
        assert(redis.call('SADD', 'seen', count) == 1 and redis.call('SETBIT', 'bits', count * 97, 1) == 0)
        return count"""

    def count(client: RESPClient, *_: object) -> Sequence[Reply]:
        counts.append(reply := client.call("EVAL", script, 0, *tokens))
        return [reply]

    with Traffic(entries * 2, count, stage.dice, pause=0.01) as traffic:
        for node in others:
            cluster.leave(node)
            cluster.join(node.name, stage.binaries)
            cluster.settle()
    totals = """
        local call = redis.call
        return {call('GET', 'total') + 0, call('SCARD', 'seen') - 20000, call('BITCOUNT', 'bits')}"""
    found = client.call("EVAL", totals, 0)
    stage.report(
        f"{traffic}; counted, added and set: {found!r} of {len(counts)}",
        holds=not traffic.failures and found == [len(set(counts))] * 3,
    )
