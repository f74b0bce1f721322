"""Cases of a full cluster whose hot keys must outlive the nodes that serve their reads."""

import json
import time
from collections.abc import Callable, Sequence

from Tests.System.cases.stage import Stage
from Tests.System.rig.cluster import LOCAL_READS, SMALL_MEMORY, Cluster
from Tests.System.rig.node import Node, wait_for
from Tests.System.rig.resp import Command, RESPClient

MEMORY_IN_BYTES = int(SMALL_MEMORY[1]) << 20
TURN_COUNT = 60


def hot_keys_through_rollout(stage: Stage) -> None:
    """Each node in turn restarts or leaves, as soon as that is safe."""
    _check(stage, 3, 3, (), lambda cluster, node: cluster.leave(node, for_restart=True))
    _check(stage, 4, 2, LOCAL_READS, lambda cluster, node: cluster.leave(node))


def hot_keys_through_crashes(stage: Stage) -> None:
    """Each node in turn is killed, and starts again."""
    _check(stage, 3, 2, (), Cluster.kill)


def hot_keys_of_near_cache(stage: Stage) -> None:
    """A node that owns few of the keys serves their reads from its near cache."""
    _check(stage, 4, 2, ("--near-cache-size", "100000"), Cluster.kill, keys_per_mebibyte=12)


def _check(
    stage: Stage,
    count: int,
    copies: int,
    flags: Sequence[str],
    stop: Callable[[Cluster, Node], None],
    *,
    keys_per_mebibyte: int = 60,
) -> None:
    cluster = stage.cluster(count, (*SMALL_MEMORY, *flags), copies=copies)
    app, value = stage.client(cluster.nodes[0]), stage.dice.randbytes(stage.vary(1500))
    capacity = MEMORY_IN_BYTES * count // copies // len(value)
    numbers = range(keys_per_mebibyte * MEMORY_IN_BYTES >> 21)
    app.store([f"old:{number}" for number in range(capacity * 3 // 2)], value)
    reads: list[Command] = [("GET", f"page:{number}") for number in numbers]
    reads += [("HGET", f"cart:{number}", "items") for number in numbers]
    app.store([f"page:{number}" for number in numbers], value)
    app.perform(("HSET", f"cart:{number}", "items", value) for number in numbers)
    for turn in range(TURN_COUNT):
        app.perform(reads)
        app.store([f"cold:{turn}:{number}" for number in range(2 * capacity // TURN_COUNT)], value)
        time.sleep(0.02)
    time.sleep(1)

    def count_hits(client: RESPClient) -> int:
        return client.perform(reads).count(value)

    before = count_hits(app)
    for node in list(cluster.nodes):
        _wait_until_safe(node)
        address = node.address
        stop(cluster, node)
        cluster.join(node.name, stage.binaries, address)
        cluster.settle()
    after = min(count_hits(stage.client(node)) for node in cluster.nodes)
    stage.report(
        f"{count} nodes, {copies} copies: {before} of {len(reads)} hot keys before, {after} after",
        holds=after >= 0.99 * len(reads),
    )


def _wait_until_safe(node: Node) -> None:
    wait_for("safe-to-stop", lambda: bool(json.loads(node.get("/v1/safe-to-stop")[1])["is_safe"]))
