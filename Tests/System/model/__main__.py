"""Checks every reply of a healthy cluster against a sequential model.

Workers send random changes through all nodes, by RESP and memcached, while one node joins and another
leaves gracefully. The run is made twice: with room, and with full memory, where a key may also be missing.
"""

import argparse
import random
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path

from Tests.System.model.agreement import check_agreement
from Tests.System.model.counters import SharedCounter
from Tests.System.model.oracle import Oracle
from Tests.System.model.tally import Rule
from Tests.System.model.worker import Worker
from Tests.System.rig import program
from Tests.System.rig.cluster import LOCAL_READS, SMALL_MEMORY, Cluster
from Tests.System.rig.node import Node

# The database of each worker.
DATABASES = (0, 0, 0, 0, 1, 2)
# The workers rest after each round, so that all nodes can be compared with the model.
ROUND_COUNT = 10
JOINING_ROUND, LEAVING_ROUND, FLUSHING_ROUNDS = 2, 5, (3, 8)
# The load goes on in steps of so many changes for each worker until a join or leave is complete.
EXTRA_CHANGE_COUNT = 100
# A run ends early after so many violations.
MAXIMUM_VIOLATION_COUNT = 50
FILLER_BYTE_COUNT = 4000


class Run:
    def __init__(self, cluster: Cluster, binaries: Path, seed: int, *, is_full: bool) -> None:
        self.oracle = Oracle(evicts=is_full)
        self.workers = [Worker(n, db, seed, cluster, self.oracle) for n, db in enumerate(DATABASES)]
        self._cluster, self._binaries, self._dice = cluster, binaries, random.Random(seed)
        self._filler = self._dice.randbytes(FILLER_BYTE_COUNT) if is_full else b""

    def play_round(self, number: int, change_count: int, *, changes_members: bool) -> None:
        counters = self._prepare(number)
        # The extra thread changes the members.
        with ThreadPoolExecutor(len(self.workers) + 1) as threads:

            def load(count: int) -> None:
                for job in [threads.submit(w.run, count, counters, self._filler) for w in self.workers]:
                    job.result()

            membership = threads.submit(self._change_members, number if changes_members else -1)
            share = -(-change_count // len(self.workers))
            # Alone, a worker follows an acknowledgement within microseconds; together, they contend.
            for worker in self.workers:
                worker.run(share // 3, counters, self._filler)
            load(share - share // 3)
            # Every wait in that thread has a time limit.
            while not membership.done():
                load(EXTRA_CHANGE_COUNT)
            membership.result()
        for counter in counters:
            with closing(self._node().resp()) as client:
                counter.check_total(client.call("INCRBY", counter.name, 0))
        if number in FLUSHING_ROUNDS:
            self._flush_all()
        quiet_since = time.monotonic()
        nodes = self._dice.sample(self._cluster.nodes, len(self._cluster.nodes))
        for worker in self.workers:
            check_agreement(worker, nodes, self.oracle, quiet_since)

    def _node(self) -> Node:
        return self._dice.choice(self._cluster.nodes)

    def _prepare(self, number: int) -> list[SharedCounter]:
        """Fills the memory; or, with room, returns fresh counters."""
        with closing(self._node().resp()) as client:
            if not self._filler:
                counters = [SharedCounter(f"counter:{number}:{n}", self.oracle.tally) for n in range(2)]
                client.store([counter.name for counter in counters], b"0")
                return counters
            if number == 0 or number - 1 in FLUSHING_ROUNDS:
                count = 3000 * len(self._cluster.nodes)
                client.store([f"filler:{number}:{n}" for n in range(count)], self._filler)
        return []

    def _change_members(self, number: int) -> None:
        if number == JOINING_ROUND:
            self._cluster.join("joined", self._binaries)
            self._cluster.settle()
        elif number == LEAVING_ROUND:
            self._cluster.leave(self._dice.choice(self._cluster.nodes[:-1]))
            self._cluster.settle()

    def _flush_all(self) -> None:
        node = self._node()
        with closing(node.resp()) as client:
            client.expect("OK", "FLUSHALL")
        for worker in self.workers:
            worker.note_flush(node)


def check_run(options: argparse.Namespace, memory: str) -> list[str]:
    is_full = memory == "full"
    flags = ["--http-drain-delay", "100ms", *(SMALL_MEMORY if is_full else ())]
    flags += LOCAL_READS if options.reads == "local" else ()
    with Cluster(options.copies, flags) as cluster:
        cluster.start(options.binaries, options.nodes)
        run = Run(cluster, options.binaries, options.seed, is_full=is_full)
        for number in range(ROUND_COUNT):
            run.play_round(number, options.operations // ROUND_COUNT, changes_members=options.nodes > 1)
            if run.oracle.tally.violation_count >= MAXIMUM_VIOLATION_COUNT:
                break
        for worker in run.workers:
            worker.close()
        eviction_count = cluster.total("evictions_total")
    change_count = sum(worker.change_count for worker in run.workers)
    print(f"\nmemory: {memory}, seed {options.seed}: {change_count} changes, {eviction_count} evictions")
    # A rule that is hardly ever exercised proves nothing.
    minimums = dict.fromkeys(Rule, options.operations // 200)
    minimums[Rule.CHANGE] = options.operations // 2
    minimums[Rule.COUNTER] *= not is_full
    minimums[Rule.FOUND_MISSING] = options.operations // 10_000 if is_full else 0
    minimums[Rule.LISTING] = min(minimums[Rule.LISTING], 1000)
    minimums[Rule.AGREEMENT] = min(minimums[Rule.AGREEMENT], 1000)
    findings = run.oracle.tally.report(minimums)
    if is_full != (eviction_count > 0):
        findings.append(f"{eviction_count} evictions do not fit the run")
    return [f"memory: {memory}: {finding}" for finding in findings]


def check() -> list[str]:
    parser = program.options(__doc__, 100_000, "changes in each run, at least")
    parser.add_argument("--nodes", type=program.positive, default=5, help="with 1, no node joins or leaves")
    parser.add_argument("--copies", type=program.positive, default=2, help="(default: %(default)s)")
    parser.add_argument("--memory", choices=["room", "full"], help="make only this run")
    parser.add_argument(
        "--reads", choices=["local", "primary"], default="local", help="local ones show every copy (default)"
    )
    options = parser.parse_args()
    runs = [options.memory] if options.memory else ["room", "full"]
    return [finding for memory in runs for finding in check_run(options, memory)]


if __name__ == "__main__":
    program.run(check)
