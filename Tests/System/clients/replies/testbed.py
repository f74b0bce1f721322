"""The references and a cluster, all fresh, with the faults and the invariants of the nodes."""

import tempfile
import threading
import time
from collections.abc import Iterator
from contextlib import AbstractContextManager, ExitStack, closing, contextmanager, nullcontext
from functools import cached_property
from pathlib import Path

from Tests.System.clients import references
from Tests.System.clients.replies.plan import NODE_COUNT, Fault, Plan, Protocol
from Tests.System.clients.replies.verdicts import Patience, ViolationError
from Tests.System.clients.replies.wire import Wire
from Tests.System.rig import wall_clock
from Tests.System.rig.cluster import Cluster
from Tests.System.rig.network import tool
from Tests.System.rig.node import Host, Node
from Tests.System.rig.pause import pause, paused, resume

MEBIBYTE = 1 << 20
MEMORY_LIMIT_MEBIBYTES = 64
IO_THREADS = 2
# With these timeouts the cluster stays healthy through every pause, planned or caused by a busy machine.
FLAGS = (
    *("--storage-max-memory-mb", str(MEMORY_LIMIT_MEBIBYTES), "--io-threads", str(IO_THREADS)),
    *("--read-timeout", "1m", "--write-timeout", "1m"),
    *("--probe-interval", "30s", "--failure-timeout", "30s", "--suspect-timeout", "10m"),
    *("--network-timeout", "1m"),
)
# From this length on, a stall makes a node drop the requests of clients that have left.
STALL_SECONDS = 2
PAUSE_SECONDS = {Fault.PAUSE: 0.4, Fault.STALL: STALL_SECONDS + 0.5}
# A slow node alternates between being paused and running for so long, at most so many times.
SLOW_CYCLE_SECONDS = (0.03, 0.01)
MAXIMUM_SLOW_CYCLES = 50
CLOCK_OFFSET_SECONDS = {Fault.CLOCK_AHEAD: 0.3, Fault.CLOCK_FAR_AHEAD: 2_000_000}


class Testbed(ExitStack):
    def start(self, binaries: Path, valkey: str, plan: Plan, patience_seconds: float) -> None:
        self.patience = Patience(patience_seconds, self.require_alive)
        self._valkey = self.enter_context(references.redis_server(valkey))
        self._start_nodes(binaries, plan)
        # Connections of the test itself.
        self.valkey = self.connect_to_reference(Protocol.RESP2)
        # Otherwise Valkey 9.1 garbles a long message that a client publishes to itself.
        self.valkey.call(["CONFIG", "SET", "min-string-size-avoid-copy-reply", 0])
        self.observers = [self.connect(number, Protocol.RESP2) for number in range(NODE_COUNT)]

    @cached_property
    def _memcached(self) -> int:
        return self.enter_context(references.memcached(flags=("-m", "512", "-I", "32m")))

    def _start_nodes(self, binaries: Path, plan: Plan) -> None:
        self.cluster = self.enter_context(Cluster(2, FLAGS))
        self._clocks: dict[int, wall_clock.WallClock] = {}
        for number in range(NODE_COUNT):
            # A node that prints a backtrace lingers after its crash.
            host = Host(references.HOST, (tool("env"), "SWIFT_BACKTRACE=enable=no"))
            if any(step.fault == (fault, number) for step in plan for fault in CLOCK_OFFSET_SECONDS):
                folder = self.enter_context(tempfile.TemporaryDirectory(prefix="gridcache-"))
                self._clocks[number] = wall_clock.WallClock(Path(folder))
                host = self._clocks[number].install(host)
            self.cluster.join(f"n{number}", binaries, host=host)
        self.cluster.settle()

    def connect_to_reference(self, protocol: Protocol) -> Wire:
        port = self._memcached if protocol is Protocol.MEMCACHED else self._valkey
        spoken = Protocol.RESP2 if protocol is Protocol.HTTP else protocol
        return self.enter_context(closing(Wire(port, spoken, self.patience)))

    def connect(self, node: int, protocol: Protocol) -> Wire:
        port = self.cluster.nodes[node].port("resp" if protocol.is_resp else protocol.value.lower())
        return self.enter_context(closing(Wire(port, protocol, self.patience)))

    @contextmanager
    def during(self, fault: tuple[Fault, int] | None) -> Iterator[None]:
        """A pause ends by itself, so that a client may wait for it."""
        if fault is None:
            yield
        elif fault[0] in CLOCK_OFFSET_SECONDS:
            self._step_clock(fault[1], CLOCK_OFFSET_SECONDS[fault[0]])
            yield
            self._step_clock(fault[1], 0)
        else:
            node, is_over = self.cluster.nodes[fault[1]], threading.Event()
            pause(node)
            thread = threading.Thread(target=self._hold, args=(node, fault[0], is_over))
            thread.start()
            try:
                yield
            finally:
                is_over.set()
                thread.join()

    def holding_all(self) -> AbstractContextManager[None]:
        """What clients send in the block reaches the nodes at once, however slow this process is."""
        return paused(*self.cluster.nodes)

    @contextmanager
    def before_stall_ends(self, number: int) -> Iterator[None]:
        """The node is paused throughout the block, and for long after it."""
        node = self.cluster.nodes[number]
        pause(node)
        yield
        self._hold(node, Fault.STALL, threading.Event())

    def has_stalled(self, number: int) -> bool:
        samples = self.cluster.nodes[number].metrics().items()
        return any(name.startswith("longest_stall") and value >= STALL_SECONDS for name, value in samples)

    def require_alive(self) -> None:
        for node in self.cluster.nodes:
            if (status := node.process.poll()) is not None:
                raise ViolationError("nodes alive", f"{node.name} ended with status {status}")

    def require_memory_within_allowance(self, largest_value_bytes: int) -> None:
        """The allowance is that of the manual's page on sizing."""
        self.require_alive()
        in_transit = 8 * largest_value_bytes * IO_THREADS / MEBIBYTE
        allowance = 1.1 * MEMORY_LIMIT_MEBIBYTES + 48 + (in_transit if in_transit > 8 else 0)
        for node in self.cluster.nodes:
            if (peak := node.peak_resident_bytes() / MEBIBYTE) > allowance:
                details = f"{node.name} had {peak:.0f} MiB resident, and is allowed {allowance:.0f}"
                raise ViolationError("memory within the allowance", details)

    def _step_clock(self, number: int, seconds: float) -> None:
        self._clocks[number].set_offset(seconds)
        time.sleep(wall_clock.CACHE_SECONDS + 0.1)

        def has_stepped() -> bool:
            now = int(self.observers[number].call(["TIME"]).elements[0].text)
            return abs(now - time.time() - seconds) < 60

        self.patience.wait("answers arrive", f"the step of n{number}'s clock", has_stepped)

    @staticmethod
    def _hold(node: Node, fault: Fault, is_over: threading.Event) -> None:
        """Lets a stopped node go on."""
        for _ in range(MAXIMUM_SLOW_CYCLES if fault is Fault.SLOW else 0):
            time.sleep(SLOW_CYCLE_SECONDS[0])
            resume(node)
            if is_over.wait(SLOW_CYCLE_SECONDS[1]):
                return
            pause(node)
        time.sleep(PAUSE_SECONDS.get(fault, 0))
        resume(node)


class ValkeyTestbed(Testbed):
    """A second Valkey stands for all nodes, so whatever a race finds is a false alarm."""

    def start(self, binaries: Path, valkey: str, plan: Plan, patience_seconds: float) -> None:
        self._subject = self.enter_context(references.redis_server(valkey))
        super().start(binaries, valkey, plan, patience_seconds)

    def _start_nodes(self, binaries: Path, plan: Plan) -> None:
        pass

    def connect(self, node: int, protocol: Protocol) -> Wire:
        return self.enter_context(closing(Wire(self._subject, protocol, self.patience)))

    @contextmanager
    def during(self, fault: tuple[Fault, int] | None) -> Iterator[None]:
        yield

    def holding_all(self) -> AbstractContextManager[None]:
        return nullcontext()

    def require_alive(self) -> None:
        pass
