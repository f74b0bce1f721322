"""Many members on one machine: the time to form, and that of a join and of a crash."""

import argparse
import time
from collections.abc import Callable
from contextlib import closing
from pathlib import Path

from Tests.System.rig.cluster import Cluster
from Tests.System.rig.meter import cpu_nanoseconds
from Tests.System.rig.node import LOOPBACK
from Tests.System.rig.resp import CheckError, ErrorReply

KEY_COUNT, VALUE = 50_000, b"x" * 100
LONGEST_SECONDS = {"forming": 60, "a join": 15, "a crash": 22}
IDLE_SECONDS, MAXIMUM_IDLE_PERCENT = 20, 0.5
# Asking all members takes about a CPU-second.
POLL_SECONDS, MAXIMUM_POLL_COUNT = 2, 120


def add_members(cluster: Cluster, binaries: Path, count: int) -> None:
    """Each has an address of its own, because a node limits the connections from one."""
    for number in range(len(cluster.started), len(cluster.started) + count):
        flags = ["--local-address", f"127.0.{1 + number // 250}.{1 + number % 250}:0"]
        flags += ["--seed-addrs", cluster.nodes[0].address] if cluster.nodes else []
        cluster.nodes = [*cluster.nodes, cluster.launch(f"n{number}", binaries, flags, LOOPBACK)]


def time_to_settle(cluster: Cluster, action: Callable[[], None]) -> float:
    began = time.monotonic()
    action()
    for _ in range(MAXIMUM_POLL_COUNT):
        time.sleep(POLL_SECONDS)
        if cluster.is_settled():
            return time.monotonic() - began
    raise CheckError("the cluster does not settle")


def many_members(options: argparse.Namespace) -> list[str]:
    """A hundred members form, idle, take writes, and settle after a join and after a crash."""
    keys = [f"key:{number}" for number in range(KEY_COUNT)]
    with Cluster(copies=3) as cluster:
        seconds = {
            "forming": time_to_settle(
                cluster, lambda: add_members(cluster, options.binaries, options.members)
            )
        }
        time.sleep(15)
        spent = cpu_nanoseconds(
            [node.process.pid for node in cluster.nodes], lambda: time.sleep(IDLE_SECONDS)
        )
        idle_percent = spent / 1e9 / IDLE_SECONDS / options.members * 100
        with closing(cluster.nodes[0].resp()) as client:
            replies = client.pipeline(("SET", key, VALUE) for key in keys)
        seconds["a join"] = time_to_settle(cluster, lambda: add_members(cluster, options.binaries, 1))
        seconds["a crash"] = time_to_settle(cluster, lambda: cluster.kill(cluster.nodes[1]))
        with closing(cluster.nodes[-1].resp()) as client:
            found_count = client.pipeline(("GET", key) for key in keys).count(VALUE)
    errors = [reply.message for reply in replies if isinstance(reply, ErrorReply)]
    figures = [
        (f"{what} takes {seconds[what]:.0f} s", seconds[what] < LONGEST_SECONDS[what]) for what in seconds
    ]
    figures += [
        (f"an idle member takes {idle_percent:.2f} % of a CPU", idle_percent < MAXIMUM_IDLE_PERCENT),
        (f"{len(errors)} writes fail {errors[:1]}", not errors),
        (f"{found_count} of {KEY_COUNT} keys are found", found_count == KEY_COUNT),
    ]
    print(*(figure for figure, _ in figures), sep="\n")
    return [figure for figure, holds in figures if not holds]
