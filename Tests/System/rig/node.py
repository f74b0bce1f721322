"""One gridcached process, on ports that the system picks."""

import http.client
import re
import signal
import subprocess
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

from Tests.System.rig.memcached import MemcachedClient
from Tests.System.rig.resp import CheckError, Endpoint, RESPClient

ANY_PORT = "127.0.0.1:0"


@dataclass(frozen=True)
class Host:
    """Where a node runs."""

    client_ip: str
    # Put before a command, these words run it there, in the same process.
    launcher: tuple[str, ...] = ()
    # For a node that has to keep it when it restarts.
    resp_port: int = 0


LOOPBACK = Host("127.0.0.1")


def wait_for(what: str, condition: Callable[[], bool], seconds: float = 60) -> None:
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            raise CheckError(f"waited {seconds:g} s in vain for {what}")
        time.sleep(0.05)


class Node:
    def __init__(self, name: str, binaries: Path, flags: Sequence[str], log: Path, host: Host) -> None:
        self.name = name
        self.is_leaving = False
        self._log = log
        self._endpoints: dict[str, Endpoint] = {}
        command = [*host.launcher, str(binaries / "gridcached"), "--local-node-id", name, *flags]
        command += ["--resp-bind-addr", f"{host.client_ip}:{host.resp_port}"]
        for port in ("--resp-memcached-addr", "--http-bind-addr"):
            command += [port, f"{host.client_ip}:0"]
        with log.open("wb") as output:
            # The environment is empty so that the caller's GRIDCACHE_ variables change nothing.
            self.process = subprocess.Popen(command, stdout=output, stderr=output, env={})

    @property
    def log(self) -> str:
        return self._log.read_text(errors="replace")

    @property
    def address(self) -> str:
        """Where peers reach the node."""
        return "{}:{}".format(*self._endpoint("node.started"))

    def resp(self, database: int = 0) -> RESPClient:
        return RESPClient(self._endpoint("resp.listening"), database)

    def memcached(self) -> MemcachedClient:
        return MemcachedClient(self._endpoint("memcached.listening"))

    def port(self, protocol: str) -> int:
        """Where clients of `resp`, `memcached`, `sentinel`, `sentinel_data` or `http` connect."""
        return self._endpoint(f"{protocol}.listening")[1]

    def get(self, path: str) -> tuple[int, str]:
        connection = http.client.HTTPConnection(*self._endpoint("http.listening"), timeout=30)
        try:
            connection.request("GET", path)
            response = connection.getresponse()
            return response.status, response.read().decode()
        finally:
            connection.close()

    def put(self, path: str, body: bytes) -> int:
        return self._change("PUT", path, body)

    def delete(self, path: str) -> int:
        return self._change("DELETE", path, b"")

    def _change(self, method: str, path: str, body: bytes) -> int:
        connection = http.client.HTTPConnection(*self._endpoint("http.listening"), timeout=30)
        try:
            connection.request(method, path, body)
            return connection.getresponse().status
        finally:
            connection.close()

    def is_ready(self) -> bool:
        return self.get("/readyz")[0] == http.HTTPStatus.OK

    def metrics(self) -> dict[str, float]:
        """The samples of /metrics, without the prefix gridcache_."""
        lines = (line for line in self.get("/metrics")[1].splitlines() if line and line[0] != "#")
        samples = (line.rsplit(" ", 1) for line in lines)
        return {name.removeprefix("gridcache_"): float(value) for name, value in samples}

    def peak_resident_bytes(self) -> int:
        status = Path(f"/proc/{self.process.pid}/status").read_text()
        return int(status.split("VmHWM:")[1].split()[0]) * 1024

    def require_alive(self) -> None:
        if (status := self.process.poll()) is not None:
            raise CheckError(f"{self.name} ended with status {status}")

    def leave(self) -> None:
        """Stops the node with SIGTERM, and requires an orderly end."""
        self.begin_leave()
        self.finish_leave()

    def begin_leave(self, *, for_restart: bool = False) -> None:
        self.is_leaving = True
        self.process.send_signal(signal.SIGUSR2 if for_restart else signal.SIGTERM)

    def finish_leave(self) -> None:
        wait_for(f"the end of {self.name}", lambda: self.process.poll() is not None)
        if self.process.returncode != 0:
            raise CheckError(f"{self.name} left with status {self.process.returncode}")

    def _endpoint(self, event: str) -> Endpoint:
        def is_logged() -> bool:
            if found := re.search(rf" {re.escape(event)} .*\baddress=([\d.]+):(\d+)\s", self.log):
                self._endpoints[event] = found[1], int(found[2])
            else:
                self.require_alive()
            return found is not None

        if event not in self._endpoints:
            wait_for(f"{event} of {self.name}", is_logged)
        return self._endpoints[event]
