"""Runs a cluster with every feature switched on, and requires that cost and memory stay flat.

The load runs in equal phases. The first two fill the memory and the bounded tables; the last one is compared
with the third. Collections must not grow by the elements that they once held.
"""

import statistics
import time
from contextlib import closing
from dataclasses import dataclass

from Tests.System.rig import program
from Tests.System.rig.cluster import SMALL_MEMORY, Cluster
from Tests.System.rig.meter import Meter, best_meter, resident_mebibytes
from Tests.System.rig.resp import CheckError
from Tests.System.soak.churn import bytes_per_element
from Tests.System.soak.load import SoakLoad

PHASE_COUNT, REFERENCE_PHASE = 8, 2
FEATURES = (
    *SMALL_MEMORY,
    *("--resp-key-events", "KEA"),
    *("--near-cache-size", "1000"),
    *("--storage-compression-dictionary", "true"),
)
# How much the resident memory of one node may grow; allocators settle slowly.
MEMORY_TOLERANCE_IN_MEBIBYTES = 6
# Phases are measured in slices. A run ends early when an operation costs so many times what it cost in the
# first slice, because a cost that grows would keep it from ever ending.
SLICE_OPERATION_COUNT, HOPELESS_FACTOR = 20_000, 4
# Under load an element also pays for the removals of the last seconds, whose number varies with the machine's
# speed. After a rest it takes at most so many times what it took in a new collection.
ELEMENT_TOLERANCE, RESTED_ELEMENT_FACTOR, REST_SECONDS = 0.75, 3, 15


@dataclass(frozen=True)
class Phase:
    cost: float
    mebibytes: list[float]
    # The most bytes for each live element after any slice.
    element_size: float


class Soak:
    def __init__(self, cluster: Cluster, load: SoakLoad, meter: Meter) -> None:
        self._cluster, self._load, self._meter = cluster, load, meter
        self._process_ids = [node.process.pid for node in cluster.nodes]
        self._first_cost = 0.0
        self._new_element_size = bytes_per_element(cluster.nodes[0])

    def run_phase(self, operation_count: int) -> Phase:
        slice_count = -(-operation_count // SLICE_OPERATION_COUNT)
        costs, element_sizes = [], []
        for _ in range(slice_count):
            costs.append(self._run_slice(operation_count // slice_count))
            element_sizes.append(bytes_per_element(self._cluster.nodes[0]))
        cost = statistics.mean(costs)
        phase = Phase(cost, list(map(resident_mebibytes, self._process_ids)), max(element_sizes))
        memory = ", ".join(f"{size:.1f}" for size in phase.mebibytes)
        done = self._load.operation_count
        figures = (
            f"{cost:.0f} {self._meter.unit} each; {memory} MiB; {phase.element_size:.0f} bytes an element"
        )
        print(f"{done:>9} operations: {figures}", flush=True)
        return phase

    def rest(self) -> list[str]:
        """Waits until the collections are about as small as new ones."""
        limit = RESTED_ELEMENT_FACTOR * self._new_element_size
        for _ in range(REST_SECONDS):
            time.sleep(1)
            if (size := max(map(bytes_per_element, self._cluster.nodes))) <= limit:
                break
        figure = f"at rest an element takes {size:.0f} bytes, and a new one {self._new_element_size:.0f}"
        print(figure)
        return [figure] if size > limit else []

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
    if last.element_size > early.element_size * (1 + ELEMENT_TOLERANCE):
        findings.append(f"a live element grew from {early.element_size:.0f} to {last.element_size:.0f} bytes")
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
        oversized = soak.rest()
        # A feature that the load does not reach is not soaked.
        unused = [f"{each.description} heard nothing" for each in load.listeners if not each.push_count]
        events = ("evictions", "expirations", "invalidations")
        unused += [f"no {name}" for name in events if not cluster.total(f"{name}_total")]
        unused += [f"no {name} of loaders" for name, count in load.loads.items() if not count]
    return compare(phases[REFERENCE_PHASE], phases[-1], meter) + oversized + unused


if __name__ == "__main__":
    program.run(check)
