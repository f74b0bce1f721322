"""Upgrades a loaded cluster of the previous release to the current build, node by node and under load.

Values, expiries, TTLs of fields and deletions must stay, flushes included; no link may be closed as
damaged; and changes through different nodes must be ordered. An upgraded node must count the missing
replica while an older one restarts without a handoff. The cluster is then rolled back in the same way.
"""

import argparse
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from pathlib import Path

from Tests.System.releases import baseline, fields
from Tests.System.releases.ledger import NO_EXPIRY, Ledger, Record, count_differences
from Tests.System.rig import program
from Tests.System.rig.cluster import Cluster
from Tests.System.rig.node import Node, wait_for

NODE_COUNT = 3
# Each of these databases is flushed once.
FLUSHED_DATABASES = (1, 2, 3)
FLUSHED_KEY_COUNT = ORDERED_KEY_COUNT = 1000
CONVERGENCE_SECONDS = 15
# The time that gossip gets to tell every member that all are upgraded.
GOSSIP_SECONDS = 3
MAXIMUM_CHANGES_PER_STEP = 200_000


class Upgrade:
    def __init__(self, cluster: Cluster, seed: int) -> None:
        self.findings: list[str] = []
        self.ledger = Ledger(cluster, seed)
        self._cluster = cluster
        self._databases = {0: self.ledger.records}
        self._fields = fields.ExpiringFields(cluster.nodes[0])

    def load(self, change_count: int) -> None:
        self.ledger.change(change_count)
        keys = [f"flushed:{number}" for number in range(FLUSHED_KEY_COUNT)]
        for database in FLUSHED_DATABASES:
            with closing(self._cluster.nodes[0].resp(database)) as client:
                client.store(keys, b"before")
            self._databases[database] = dict.fromkeys(keys, Record(b"before", NO_EXPIRY))

    def replace(self, node: Node, binaries: Path) -> Node:
        """Restarts a node from other binaries, under its name and address, while the load goes on."""
        stop = threading.Event()
        with ThreadPoolExecutor(1) as thread:
            load = thread.submit(self.ledger.change, MAXIMUM_CHANGES_PER_STEP, stop)
            try:
                self._cluster.leave(node)
                successor = self._cluster.join(node.name, binaries, node.address)
                self._cluster.settle()
            finally:
                stop.set()
            load.result()
        self._fields.renew_brief_fields(successor)
        return successor

    def restart(self, node: Node, binaries: Path, witness: Node) -> Node:
        """Restarts a node without a handoff; the witness must count its replica as missing meanwhile."""
        self._cluster.leave(node, for_restart=True)
        wait_for("the missing replica to be counted", lambda: witness.metrics()["missing_replicas"] == 1)
        successor = self._cluster.join(node.name, binaries, node.address)
        self._cluster.settle()
        wait_for("no missing replica", lambda: witness.metrics()["missing_replicas"] == 0)
        return successor

    def flush(self, database: int, node: Node) -> None:
        """Flushes a database, and writes one of its keys again, which must stay."""
        records = self._databases[database] = dict.fromkeys(self._databases[database], Record())
        with closing(node.resp(database)) as client:
            client.expect("OK", "FLUSHDB")
            client.expect("OK", "SET", "flushed:0", "after")
        records["flushed:0"] = Record(b"after", NO_EXPIRY)

    def delete_after_set(self) -> None:
        keys = [f"ordered:{number}" for number in range(ORDERED_KEY_COUNT)]
        missed_count = 0
        with ExitStack() as stack:
            clients = [stack.enter_context(closing(node.resp())) for node in self._cluster.nodes]
            for turn, key in enumerate(keys):
                clients[turn % NODE_COUNT].expect("OK", "SET", key, "stale")
                missed_count += clients[(turn + 1) % NODE_COUNT].call("DEL", key) != 1
        if missed_count:
            self.findings.append(f"{missed_count} of {len(keys)} DELs missed the SET before them")
        self.ledger.records.update(dict.fromkeys(keys, Record()))

    def verify(self, step: str) -> None:
        """Every node must come to serve exactly what was acknowledged."""
        deadline = time.monotonic() + CONVERGENCE_SECONDS
        while (differences := self._differences()) and time.monotonic() < deadline:
            time.sleep(0.5)
        key_count = sum(map(len, self._databases.values()))
        print(f"{step}: {self.ledger.acknowledged_count} changes, {key_count} keys compared at each node")
        if differences:
            self.findings.append(f"{step}: keys differ: {', '.join(differences)}")
        if count := sum(map(self._fields.count_refused_transactions, self._cluster.nodes)):
            self.findings.append(f"{step}: {count} transactions on watched hashes were refused")

    def _differences(self) -> list[str]:
        return [
            f"{count} of database {database} at {node.name}"
            for node in self._cluster.nodes
            for database, records in self._databases.items()
            if (count := count_differences(node, database, records))
        ] + [
            f"{count} hashes at {node.name}"
            for node in self._cluster.nodes
            if (count := self._fields.count_differences(node))
        ]


def upgrade_from(old_binaries: Path, options: argparse.Namespace) -> list[str]:
    with Cluster(copies=NODE_COUNT, flags=["--http-drain-delay", "100ms"]) as cluster:
        cluster.start(old_binaries, NODE_COUNT)
        first, second, third = cluster.nodes
        upgrade = Upgrade(cluster, options.seed)
        upgrade.load(options.operations)
        upgrade.verify("before")

        first = upgrade.replace(first, options.binaries)
        upgrade.flush(1, first)
        upgrade.verify("one node upgraded, flushed through it")
        second = upgrade.restart(second, old_binaries, witness=first)
        upgrade.verify("an old node restarted")

        upgrade.replace(second, options.binaries)
        upgrade.flush(2, third)
        upgrade.verify("two nodes upgraded, flushed through the old one")

        last = upgrade.replace(third, options.binaries)
        time.sleep(GOSSIP_SECONDS)
        upgrade.flush(3, last)
        upgrade.verify("all nodes upgraded, flushed")
        upgrade.delete_after_set()
        upgrade.verify("DEL after SET through another node")

        for node in list(cluster.nodes):
            upgrade.replace(node, old_binaries)
            upgrade.verify(f"{node.name} rolled back")

        lines = [line for node in cluster.started for line in node.log.splitlines()]
    damaged = [line for line in lines if " link.damaged " in line]
    failures = upgrade.ledger.failures
    if failures:
        upgrade.findings.append(f"{len(failures)} changes failed; the first: {failures[0]}")
    return upgrade.findings + damaged[:5]


def check() -> list[str]:
    parser = program.options(__doc__, 20_000, "changes before the upgrade begins")
    baseline.add_option(parser)
    options = parser.parse_args()
    return upgrade_from(options.baseline or baseline.build(), options)


if __name__ == "__main__":
    program.run(check)
