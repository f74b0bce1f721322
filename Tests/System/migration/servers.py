"""Redis and Valkey processes on loopback that never outlive their `with` block."""

import subprocess
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path

from Tests.System.rig.cluster import SLOT_COUNT
from Tests.System.rig.node import wait_for
from Tests.System.rig.ports import reserve_port
from Tests.System.rig.resp import RESPClient


@dataclass(frozen=True)
class Server:
    port: int
    folder: Path

    @property
    def url(self) -> str:
        return f"redis://127.0.0.1:{self.port}"

    def resp(self, database: int = 0) -> RESPClient:
        return RESPClient(("127.0.0.1", self.port), database)

    def save(self) -> Path:
        self.resp().expect("OK", "SAVE")
        return self.folder / "dump.rdb"

    def is_ready(self) -> bool:
        try:
            return self.resp().call("PING") == "PONG"
        except OSError:
            return False


@contextmanager
def server(program: Path, *flags: str, dump: bytes | None = None) -> Iterator[Server]:
    with tempfile.TemporaryDirectory(prefix="gridcache-") as folder:
        started = Server(reserve_port(), Path(folder))
        if dump is not None:
            (started.folder / "dump.rdb").write_bytes(dump)
        command = [str(program), "--bind", "127.0.0.1", "--port", str(started.port), "--save", ""]
        command += ["--dir", folder, "--enable-debug-command", "yes", *flags]
        with subprocess.Popen(command, stdout=subprocess.DEVNULL) as process:
            try:
                wait_for(f"{program.name} to be ready", started.is_ready, 20)
                yield started
            finally:
                process.kill()


@contextmanager
def server_cluster(program: Path, count: int) -> Iterator[Sequence[Server]]:
    """Primaries with equal shares of the slots."""
    with ExitStack() as stack:
        bus_ports = [reserve_port() for _ in range(count)]
        flags = ["--cluster-enabled", "yes", "--cluster-port"]
        nodes = [stack.enter_context(server(program, *flags, str(port))) for port in bus_ports]
        for number, node in enumerate(nodes):
            first, end = SLOT_COUNT * number // count, SLOT_COUNT * (number + 1) // count
            node.resp().expect("OK", "CLUSTER", "ADDSLOTSRANGE", first, end - 1)
            node.resp().expect("OK", "CLUSTER", "MEET", "127.0.0.1", nodes[0].port, bus_ports[0])
        wait_for(
            "a cluster of servers",
            lambda: all("cluster_state:ok" in str(node.resp().call("CLUSTER", "INFO")) for node in nodes),
        )
        yield nodes
