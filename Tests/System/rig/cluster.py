"""A cluster of real processes that never outlives its `with` block."""

import os
import tempfile
import time
from collections.abc import Sequence
from pathlib import Path
from typing import Self

from Tests.System.rig.node import ANY_PORT, LOOPBACK, Host, Node, wait_for

SLOT_COUNT = 16_384
# A load of some tens of megabytes fills nodes with these flags.
SMALL_MEMORY = ("--storage-max-memory-mb", "16", "--storage-max-value-mb", "1")
# With these flags an owner answers from its own copy, so reads through all nodes show every copy.
LOCAL_READS = ("--read-from-primary", "false")


class Cluster:
    def __init__(self, copies: int, flags: Sequence[str] = (), name: str | None = None) -> None:
        # The nodes that take clients. The list is replaced, never changed, so any thread may read it.
        self.nodes: list[Node] = []
        # Every process that was started, ended ones included.
        self.started: list[Node] = []
        self._copies = copies
        name = name or f"check-{os.getpid()}"
        self._flags = ["--cluster-name", name, "--replica-count", str(copies), *flags]
        self._logs = tempfile.TemporaryDirectory(prefix="gridcache-")

    def __enter__(self) -> Self:
        return self

    def __exit__(self, failure: type[BaseException] | None, *_: object) -> None:
        for node in self.started:
            if failure is not None:
                print(f"{node.name} (exit status {node.process.poll()}) logged last:")
                print(*node.log.splitlines()[-5:], sep="\n")
            node.process.kill()
            node.process.wait()
        self._logs.cleanup()

    def start(self, binaries: Path, count: int) -> None:
        for number in range(count):
            self.join(f"n{number}", binaries)
        self.settle()

    def launch(self, name: str, binaries: Path, flags: Sequence[str], host: Host) -> Node:
        """Starts a node that takes no clients yet."""
        log = Path(self._logs.name) / f"{len(self.started)}.log"
        self.started.append(Node(name, binaries, [*self._flags, *flags], log, host))
        return self.started[-1]

    def join(
        self,
        name: str,
        binaries: Path,
        address: str = ANY_PORT,
        host: Host = LOOPBACK,
        flags: Sequence[str] = (),
    ) -> Node:
        """Starts a node; it takes clients as soon as it is ready."""
        flags = [*flags, "--local-address", address]
        if self.nodes:
            flags += ["--seed-addrs", ",".join(node.address for node in self.nodes)]
        elif not self.started and address != ANY_PORT:
            # The cluster is new, so nobody will call its first node.
            flags += ["--membership-bootstrap-timeout", "10ms"]
        node = self.launch(name, binaries, flags, host)
        wait_for(f"{name} to be ready", node.is_ready)
        self.nodes = [*self.nodes, node]
        return node

    def leave(self, *nodes: Node, seconds_apart: float = 0, for_restart: bool = False) -> None:
        """Stops nodes gracefully and together; they take clients until they have ended."""
        try:
            for node in nodes:
                node.begin_leave(for_restart=for_restart)
                time.sleep(seconds_apart)
            for node in nodes:
                node.finish_leave()
        finally:
            self.nodes = [other for other in self.nodes if other not in nodes]

    def kill(self, node: Node) -> None:
        self.nodes = [other for other in self.nodes if other is not node]
        node.is_leaving = True
        node.process.kill()
        node.process.wait()

    def settle(self, seconds: float = 60) -> None:
        """Waits until the nodes own all copies of all slots, have received them, and stay that way."""
        wait_for("a settled cluster", self.is_settled, seconds)
        time.sleep(1)
        wait_for("a settled cluster", self.is_settled, seconds)

    def total(self, metric: str) -> int:
        return round(sum(node.metrics()[metric] for node in self.nodes))

    def is_settled(self) -> bool:
        samples = [node.metrics() for node in self.nodes]
        copies = min(self._copies, len(samples))
        return sum(sample["owned_slots"] for sample in samples) == SLOT_COUNT * copies and all(
            sample["owned_slots"] == sample["synced_slots"] > 0
            and sample['members{state="alive"}'] == len(samples)
            for sample in samples
        )
