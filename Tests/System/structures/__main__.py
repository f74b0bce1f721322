"""Checks collections and transactions over several primaries on four nodes with two copies.

Clients are at all nodes, and each node has a network namespace of its own.
"""

import argparse
import random
import time
from collections import Counter
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from Tests.System.rig import program
from Tests.System.rig.cluster import LOCAL_READS, SLOT_COUNT, SMALL_MEMORY, Cluster
from Tests.System.rig.meter import sent_bytes
from Tests.System.rig.network import Network, Sandbox
from Tests.System.rig.node import Node, wait_for
from Tests.System.rig.resp import CheckError, Command, ErrorReply, Reply, RESPClient

NAMES = ["n0", "n1", "n2", "n3", "n4"]
ACCOUNTS = [f"account:{number}" for number in range(8)]
TRANSFER = "redis.call('DECRBY', KEYS[1], ARGV[1]) return redis.call('INCRBY', KEYS[2], ARGV[1])"
AUDIT = "local sum = 0 for _, key in ipairs(KEYS) do sum = sum + redis.call('GET', key) end return sum"
WRITE_TIMEOUT_SECONDS = 1


@dataclass
class Stage:
    cluster: Cluster
    network: Network
    binaries: Path
    operations: int

    def join(self, name: str) -> Node:
        return self.cluster.join(name, self.binaries, self.network.address(name), self.network.host(name))

    def clients(self) -> list[RESPClient]:
        return [node.resp() for node in self.cluster.nodes]

    def peer_bytes(self) -> int:
        """What all nodes have sent on all their interfaces, replies to clients included."""
        return sum(sent_bytes(node.process.pid) for node in self.cluster.nodes)


def require(what: str, found: object, expected: object) -> None:
    if found != expected:
        raise CheckError(f"{what}: {found!r:.300}, not {expected!r:.300}")


def members(reply: Reply) -> set[str]:
    if not isinstance(reply, list):
        raise CheckError(f"not a list of members: {reply!r}")
    return {member.decode() for member in reply if isinstance(member, bytes)}


def transfer(client: RESPClient, chance: random.Random) -> Reply:
    """Moves an amount by a script, a transaction or a transaction that watches; returns an error, if any."""
    source, target = chance.sample(ACCOUNTS, 2)
    amount, way = chance.randrange(1, 100), chance.randrange(4)
    if way == 0:
        total = client.call("EVAL", AUDIT, len(ACCOUNTS), *ACCOUNTS)
        return total if isinstance(total, ErrorReply) or total == 0 else ErrorReply(f"AUDIT found {total!r}")
    if way == 1:
        return client.call("EVAL", TRANSFER, 2, source, target, amount)
    steps: list[Command] = [["DECRBY", source, amount], ["INCRBY", target, amount]]
    if way == 2:
        match client.pipeline([["WATCH", source], ["GET", source]]):
            case ["OK", bytes() as balance]:
                steps[0] = ["SET", source, int(balance) - amount]
            case replies:
                return ErrorReply(f"WATCH got {replies!r}")
    return client.pipeline([["MULTI"], *steps, ["EXEC"]])[-1]


@contextmanager
def transferring(nodes: list[Node], errors: Counter[str]) -> Iterator[None]:
    """Runs three clients at each node meanwhile; `errors` counts the replies by their error."""
    is_over = False

    def work(seed: int) -> None:
        client, chance = nodes[seed % len(nodes)].resp(), random.Random(seed)
        for _ in range(1_000_000):
            if is_over:
                return
            reply = transfer(client, chance)
            errors[reply.message[:90] if isinstance(reply, ErrorReply) else "none"] += 1

    with ThreadPoolExecutor(3 * len(nodes)) as pool:
        workers = [pool.submit(work, seed) for seed in range(3 * len(nodes))]
        try:
            yield
        finally:
            is_over = True
    for worker in workers:
        if not isinstance(failure := worker.exception(), OSError | None):
            raise failure


def check_transfers(stage: Stage) -> str:
    client, errors = stage.clients()[0], Counter[str]()
    client.store(ACCOUNTS, b"0")
    staying = stage.cluster.nodes[:3]
    with transferring(staying, errors):
        time.sleep(5)
        stage.join("n4")
        time.sleep(3)
        stage.cluster.leave(stage.cluster.nodes[3])
        time.sleep(3)
    require("errors", set(errors), {"none"})
    require("the sum", client.call("EVAL", AUDIT, len(ACCOUNTS), *ACCOUNTS), 0)
    return f"{errors['none']} transfers and audits, through a join and a leave"


def check_killed_coordinator(stage: Stage) -> str:
    """The coordinator owns nothing, so its death holds a key up by its locks alone."""
    client = stage.clients()[0]
    client.store(ACCOUNTS, b"0")
    waits = []
    for number in range(8):
        flags = ["--local-address", stage.network.address("n4"), "--weight", "0"]
        flags += ["--seed-addrs", stage.cluster.nodes[0].address]
        guest = stage.cluster.launch(f"guest{number}", stage.binaries, flags, stage.network.host("n4"))
        wait_for("the coordinator", guest.is_ready)
        with transferring([guest], Counter()):
            time.sleep(0.5)
            stage.cluster.kill(guest)
            began = time.monotonic()
        replies = client.pipeline([["INCRBY", key, 0] for key in ACCOUNTS])
        waits.append(time.monotonic() - began)
        require("errors", [reply for reply in replies if isinstance(reply, ErrorReply)], [])
    require("a lock was left behind", max(waits) > 0.3, True)
    require(f"a wait of {max(waits):.2f} s is within the timeout", max(waits) < WRITE_TIMEOUT_SECONDS, True)
    return f"the longest wait was {max(waits):.2f} s"


def check_partition(stage: Stage) -> str:
    clients = stage.clients()
    left, right = clients[0], clients[3]
    sizes = {f"{size}:{number}": size for size in (3, 300) for number in range(20)}
    for key, size in sizes.items():
        old = [f"old{number}" for number in range(size)]
        left.call("SADD", f"set:{key}", *old)
        left.call("SADD", f"deleted:{key}", *old)
        left.call("HSET", f"hash:{key}", *(word for name in old for word in (name, 0)))
        left.call("ZADD", f"zset:{key}", *(word for name in old for word in (0, name)))
    time.sleep(1)
    stage.network.partition(["n0", "n1"])
    wait_for(
        "two sides", lambda: all(node.metrics()["owned_slots"] == SLOT_COUNT for node in stage.cluster.nodes)
    )
    time.sleep(3)
    for name, client in (("left", left), ("right", right)):
        commands: list[Command] = []
        for key in sizes:
            commands += [["SADD", f"set:{key}", name], ["HSET", f"hash:{key}", name, 1, "both", name]]
            commands += [["ZADD", f"zset:{key}", 1, name], ["RPUSH", f"list:{key}", name]]
            commands += [["SADD", f"deleted:{key}", name] if client is left else ["DEL", f"deleted:{key}"]]
        require("errors", [reply for reply in client.pipeline(commands) if isinstance(reply, ErrorReply)], [])
    # The left side lacks what the right one has added, and some keys altogether.
    left.pipeline(["SREM", f"set:{key}", "old0", "right"] for key in sizes)
    stage.network.heal()
    stage.cluster.settle()

    def differences() -> Iterator[str]:
        for client in clients:
            for key, size in sizes.items():
                expected = {f"old{number}" for number in range(size)} | {"left", "right"}
                found = {
                    "set": members(client.call("SMEMBERS", f"set:{key}")) == expected - {"old0", "right"},
                    "hash": members(client.call("HKEYS", f"hash:{key}")) == expected | {"both"},
                    "field": client.call("HGET", f"hash:{key}", "both") == b"right",
                    "zset": members(client.call("ZRANGE", f"zset:{key}", 0, -1)) == expected,
                    "list": client.call("LRANGE", f"list:{key}", 0, -1) == [b"right"],
                    "deleted": client.call("EXISTS", f"deleted:{key}") == 0,
                }
                yield from (f"{kind}:{key}" for kind, is_right in found.items() if not is_right)

    try:
        wait_for("merged collections", lambda: next(differences(), None) is None, 40)
    except CheckError as failure:
        raise CheckError(f"{failure}: {sorted(set(differences()))}") from None
    return f"{5 * len(sizes)} collections"


def check_cost_on_the_wire(stage: Stage) -> str:
    """Changes come through all nodes at once, so owners hear of them in any order."""
    clients, costs = stage.clients(), {}
    script = "redis.call('HSET', KEYS[1], ARGV[1], 'x') return redis.call('HLEN', KEYS[1])"
    for size in (100, 100_000):
        for start in range(0, size, 100):
            names = [f"m{number}" for number in range(start, start + 100)]
            clients[0].call("HSET", f"hash:{size}", *(word for name in names for word in (name, "v")))
            clients[0].call("ZADD", f"zset:{size}", *(word for name in names for word in (start, name)))
            clients[0].call("RPUSH", f"list:{size}", *names)
        time.sleep(1)
        before = stage.peer_bytes()

        def work(client: RESPClient, size: int = size) -> None:
            for number in range(500):
                name = f"m{number % 100}"
                commands: list[Command] = [["HSET", f"hash:{size}", name, number], ["RPOP", f"list:{size}"]]
                commands += [["ZADD", f"zset:{size}", number, name], ["LPUSH", f"list:{size}", name]]
                commands += [["EXPIRE", f"zset:{size}", 1000], ["EVAL", script, 1, f"hash:{size}", name]]
                require("the length", client.pipeline(commands)[-1], size)

        with ThreadPoolExecutor(len(clients)) as pool:
            list(pool.map(work, clients))
        time.sleep(1)
        costs[size] = (stage.peer_bytes() - before) // (len(clients) * 500 * 6)
    require(f"bytes for a change, {costs}, are within three times", costs[100_000] <= 3 * costs[100], True)
    return f"{costs[100]} bytes for a change at 100 elements, {costs[100_000]} at 100,000"


def check_full_memory(stage: Stage) -> str:
    """A list is whole or missing, and a node reads its own writes; sets without a TTL stay."""
    clients = stage.clients()
    tags = [f"tag:{number}" for number in range(200)]
    clients[0].pipeline([["SADD", tag, "first"] for tag in tags])

    def work(worker: int) -> None:
        client, chance = clients[worker], random.Random(worker)
        known: dict[str, list[bytes]] = {}
        for start in range(0, stage.operations // len(clients), 200):
            keys = [f"{worker}:{int(chance.paretovariate(0.15)) % 20_000}" for _ in range(100)]
            values = [chance.randbytes(chance.choice([20, 400, 2_000])) for _ in keys]
            commands: list[Command] = []
            for number, (key, value) in enumerate(zip(keys, values, strict=True)):
                commands += [
                    ["RPUSH", key, value],
                    ["LRANGE", key, -3, -1] if number else ["LTRIM", key, -40, -1],
                ]
            replies = client.pipeline(commands)
            for number, (key, value) in enumerate(zip(keys, values, strict=True)):
                length, tail = replies[2 * number : 2 * number + 2]
                if isinstance(length, ErrorReply) and "would exceed" in length.message:
                    client.call("DEL", key)
                    continue
                known[key] = [value[:8]] if length == 1 else [*known.get(key, []), value[:8]]
                require(f"the length of {key} after {start} operations", length, len(known[key]))
                if number == 0:
                    known[key] = known[key][-40:]
                elif isinstance(tail, list) and tail:
                    require(
                        f"the end of {key}",
                        [item[:8] for item in tail if isinstance(item, bytes)],
                        known[key][-3:],
                    )

    with ThreadPoolExecutor(len(clients)) as pool:
        list(pool.map(work, range(len(clients))))
    evictions = stage.cluster.total("evictions_total")
    require("something was evicted", evictions > 0, True)
    require(
        "tags", sum(reply == 1 for reply in clients[1].pipeline([["SCARD", tag] for tag in tags])), len(tags)
    )
    peak = max(node.peak_resident_bytes() for node in stage.cluster.nodes) >> 20
    return f"{stage.operations} operations, {evictions} evictions, at most {peak} MiB resident"


def check_blocking(stage: Stage) -> str:
    clients, count = stage.clients(), 2_000

    def consume(node: Node) -> list[Reply]:
        client, taken = node.resp(), list[Reply]()
        for _ in range(count + 1):
            match client.call("BLPOP", "queue:a", "queue:b", 2):
                case [_, element]:
                    taken.append(element)
                case _:
                    break
        return taken

    with ThreadPoolExecutor(8) as pool:
        consumers = [pool.submit(consume, node) for node in stage.cluster.nodes * 2]
        for number in range(count):
            clients[number % len(clients)].call("RPUSH", "queue:a" if number % 3 else "queue:b", number)
    require(
        "elements",
        sorted(members([e for consumer in consumers for e in consumer.result()]), key=int),
        list(map(str, range(count))),
    )
    require("pops", sum(len(consumer.result()) for consumer in consumers), count)
    return f"{count} elements, each popped once"


CASES: dict[str, Callable[[Stage], str]] = {
    "transfers": check_transfers,
    "killed-coordinator": check_killed_coordinator,
    "partition": check_partition,
    "wire": check_cost_on_the_wire,
    "full": check_full_memory,
    "blocking": check_blocking,
}


def check(options: argparse.Namespace) -> list[str]:
    sandbox, findings = Sandbox(), []
    for name in options.cases or CASES:
        try:
            with (
                sandbox.network(NAMES) as network,
                Cluster(
                    2, ["--insecure", *LOCAL_READS, *(SMALL_MEMORY if name == "full" else ())]
                ) as cluster,
            ):
                stage = Stage(cluster, network, options.binaries.resolve(), options.operations)
                for member in NAMES[:4]:
                    stage.join(member)
                cluster.settle()
                print(f"{name}: {CASES[name](stage)}", flush=True)
        except CheckError as failure:
            findings.append(f"{name}: {failure}")
    return findings


if __name__ == "__main__":
    parser = program.options(__doc__, 1_000_000, "operations with full memory")
    parser.add_argument("cases", nargs="*", help=f"some of {', '.join(CASES)}")
    program.run(lambda: check(parser.parse_args()))
