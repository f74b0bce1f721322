"""Restarts with SIGUSR2: one node, two at once, and one that never returns."""

import argparse
import time
from contextlib import closing

from Tests.System.rig.cluster import Cluster

KEY_COUNT, VALUE = 200_000, b"x" * 100
KEYS = [f"key:{number}" for number in range(KEY_COUNT)]
ABSENCE_SECONDS = 5
# With a handoff it is 1.33.
MAXIMUM_GROWTH = 1.02


def missing_keys(cluster: Cluster, when: str, keys: list[str] = KEYS) -> list[str]:
    with closing(cluster.nodes[0].resp()) as client:
        count = len(keys) - client.pipeline(("GET", key) for key in keys).count(VALUE)
    return [f"{count} keys are missing {when}"] if count else []


def restart_one(cluster: Cluster, options: argparse.Namespace) -> list[str]:
    node, others = cluster.nodes[-1], cluster.nodes[:-1]

    def held() -> float:
        return sum(other.metrics()["entries"] for other in others)

    before = held()
    cluster.leave(node, for_restart=True)
    time.sleep(ABSENCE_SECONDS)
    peak = held()
    # A sample, because an interim owner keeps what is read through it.
    findings = missing_keys(cluster, "while a node restarts", KEYS[::50])
    cluster.join(node.name, options.binaries)
    cluster.settle()
    peak = max(peak, held())
    print(f"during a restart the other nodes held at most {peak / before:.2f} times their entries")
    if peak > before * MAXIMUM_GROWTH:
        findings.append("a restart moves entries to the other nodes")
    return findings + missing_keys(cluster, "after a restart")


def restart(options: argparse.Namespace) -> list[str]:
    """A restart moves the node's data once, and loses no key when two overlap or the node stays away."""
    with Cluster(copies=2) as cluster:
        cluster.start(options.binaries, 4)
        with closing(cluster.nodes[0].resp()) as client:
            client.pipeline(("SET", key, VALUE) for key in KEYS)
        # The cleanups after the joins are over by then.
        time.sleep(15)
        findings = restart_one(cluster, options)

        pair = cluster.nodes[-2:]
        cluster.leave(*pair, for_restart=True)
        for node in pair:
            cluster.join(node.name, options.binaries)
        cluster.settle()
        findings += missing_keys(cluster, "after two nodes restarted at once")

        cluster.leave(cluster.nodes[-1], for_restart=True)
        time.sleep(1)
        cluster.settle()
        cluster.kill(cluster.nodes[-1])
        cluster.settle()
        return findings + missing_keys(cluster, "after a node stayed away, and then another one crashed")
