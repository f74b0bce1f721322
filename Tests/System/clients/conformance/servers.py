"""The servers that the suites run against; the tests connect to port 6379 of loopback."""

import contextlib
import ctypes
import os
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from Tests.System.rig.network import CLONE_NEWNET

PORT = 6379
SLOT_COUNT = 16384
MEMBER_COUNT = 4
COPY_COUNT = 2


def isolated_workers() -> ThreadPoolExecutor:
    """The suites mostly wait, so several run at once, each thread in a network of its own."""

    def isolate() -> None:
        if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), "cannot make a network namespace")
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)

    return ThreadPoolExecutor(max_workers=4, initializer=isolate)


def output(command: Sequence[str], folder: str | None = None) -> str:
    environment = {**os.environ, "TERM": "dumb"}
    return subprocess.run(
        command, cwd=folder, env=environment, capture_output=True, errors="replace", timeout=900, check=False
    ).stdout


@dataclass(frozen=True)
class Server:
    """The command lines of some processes, and how to tell that they serve."""

    processes: Sequence[Sequence[str]]
    is_ready: Callable[[], bool] = lambda: output(["redis-cli", "exists", "ready"]) == "0\n"

    @contextlib.contextmanager
    def running(self) -> Iterator[None]:
        with contextlib.ExitStack() as stack:
            started = []
            for command in self.processes:
                process = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
                stack.callback(process.wait)
                stack.callback(process.kill)
                started.append(process)
            deadline = time.monotonic() + 30
            while not self.is_ready():
                if time.monotonic() > deadline:
                    raise TimeoutError(f"{self.processes[0][0]} does not answer")
                time.sleep(0.05)
            yield
            if any(process.poll() is not None for process in started):
                raise ChildProcessError(f"{self.processes[0][0]} has ended")

    def commands(self) -> set[str]:
        with self.running():
            return set(output(["redis-cli", "command", "list"]).split())


def redis_with(wanted: set[str]) -> Server:
    """A Redis that has no other commands than these."""
    redis = ["redis-server", "--bind", "127.0.0.1", "--save", ""]
    others = sorted(Server([redis]).commands() - wanted)
    forbidden = ["-" + name for name in others if "|" in name and name.split("|")[0] in wanted]
    renamed = [word for name in others if "|" not in name for word in ["--rename-command", name, ""]]
    return Server([[*redis, "--user", "default", "on", "nopass", "~*", "&*", "+@all", *forbidden, *renamed]])


def member(gridcached: Sequence[str], number: int, port: int) -> list[str]:
    return [
        *gridcached,
        *("--local-node-id", f"n{number}", "--local-address", f"127.0.0.1:{7946 + number}"),
        *("--http-bind-addr", "off", "--resp-bind-addr", f"127.0.0.1:{port}"),
    ]


def single_node(gridcached: Sequence[str]) -> Server:
    return Server([[*member(gridcached, 0, PORT), "--membership-bootstrap-timeout", "10ms"]])


def cluster(gridcached: Sequence[str], entry: int) -> Server:
    """More members than copies, so the one that the tests reach is primary, replica or no owner of a key."""
    ports = [PORT + (number - entry) % MEMBER_COUNT for number in range(MEMBER_COUNT)]
    flags = ["--replica-count", str(COPY_COUNT), "--seed-addrs", "127.0.0.1:7946"]

    def is_settled() -> bool:
        texts = [output(["redis-cli", "-p", str(port), "info", "gridcache"]) for port in ports]
        reports = [dict(line.split(":", 1) for line in text.splitlines() if ":" in line) for text in texts]
        settled = [int(report.get("synced_slots", 0)) for report in reports]
        return (
            all(report.get("live_members") == str(MEMBER_COUNT) for report in reports)
            and min(settled) > 0
            and sum(settled) == SLOT_COUNT * COPY_COUNT
        )

    return Server([member(gridcached, number, port) + flags for number, port in enumerate(ports)], is_settled)


def report_folder(place: str) -> Path:
    folder = Path("reports", place.replace(" ", "-")).absolute()
    folder.mkdir(parents=True, exist_ok=True)
    return folder
