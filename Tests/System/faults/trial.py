"""One run of one case of the fault suite: its hosts, cluster, clients and verdict."""

import math
import random
import secrets
import tempfile
import time
from collections.abc import Sequence
from contextlib import ExitStack, closing
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Self

from Tests.System.faults.history import LAG_SECONDS, Anomaly, History, Read, Violation
from Tests.System.faults.load import BALLAST_SIZE, FaultLoad, Mixture
from Tests.System.faults.recorder import BALLAST, Recorder
from Tests.System.rig.cluster import SMALL_MEMORY, Cluster
from Tests.System.rig.network import Sandbox
from Tests.System.rig.node import Host, Node, wait_for
from Tests.System.rig.resp import CheckError

NAMES = ("n0", "n1", "n2", "n3", "n4")
# A member may be held down for 30 s, and for twice that after a relapse.
SETTLE_SECONDS = 100
# Two rounds of anti-entropy, and some slack.
CONVERGENCE_SECONDS = 25
# With fewer acknowledged changes under load, or values found at the end, a run proves nothing.
MINIMUM_EVIDENCE = 50
# A request that began so long before a fault may still be struck by it.
WRITE_TIMEOUT_SECONDS = 1
LIGHT_LOAD = Mixture()


@dataclass(frozen=True)
class Variant:
    transport: str
    memory: str
    seed: int
    reads_from_primary: bool = False


class Trial:
    """A case calls `start`, does its harm and calls `finish`. What it finds goes into `findings`."""

    cluster: Cluster
    _load: FaultLoad

    def __init__(self, sandbox: Sandbox, binaries: Path, variant: Variant) -> None:
        self.binaries, self.variant = binaries, variant
        self.dice = random.Random(variant.seed)
        self.history = History(
            lag_seconds=0 if variant.reads_from_primary else LAG_SECONDS, evicts=variant.memory == "full"
        )
        self.client = Recorder(self.history, random.Random(self.dice.random()))
        self.network = sandbox.network(NAMES)
        self.figures: list[str] = []
        self.findings: list[str] = []
        self.clusters: list[Cluster] = []
        self._stack = ExitStack()
        self._copies = 0
        self._load_began = math.inf

    def __enter__(self) -> Self:
        self.folder = Path(self._stack.enter_context(tempfile.TemporaryDirectory(prefix="gridcache-")))
        self._stack.enter_context(self.network)
        self._stack.enter_context(closing(self.client))
        # The load ends after the nodes, because a client may be waiting for a paused one.
        self._loads = self._stack.enter_context(ExitStack())
        return self

    def __exit__(self, *_: object) -> None:
        self._stack.close()

    def vary(self, nominal: float) -> float:
        """Seed 1 gives the nominal size or time; others give 0.7 to 1.5 times that."""
        return nominal if self.variant.seed == 1 else nominal * self.dice.uniform(0.7, 1.5)

    def keys(self, prefix: str, nominal_count: int) -> list[str]:
        return [f"{prefix}:{number}" for number in range(round(self.vary(nominal_count)))]

    def pick(self, count: int) -> tuple[list[Node], list[Node]]:
        """So many random nodes, and the rest."""
        nodes = self.dice.sample(self.cluster.nodes, len(self.cluster.nodes))
        return nodes[:count], nodes[count:]

    def require(self, condition: bool, finding: str) -> None:
        if not condition:
            self.findings.append(finding)

    def make_cluster(self, copies: int = 3, flags: Sequence[str] = (), secret: str = "secret") -> Cluster:
        """A cluster without nodes. Clusters that give the same name for their secret share it."""
        if not (file := self.folder / secret).exists():
            file.touch(0o600)
            file.write_text(secrets.token_hex(32))
        # The ports for clients are not on loopback, and ask for no password.
        common = ["--insecure", "--network-type", self.variant.transport, "--network-secret-file", str(file)]
        common += ["--read-from-primary", str(self.variant.reads_from_primary).lower()]
        memory = SMALL_MEMORY if self.history.evicts else ()
        self.clusters.append(self._stack.enter_context(Cluster(copies, [*common, *memory, *flags])))
        return self.clusters[-1]

    def start(self, count: int = len(NAMES), copies: int = 3, flags: Sequence[str] = ()) -> None:
        """Starts a cluster and, in the variant with full memory, fills it."""
        self.cluster, self._copies = self.make_cluster(copies, flags), copies
        self._load = self._loads.enter_context(closing(FaultLoad(self.cluster, self.history, self.dice)))
        founder = self.join(NAMES[0])
        others = [self.launch(self.cluster, name, [founder.name]) for name in NAMES[1:count]]
        self.cluster.nodes = [founder, *others]
        self.cluster.settle()
        wait_for("all nodes to be ready", lambda: all(node.is_ready() for node in others))
        if self.variant.memory == "full":
            self.fill(self.cluster.nodes, 1.2)
            self.require(self.cluster.total("evictions_total") > 0, "the memory did not become full")

    def launch(self, cluster: Cluster, name: str, seeds: Sequence[str], host: Host | None = None) -> Node:
        """Starts a node without waiting for it."""
        address = self.network.address
        flags = ["--local-address", address(name), "--seed-addrs", ",".join(map(address, seeds))]
        return cluster.launch(name, self.binaries, flags, host or self.network.host(name))

    def join(self, name: str, host: Host | None = None) -> Node:
        host = host or self.network.host(name)
        return self.cluster.join(name, self.binaries, self.network.address(name), host)

    def fill(self, nodes: Sequence[Node], share: float, passes: int = 1) -> None:
        """Writes `share` of what these nodes hold with small memory. Several passes displace more."""
        capacity = int(SMALL_MEMORY[1]) * 2**20 * len(nodes) / self._copies
        for _ in range(round(share * capacity / BALLAST_SIZE / 100)):
            keys = [f"{BALLAST}{self.dice.random()}" for _ in range(100)]
            for _ in range(passes):
                self.client.write(self.dice.choice(nodes), keys, BALLAST_SIZE)

    def run_load(self, mixture: Mixture = LIGHT_LOAD) -> None:
        """Writes keys, starts the clients at all hosts, and lets them work for a moment."""
        keys, size = self.keys("load", mixture.key_count), round(self.vary(mixture.value_size))
        self.client.write(self.cluster.nodes[0], keys, size)
        self._load_began = time.monotonic()
        self._load.start(NAMES, keys, replace(mixture, value_size=size))
        time.sleep(self.vary(2))

    def begin_fault(self) -> float:
        """From now until the cluster has converged, requests may fail and reads may be stale."""
        self.history.fault_began = time.monotonic()
        return self.history.fault_began

    def limit_failures(self, seconds: float) -> None:
        """No request may fail that began more than so long after the fault."""
        delays = [failure.start - self.history.fault_began for failure in self.history.failures]
        late = sum(delay > seconds for delay in delays)
        if delays:
            self.figures.append(f"the last error {max(delays):.1f} s into the fault")
        self.require(late == 0, f"{late} requests failed more than {seconds:g} s into the fault")

    def finish(self) -> None:
        """Ends the load, waits for convergence, reads every key at every node, and checks the history."""
        history = self.history
        time.sleep(self.vary(2))
        self._load.close()
        for node in self.cluster.nodes:
            node.require_alive()
        request_count = sum(each.start > self._load_began for each in history.changes)
        request_count += sum(each.start > self._load_began for each in history.reads)
        quiet_since = time.monotonic()
        try:
            self.cluster.settle(SETTLE_SECONDS)
        except CheckError as failure:
            self.findings.append(str(failure))
        time.sleep(max(0, quiet_since + LAG_SECONDS - time.monotonic()))
        keys = sorted({change.key for change in history.changes})
        if history.fault_began < math.inf:
            self._await_convergence(keys)
            self.figures.append(f"judged {history.converged - quiet_since:.0f} s after the load")
        last = self._read_everywhere(keys)
        self._report([*history.check(history.reads), *history.check_agreement(last)], len(keys))

        excused_since = history.fault_began - WRITE_TIMEOUT_SECONDS
        unexcused = [f for f in history.failures if not excused_since < f.start < history.converged]
        self.figures.append(f"{len(history.failures)} errors in {request_count} requests")
        if unexcused:
            self.findings.append(f"{len(unexcused)} requests failed without a fault, such as {unexcused[0]}")
        acknowledged = sum(c.is_acknowledged and c.start > self._load_began for c in history.changes)
        found = len({read.key for read in last if read.value is not None})
        self.require(
            min(acknowledged, found) >= MINIMUM_EVIDENCE,
            f"too little to judge: {acknowledged} changes were acknowledged, {found} keys have a value",
        )

    def save(self, folder: Path) -> None:
        """Writes the logs and the history."""
        folder.mkdir(parents=True, exist_ok=True)
        for number, node in enumerate(node for cluster in self.clusters for node in cluster.started):
            (folder / f"{number}-{node.name}.log").write_text(node.log)
        history = self.history
        lines = [
            f"add {time.time() - time.monotonic():.3f} for Unix time",
            f"fault_began={history.fault_began} converged={history.converged} crashes={history.crashes}",
            *map(str, (*history.changes, *history.reads, *history.failures)),
        ]
        (folder / "history").write_text("\n".join(lines) + "\n")

    def _read_everywhere(self, keys: Sequence[str]) -> list[Read]:
        return [read for node in self.cluster.nodes for read in self.client.read(node, keys)]

    def _await_convergence(self, keys: Sequence[str]) -> None:
        """Ends the fault's excuse at the first flawless reading of all keys, or at the deadline."""
        deadline = time.monotonic() + CONVERGENCE_SECONDS
        while (now := time.monotonic()) < deadline:
            self.history.converged = now
            reads = self._read_everywhere(keys)
            is_complete = len(reads) == len(keys) * len(self.cluster.nodes)
            if (
                is_complete
                and not any(self.history.check(reads))
                and not any(self.history.check_agreement(reads))
            ):
                return
            time.sleep(2)
        self.history.converged = time.monotonic()

    def _report(self, violations: Sequence[Violation], key_count: int) -> None:
        counts = []
        for anomaly in Anomaly:
            reads = [violation.read for violation in violations if violation.anomaly is anomaly]
            if reads:
                counts.append(f"{len({read.key for read in reads})} {anomaly.value}")
                example = reads[-1]
                changes = [c for c in self.history.changes if c.key == example.key and c.start < example.end]
                lines = [f"{counts[-1]}, such as {example} after", *map(str, changes[-3:])]
                self.findings.append("\n        ".join(lines))
        self.figures.insert(0, f"{', '.join(counts) or 'no anomaly'} in {key_count} keys")
