"""Full nodes under ever new keys, tags, scripts and connections, with a member replaced every minute."""

import argparse
import random
import statistics
import time
from contextlib import closing
from dataclasses import dataclass

from Tests.System.rig.cluster import Cluster
from Tests.System.rig.meter import cpu_nanoseconds, resident_mebibytes
from Tests.System.rig.node import Node
from Tests.System.rig.resp import Command, ErrorReply

MEMORY_IN_MEBIBYTES, NODE_COUNT = 48, 4
# What the manual allows a node with that limit.
RESIDENT_LIMIT_IN_MEBIBYTES = 101
TURNS_PER_SECOND, MEASURED_SECONDS = 20, 30
# The nodes are full after so many minutes.
WARM_UP_MINUTES = 3
# By which share the last third of the run may be worse than the first.
TOLERANCES = {"resident MiB": 0.1, "ns of CPU a request": 0.5, "entries": -0.1}


@dataclass
class Load:
    cluster: Cluster
    dice: random.Random
    turn: int = 0
    request_count: int = 0
    error_count: int = 0

    def run(self, seconds: float) -> None:
        began = time.monotonic()
        for step in range(round(seconds * TURNS_PER_SECOND)):
            if time.monotonic() > began + seconds:
                return
            time.sleep(max(0, began + step / TURNS_PER_SECOND - time.monotonic()))
            self.turn += 1
            commands = self._commands()
            with closing(self.dice.choice(self.cluster.nodes).resp()) as client:
                replies = client.pipeline(commands)
            self.request_count += len(commands)
            self.error_count += sum(isinstance(reply, ErrorReply) for reply in replies)

    def _commands(self) -> list[Command]:
        turn, value = self.turn, self.dice.randbytes(300)
        return [
            *(("SET", f"key:{turn}:{number}", value) for number in range(100)),
            *(("GET", f"key:{turn - self.dice.randrange(2_000)}:{number}") for number in range(50)),
            *(("DEL", f"key:{turn - 10}:{number}") for number in range(20)),
            *(("SET", f"brief:{turn}:{number}", value, "EX", 2) for number in range(20)),
            *(("TAG.SET", f"tagged:{turn}:{number}", value, "TAGS", f"tag:{turn}") for number in range(5)),
            ("TAG.INVALIDATE", f"tag:{turn - 100}"),
            ("EVAL", f"return redis.call('SET', KEYS[1], {turn})", 1, f"script:{turn}"),
        ]


def measure_minute(cluster: Cluster, load: Load, options: argparse.Namespace) -> dict[str, float]:
    """Replaces a member other than the first, and measures once that is over."""
    began = time.monotonic()
    leaver: Node = cluster.nodes[1]
    cluster.nodes = [node for node in cluster.nodes if node is not leaver]
    leaver.begin_leave()
    load.run(5)
    leaver.finish_leave()
    cluster.join(f"n{len(cluster.started)}", options.binaries)
    load.run(max(0, began + 60 - MEASURED_SECONDS - time.monotonic()))
    count = load.request_count
    spent = cpu_nanoseconds([node.process.pid for node in cluster.nodes], lambda: load.run(MEASURED_SECONDS))
    return {
        "resident MiB": max(resident_mebibytes(node.process.pid) for node in cluster.nodes),
        "ns of CPU a request": spent / max(1, load.request_count - count),
        "entries": cluster.total("entries"),
        "tombstones": cluster.total("tombstones"),
    }


def turnover(options: argparse.Namespace) -> list[str]:
    """Resident memory, CPU per request and the number of entries stay flat while members come and go."""
    minutes = []
    with Cluster(copies=2, flags=("--storage-max-memory-mb", str(MEMORY_IN_MEBIBYTES))) as cluster:
        cluster.start(options.binaries, NODE_COUNT)
        load = Load(cluster, random.Random(1))
        for minute in range(WARM_UP_MINUTES + options.minutes):
            minutes.append(measure_minute(cluster, load, options))
            figures = ", ".join(f"{value:.0f} {name}" for name, value in minutes[-1].items())
            print(f"minute {minute + 1}: {figures}, {load.error_count} errors so far", flush=True)
    third = max(1, options.minutes // 3)
    findings = []
    for name, tolerance in TOLERANCES.items():
        early = statistics.median(minute[name] for minute in minutes[WARM_UP_MINUTES:][:third])
        late = statistics.median(minute[name] for minute in minutes[-third:])
        if (late / early - 1) / tolerance > 1:
            findings.append(f"from {early:.0f} to {late:.0f} {name}")
    if (peak := max(minute["resident MiB"] for minute in minutes)) > RESIDENT_LIMIT_IN_MEBIBYTES:
        findings.append(f"a node took {peak:.0f} MiB")
    return findings
