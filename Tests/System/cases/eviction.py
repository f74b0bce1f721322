"""Cases of keys that must outlive others on a full cache."""

import itertools
import time
from collections.abc import Callable
from contextlib import closing

from Tests.System.cases.stage import Stage
from Tests.System.rig.cluster import LOCAL_READS, SMALL_MEMORY
from Tests.System.rig.resp import Command

# What four nodes hold with small memory and two copies.
CAPACITY_IN_BYTES = int(SMALL_MEMORY[1]) * 2**20 * 2
LOCK_COUNT, TAG_COUNT = 200, 100
# By kind, the command that takes a lock or starts a counter. Its reply shows whether the key was there.
LOCKS: dict[str, Callable[[str], Command]] = {
    "SET NX EX": lambda key: ("SET", key, "holder", "NX", "EX", 600),
    "SETNX": lambda key: ("SETNX", key, "holder"),
    "INCR": lambda key: ("INCR", key),
    "HINCRBY": lambda key: ("HINCRBY", key, "field", 1),
    "script": lambda key: ("EVAL", "return redis.call('SET', KEYS[1], 'holder', 'NX', 'PX', 600000)", 1, key),
}
# By type, the command that lists a key in an index, and the one that reads the index.
INDEXES: dict[str, tuple[Callable[[str, str], Command], Callable[[str], Command]]] = {
    "set": (lambda tag, key: ("SADD", tag, key), lambda tag: ("SMEMBERS", tag)),
    "zset": (lambda tag, key: ("ZADD", tag, 2**32, key), lambda tag: ("ZRANGE", tag, 0, -1)),
    "hash": (lambda tag, key: ("HSET", tag, key, 1), lambda tag: ("HKEYS", tag)),
    "list": (lambda tag, key: ("RPUSH", tag, key), lambda tag: ("LRANGE", tag, 0, -1)),
}


def locks_on_full_cache(stage: Stage) -> None:
    """Locks and counters outlive a quarter of the capacity in new values, while older unread ones stay."""
    cluster = stage.cluster(flags=SMALL_MEMORY)
    first, second, third = map(stage.client, cluster.nodes[:3])
    value = stage.dice.randbytes(stage.vary(2000))
    capacity = CAPACITY_IN_BYTES // len(value)
    old = [f"old:{number}" for number in range(capacity * 3 // 2)]
    third.store(old, value)
    time.sleep(1)

    def take_locks(node: int) -> dict[str, int]:
        """How many of each kind were free."""
        client, numbers = (first, second)[node], range(LOCK_COUNT)
        replies = {kind: client.perform(take(f"{kind}:{n}") for n in numbers) for kind, take in LOCKS.items()}
        with closing(cluster.nodes[node].memcached()) as memcached:
            replies["memcached add"] = [memcached.call(f"add add:{n} 0 600 1", b"1") for n in numbers]
        return {kind: sum(reply in ("OK", "STORED", 1) for reply in each) for kind, each in replies.items()}

    taken = take_locks(0)
    stage.report(f"taken: {sum(taken.values())}", holds=set(taken.values()) == {LOCK_COUNT})
    time.sleep(1)
    third.store([f"new:{number}" for number in range(capacity // 4)], value)
    for kind, count in take_locks(1).items():
        stage.report(f"{kind}: {count} of {LOCK_COUNT} were free again", holds=count == 0)
    kept = third.count_present(old)
    stage.report(f"{kept} of {len(old)} older values stay", holds=0 < kept < len(old))


def locks_through_turnover(stage: Stage) -> None:
    """Held locks outlive six times the capacity in values that are read."""
    first, second = map(stage.client, stage.cluster(flags=SMALL_MEMORY).nodes[:2])
    value = stage.dice.randbytes(stage.vary(4000))
    locks = [
        LOCKS[kind](f"{kind}:{n}") for kind in ("SET NX EX", "SETNX", "script") for n in range(LOCK_COUNT)
    ]
    first.perform(locks)
    for start in range(0, 6 * CAPACITY_IN_BYTES // len(value), 250):
        keys = [f"page:{start + number}" for number in range(250)]
        second.store(keys, value)
        second.perform(("GET", key) for key in keys)
    granted = sum(reply in ("OK", 1) for reply in second.perform(locks))
    stage.report(f"{granted} of {len(locks)} were granted again", holds=granted == 0)


def burst_with_hash_tag(stage: Stage) -> None:
    """On a node full of unread entries, new keys with one hash tag stay as others do."""
    client = stage.client(stage.cluster(1, ["--storage-max-memory-mb", "256"]).nodes[0])
    value = stage.dice.randbytes(stage.vary(4000))
    capacity = (256 << 20) // len(value)
    client.store([f"old:{number}" for number in range(capacity * 3 // 2)], value)
    time.sleep(2)
    keys = [f"{{tenant}}:{number}" for number in range(capacity // 4)]
    client.store(keys, value)
    missing = len(keys) - client.count_present(keys)
    stage.report(f"{missing} of {len(keys)} are gone", holds=missing <= len(keys) // 100)


def locks_among_lookalikes(stage: Stage) -> None:
    """Locks outlive values of their own size at every owner, also after a leave and a join."""
    cluster = stage.cluster(flags=(*SMALL_MEMORY, *LOCAL_READS))
    clients = [stage.client(node) for node in cluster.nodes[:3]]
    token, value = stage.dice.randbytes(stage.vary(36)), stage.dice.randbytes(1000)
    capacity, numbers = CAPACITY_IN_BYTES // len(value), itertools.count()
    keys = [f"l:{number:06}" for number in range(LOCK_COUNT)]

    def flood(count: int) -> None:
        clients[0].perform(
            ("SET", f"v:{next(numbers):06}", each, "EX", 600) for _ in range(count) for each in (token, value)
        )

    def take_locks(node: int) -> int:
        return clients[node].perform(("SET", key, token, "NX", "EX", 600) for key in keys).count("OK")

    flood(capacity)
    stage.report(f"taken: {(taken := take_locks(1))}", holds=taken == LOCK_COUNT)
    cluster.leave(cluster.nodes[3])
    cluster.settle()
    flood(capacity // 6)
    cluster.join("joiner", stage.binaries)
    cluster.settle()
    flood(capacity // 12)
    missed = [LOCK_COUNT - client.count_present(keys) for client in clients]
    stage.report(f"missed by reads at each node: {missed}", holds=not any(missed))
    stage.report(f"{(free := take_locks(2))} of {LOCK_COUNT} were free again", holds=free == 0)


def tag_indexes(stage: Stage) -> None:
    """Collections without a TTL that list the keys of tags outlive those keys, so a flush finds them all."""
    cluster = stage.cluster(flags=SMALL_MEMORY)
    clients = [stage.client(node) for node in cluster.nodes]
    app = clients[0]
    tags = {
        kind: {
            f"tag:{kind}:{t}": [f"item:{kind}:{t}:{n}" for n in range(1 + t % 8)] for t in range(TAG_COUNT)
        }
        for kind in INDEXES
    }
    items = {kind: [key for keys in each.values() for key in keys] for kind, each in tags.items()}
    for kind, (add, _) in INDEXES.items():
        app.perform(add(tag, key) for tag, keys in tags[kind].items() for key in keys)
        app.perform(("SETEX", key, 3600, "old") for key in items[kind])
    value = stage.dice.randbytes(stage.vary(6000))
    for turn in range(5 * CAPACITY_IN_BYTES // 2 // len(value) // 200):
        client, others = clients[turn % len(clients)], [f"other:{turn}:{n}" for n in range(200)]
        client.perform(("SETEX", key, 3600, value) for key in others)
        client.perform(("MGET", *keys) for keys in (others, *items.values()))
    stage.report(f"{(evicted := cluster.total('evictions_total'))} evictions", holds=evicted > 0)
    for kind, (_, read) in INDEXES.items():
        cached, lists = app.count_present(items[kind]), app.perform(map(read, tags[kind]))
        listed = [key for keys in lists if isinstance(keys, list) for key in keys if isinstance(key, bytes)]
        app.perform(("DEL", key) for key in listed)
        stale = app.count_present(items[kind])
        figure = f"{lists.count([])} of {TAG_COUNT} indexes gone, {stale} of {cached} values survive a flush"
        stage.report(f"{kind}: {figure}", holds=stale == 0 < cached)
