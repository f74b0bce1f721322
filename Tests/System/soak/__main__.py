"""Runs a cluster with every feature switched on, and requires that cost and memory stay flat.

The load runs in equal phases. The first two fill the memory and the bounded tables; the last one is compared
with the third.
"""

import statistics
from contextlib import closing
from dataclasses import dataclass

from Tests.System.rig import program
from Tests.System.rig.cluster import SMALL_MEMORY, Cluster
from Tests.System.rig.meter import Meter, best_meter, resident_mebibytes
from Tests.System.rig.resp import CheckError
from Tests.System.soak.load import SoakLoad

PHASE_COUNT, REFERENCE_PHASE = 8, 2
FEATURES = (
    *SMALL_MEMORY,
    *("--resp-key-events", "KEA"),
    *("--hot-cache-size", "1000"),
    *("--storage-compression-dictionary", "true"),
)
# How much the resident memory of one node may grow; allocators settle slowly.
MEMORY_TOLERANCE_IN_MEBIBYTES = 6
# Phases are measured in slices. A run ends early when an operation costs so many times what it cost in the
# first slice, because a cost that grows would keep it from ever ending.
SLICE_OPERATION_COUNT, HOPELESS_FACTOR = 20_000, 4


@dataclass(frozen=True)
class Phase:
    cost: float
    mebibytes: list[float]


class Soak:
    def __init__(self, cluster: Cluster, load: SoakLoad, meter: Meter) -> None:
        self._cluster, self._load, self._meter = cluster, load, meter
        self._process_ids = [node.process.pid for node in cluster.nodes]
        self._first_cost = 0.0

    def run_phase(self, operation_count: int) -> Phase:
        slice_count = -(-operation_count // SLICE_OPERATION_COUNT)
        cost = statistics.mean(self._run_slice(operation_count // slice_count) for _ in range(slice_count))
        phase = Phase(cost, list(map(resident_mebibytes, self._process_ids)))
        memory = ", ".join(f"{size:.1f}" for size in phase.mebibytes)
        done = self._load.operation_count
        print(f"{done:>9} operations: {cost:.0f} {self._meter.unit} each; {memory} MiB", flush=True)
        return phase

    def _run_slice(self, operation_count: int) -> float:
        count_before = self._load.operation_count
        spent = self._meter.measure(self._process_ids, lambda: self._load.run(operation_count))
        for node in self._cluster.nodes:
            node.require_alive()
        cost = spent / (self._load.operation_count - count_before)
        self._first_cost = self._first_cost or cost
        if cost > HOPELESS_FACTOR * self._first_cost:
            raise CheckError(
                f"an operation grew from {self._first_cost:.0f} to {cost:.0f} {self._meter.unit} "
                f"within {self._load.operation_count} operations"
            )
        return cost


def compare(early: Phase, last: Phase, meter: Meter) -> list[str]:
    findings = [
        f"resident memory grew from {before:.1f} to {after:.1f} MiB"
        for before, after in zip(early.mebibytes, last.mebibytes, strict=True)
        if after > before + MEMORY_TOLERANCE_IN_MEBIBYTES
    ]
    if last.cost > early.cost * (1 + meter.tolerance):
        findings.append(f"an operation grew from {early.cost:.0f} to {last.cost:.0f} {meter.unit}")
    return findings


def check() -> list[str]:
    options = program.options(__doc__, 3_000_000, "commands in all phases together").parse_args()
    meter = best_meter()
    print(
        f"tolerance: {meter.tolerance:.0%} of {meter.unit}, {MEMORY_TOLERANCE_IN_MEBIBYTES} MiB for each node"
    )
    with Cluster(copies=2, flags=FEATURES) as cluster:
        cluster.start(options.binaries, 3)
        with closing(SoakLoad(cluster.nodes, options.seed)) as load:
            soak = Soak(cluster, load, meter)
            phases = [soak.run_phase(max(1, options.operations // PHASE_COUNT)) for _ in range(PHASE_COUNT)]
        # A feature that the load does not reach is not soaked.
        unused = [f"{each.description} heard nothing" for each in load.listeners if not each.push_count]
        unused += [
            f"no {name}" for name in ("evictions", "expirations") if not cluster.total(f"{name}_total")
        ]
    return compare(phases[REFERENCE_PHASE], phases[-1], meter) + unused


if __name__ == "__main__":
    program.run(check)
