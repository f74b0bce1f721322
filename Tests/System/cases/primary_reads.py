"""Reads go to the primary unless the settings ask for local ones, and stay cheap while members change."""

import re
import time
from collections.abc import Sequence
from contextlib import closing

from Tests.System.cases.stage import Stage
from Tests.System.rig.node import ANY_PORT, Node
from Tests.System.rig.pause import paused
from Tests.System.rig.resp import Command, RESPClient

PIPELINE_DEPTH, PIPELINE_COUNT = 30, 100
# Replication waits this long for more changes, so that a local read would lag.
LAZY = ("--batch-window", "300ms")
ASKING_FOR_LOCAL_READS = (
    ("--near-cache-size", "1000"),
    ("--resp-replica-addr", ANY_PORT),
    ("--write-concern", "local"),
    ("--read-from-primary", "false"),
)


def _sent_message_count(nodes: Sequence[Node]) -> int:
    count = 0
    for node in nodes:
        with closing(node.resp()) as client:
            count += sum(map(int, re.findall(r"sent_messages:(\d+)", repr(client.call("INFO", "gridcache")))))
    return count


def _write(writer: RESPClient, names: Sequence[str], value: bytes) -> list[Command]:
    """Stores the value in a string and a hash for each name; returns the commands that read it."""
    writer.perform(("SET", f"s:{name}", value) for name in names)
    writer.perform(("HSET", f"h:{name}", "field", value) for name in names)
    return [read for name in names for read in (("GET", f"s:{name}"), ("HGET", f"h:{name}", "field"))]


def default_reads(stage: Stage) -> None:
    """By default no read lags at any node; a near cache, a replica port or `local` keep reads local."""
    cluster = stage.cluster(3, LAZY, copies=3)
    clients, stale = [stage.client(node) for node in cluster.nodes], 0
    for turn in range(stage.vary(60)):
        value = b"%d" % turn
        reads = _write(stage.dice.choice(clients), [f"session:{turn % 10}"], value)
        stale += sum(reply != value for client in clients for reply in client.perform(reads))
    stage.report(f"{stale} stale reads", holds=stale == 0)

    reads = _write(clients[0], [str(number) for number in range(100)], b"value")
    for flags in ASKING_FOR_LOCAL_READS:
        cluster.leave(cluster.nodes[-1])
        node = cluster.join(f"local{len(cluster.started)}", stage.binaries, flags=flags)
        cluster.settle()
        client, before = stage.client(node), _sent_message_count([node])
        wrong = sum(client.call(*read) != b"value" for read in reads)
        sent = _sent_message_count([node]) - before
        figure = f"{' '.join(flags)}: {sent} messages for {len(reads)} reads, {wrong} wrong"
        stage.report(figure, holds=sent < len(reads) / 4 and wrong == 0)


def reads_after_join(stage: Stage) -> None:
    """After a join, a leave or a pause, a read from the primary is fresh, at twice the usual cost at most."""
    cluster = stage.cluster(4, ("--read-from-primary", "true", "--http-drain-delay", "100ms"), copies=3)
    reader, writer = stage.client(cluster.nodes[0]), stage.client(cluster.nodes[1])
    names = [str(number) for number in range(stage.vary(1000))]

    def cost(reads: Sequence[Command], value: bytes) -> float:
        """Peer messages for each read."""
        before, stale = _sent_message_count(cluster.nodes), 0
        for _ in range(PIPELINE_COUNT):
            stale += sum(reply != value for reply in reader.perform(stage.dice.sample(reads, PIPELINE_DEPTH)))
            time.sleep(0.01)
        if stale:
            stage.report(f"{stale} stale reads", holds=False)
        return (_sent_message_count(cluster.nodes) - before) / (PIPELINE_COUNT * PIPELINE_DEPTH)

    def pause() -> None:
        with paused(cluster.nodes[2]):
            time.sleep(0.34)

    for change, name in (
        (lambda: cluster.join("joiner", stage.binaries), "a join"),
        (lambda: cluster.leave(cluster.nodes[3]), "a leave"),
        (pause, "a pause"),
    ):
        value = name.encode()
        reads = _write(writer, names, value)
        change()
        cluster.settle()
        # A pipeline takes a request and a reply for each other member.
        usual, now = 2 * (len(cluster.nodes) - 1) / PIPELINE_DEPTH, cost(reads, value)
        stage.report(
            f"after {name}: {now:.2f} messages for a read, usually {usual:.2f}", holds=now <= 2 * usual
        )
