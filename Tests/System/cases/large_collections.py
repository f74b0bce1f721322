"""The case of large collections that change while their slots move."""

import random
import time
from collections import Counter
from collections.abc import Callable, Sequence

from Tests.System.cases.stage import Stage
from Tests.System.cases.traffic import Traffic
from Tests.System.rig.meter import cpu_nanoseconds
from Tests.System.rig.resp import Argument, Command, ErrorReply, Reply, RESPClient

# The type of each key, and its elements; 100,000 of them are about 5 MB.
SIZES = [*[("hash", 100_000)] * 4, ("hash", 20_000), ("zset", 50_000), ("zset", 15_000), ("list", 60_000)]
PHASE_SECONDS, MAXIMUM_COST_FACTOR = 8, 3


def _filling(kind: str, key: str, numbers: range) -> Command:
    parts: list[Argument] = []
    for number in numbers:
        text = f"{number:040}"
        parts += {"hash": [f"f{number}", text], "zset": [str(number), text], "list": [text]}[kind]
    return [{"hash": "HSET", "zset": "ZADD", "list": "RPUSH"}[kind], key, *parts]


def _increment(kind: str, key: str, client: int, amount: int) -> Command:
    if kind == "list":
        return ("RPUSH", key, client) if amount else ("LLEN", key)
    name = f"client{client}"
    return ("HINCRBY", key, name, amount) if kind == "hash" else ("ZINCRBY", key, amount, name)


def large_collections(stage: Stage) -> None:
    """Clients count in collections of 5 MB during a join and a leave: no error or loss, cost within 3x."""
    cluster = stage.cluster()
    staying, leaving = cluster.nodes[:3], cluster.nodes[3]
    loader, prefix = stage.client(staying[0]), stage.dice.randrange(10**6)
    keys = [(kind, f"{prefix}:{n}", stage.vary(size)) for n, (kind, size) in enumerate(SIZES)]
    for kind, key, size in keys:
        for start in range(0, size, 2000):
            loader.perform([_filling(kind, key, range(start, min(size, start + 2000)))])
    acknowledged, unknown = Counter[tuple[str, int]](), Counter[tuple[str, int]]()

    def count(client: RESPClient, number: int, dice: random.Random) -> Sequence[Reply]:
        kind, key, _ = dice.choice(keys)
        reply = client.call(*_increment(kind, key, number, 1))
        (unknown if isinstance(reply, ErrorReply) else acknowledged)[key, number] += 1
        return [reply]

    def cost(change: Callable[[], object]) -> float:
        """Milliseconds of CPU time for each request, at the nodes that stay."""

        def phase() -> None:
            end = time.monotonic() + PHASE_SECONDS
            change()
            cluster.settle()
            time.sleep(max(0, end - time.monotonic()))

        before = traffic.count
        spent = cpu_nanoseconds([node.process.pid for node in staying], phase)
        return spent / 1e6 / max(1, traffic.count - before)

    time.sleep(2)
    nodes = staying[:2] * 2
    with Traffic(nodes, count, stage.dice, pause=0.004) as traffic:
        calm = cost(lambda: None)
        costs = {"join": cost(lambda: cluster.join("joined", stage.binaries))}
        costs["leave"] = cost(lambda: cluster.leave(leaving))
    stage.report(str(traffic), holds=not traffic.failures)
    for name, each in costs.items():
        figure = (
            f"{name}: {each:.2f} ms of CPU for a change, {each / calm:.1f} times the {calm:.2f} ms before"
        )
        stage.report(figure, holds=each <= MAXIMUM_COST_FACTOR * calm)

    lost = repeated = 0
    for kind, key, size in keys:
        # All clients count in the length of a list, and each in an element of its own elsewhere.
        clients = range(len(nodes))
        for group in [list(clients)] if kind == "list" else [[number] for number in clients]:
            (reply,) = loader.perform([_increment(kind, key, group[0], 0)])
            found = int(reply) if isinstance(reply, bytes | int) else 0
            surplus = found - size * (kind == "list") - sum(acknowledged[key, n] for n in group)
            lost += max(0, -surplus)
            repeated += max(0, surplus - sum(unknown[key, n] for n in group))
    stage.report(
        f"{lost} acknowledged increments lost, {repeated} applied twice", holds=lost == repeated == 0
    )
