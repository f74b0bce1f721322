"""Measures snapshots beside the RDB files of Valkey: restore time, and memory and read latency during a save.

Each server holds the same keys, with values of 100 bytes that do not compress. A restore is timed from the
start of the process until it serves, with the files in the page cache. One client reads random keys, one at
a time, before and during a save. Memory is the growth of the server's proportional set size, its children
included, during another save while keys are rewritten.

With --https it compares the CPU time of restores from a bucket by HTTP and by HTTPS, with the system's
certificates loaded, and fails if HTTPS takes more than 1.5 times as much.
"""

import os
import random
import statistics
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from pathlib import Path

from Tests.System.rig import program
from Tests.System.rig.node import wait_for
from Tests.System.rig.ports import reserve_port
from Tests.System.rig.resp import CheckError, RESPClient
from Tests.System.snapshots import bucket
from Tests.System.snapshots.authority import Authority
from Tests.System.snapshots.memory import MemoryBucket

BATCH = 1_000
BYTES_PER_KEY = 220
RESTORE_COUNT = 3
MAXIMUM_HTTPS_RATIO = 1.5


class Server:
    def __init__(
        self, name: str, command: Callable[[int, Path], list[str]], folder: Path, key_count: int
    ) -> None:
        self.name, self.key_count = name, key_count
        self.port = reserve_port()
        self.command = command(self.port, folder)
        self.environment: dict[str, str] = {}
        self.pause = 0.005
        self.pid = 0

    def client(self) -> RESPClient:
        return RESPClient(("127.0.0.1", self.port))

    @contextmanager
    def running(self) -> Iterator[float]:
        """Yields how long the server has taken to serve; it is killed afterwards."""
        began = time.monotonic()
        with subprocess.Popen(
            self.command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, env=self.environment
        ) as process:
            try:
                self.pid = process.pid
                while not self.is_serving():
                    if process.poll() is not None or time.monotonic() > began + 600:
                        raise CheckError(f"{self.name} does not start")
                    time.sleep(self.pause)
                yield time.monotonic() - began
            finally:
                process.kill()

    def is_serving(self) -> bool:
        try:
            return "loading:0" in self.persistence()
        except OSError:
            return False

    def persistence(self) -> list[str]:
        with closing(self.client()) as client:
            reply = client.call("INFO", "persistence")
            return reply.decode().split() if isinstance(reply, bytes) else []

    def write(self, client: RESPClient, chance: random.Random, first: int) -> None:
        pairs = ((f"key:{number}", chance.randbytes(100)) for number in range(first, first + BATCH))
        client.expect("OK", "MSET", *(word for pair in pairs for word in pair))

    def memory(self) -> int:
        pids = [str(self.pid), *Path(f"/proc/{self.pid}/task/{self.pid}/children").read_text().split()]
        try:
            rollups = [Path(f"/proc/{pid}/smaps_rollup").read_text() for pid in pids]
            return sum(int(rollup.split("Pss:")[1].split()[0]) << 10 for rollup in rollups)
        except (OSError, IndexError):
            return 0

    def cpu_seconds(self) -> float:
        # User and system time are the 12th and 13th field behind the name, which is in parentheses.
        ticks = Path(f"/proc/{self.pid}/stat").read_text().rsplit(")", 1)[1].split()[11:13]
        return sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK")

    def during_save(self, step: Callable[[], None]) -> float:
        """Repeats `step` until a save has ended; returns how long that has taken."""
        began, is_done = time.monotonic(), threading.Event()

        def watch() -> None:
            try:
                wait_for("the save", lambda: "rdb_bgsave_in_progress:0" in self.persistence(), 600)
            finally:
                is_done.set()

        with closing(self.client()) as client:
            client.expect("Background saving started", "BGSAVE")
        threading.Thread(target=watch).start()
        while not is_done.is_set():
            step()
        return time.monotonic() - began


def measure(server: Server, limit: int) -> str:
    chance = random.Random(1)
    times: list[float] = []
    sizes: list[int] = []
    with server.running(), closing(server.client()) as client:

        def read() -> None:
            key, began = f"key:{chance.randrange(server.key_count)}", time.perf_counter()
            client.call("GET", key)
            times.append(time.perf_counter() - began)

        def rewrite() -> None:
            for _ in range(5):
                server.write(client, chance, chance.randrange(server.key_count - BATCH + 1))
            sizes.append(server.memory())

        for first in range(0, server.key_count, BATCH):
            server.write(client, chance, first)
        for _ in range(100_000):
            read()
        idle, before = statistics.quantiles(times, n=100)[-1], server.memory()
        times.clear()
        duration = server.during_save(read)
        busy = statistics.quantiles(times, n=100)[-1]
        rewrite()
        server.during_save(rewrite)
    restores = []
    for _ in range(RESTORE_COUNT):
        with server.running() as restore, closing(server.client()) as client:
            client.expect(server.key_count, "DBSIZE")
            restores.append(restore)
    extra = max(sizes) - before
    return (
        f"{server.name:10} restore {statistics.median(restores):6.2f} s   save {duration:6.2f} s   "
        f"extra memory {extra >> 20:5} MiB ({100 * extra / limit:.1f} % of the limit)   "
        f"GET p99 {idle * 1e6:.0f} µs, during a save {busy * 1e6:.0f} µs ({busy / idle:.2f} times)"
    )


def compare_https(server: Server, folder: Path) -> list[str]:
    authority, objects, chance = Authority(folder / "ca"), MemoryBucket(), random.Random(1)
    # Answering probes costs CPU too.
    server.pause = 0.1
    with bucket.in_memory(objects) as plain, bucket.in_memory(objects, tls=authority.server) as secured:
        plain.page_size = secured.page_size = 1_000
        server.environment = {
            "AWS_ACCESS_KEY_ID": bucket.KEY_ID,
            "AWS_SECRET_ACCESS_KEY": bucket.SECRET,
            "AWS_CA_BUNDLE": str(authority.with_system()),
            "AWS_ENDPOINT_URL": plain.url,
        }
        with server.running(), closing(server.client()) as client:
            for first in range(0, server.key_count, BATCH):
                server.write(client, chance, first)
            server.during_save(lambda: time.sleep(0.1))
        costs: dict[str, list[float]] = {plain.url: [], secured.url: []}
        for url in [*costs] * RESTORE_COUNT:
            server.environment["AWS_ENDPOINT_URL"] = url
            with server.running(), closing(server.client()) as client:
                costs[url].append(server.cpu_seconds())
                client.expect(server.key_count, "DBSIZE")
    http, https = (statistics.median(samples) for samples in costs.values())
    byte_count = sum(map(len, objects.objects.values()))
    print(
        f"restoring {byte_count / 1e6:.0f} MB takes {http:.2f} s of CPU by HTTP, "
        f"{https:.2f} s by HTTPS ({https / http:.2f} times)"
    )
    return [f"HTTPS takes {https / http:.2f} times the CPU"] if https > MAXIMUM_HTTPS_RATIO * http else []


def main() -> list[str]:
    parser = program.options(__doc__, 1_000_000, "keys")
    rival = parser.add_mutually_exclusive_group(required=True)
    rival.add_argument("--valkey", type=Path, help="the program valkey-server")
    rival.add_argument("--https", action="store_true", help="compare HTTPS with HTTP instead")
    parser.add_argument("--rate", default="0", help="snapshot.mb_per_sec (default: 0, for no limit)")
    options = parser.parse_args()
    limit = max(64, options.operations * BYTES_PER_KEY >> 20)

    def ours(port: int, folder: Path) -> list[str]:
        command = [
            str(options.binaries / "gridcached"),
            "--local-node-id",
            "a",
            "--local-address",
            "127.0.0.1:0",
        ]
        command += [
            "--http-bind-addr",
            "off",
            "--resp-bind-addr",
            f"127.0.0.1:{port}",
            "--snapshot-interval",
            "0",
        ]
        command += ["--snapshot-mb-per-sec", options.rate]
        url = f"s3://{bucket.BUCKET}/speed" if options.https else f"file://{folder}"
        return [*command, "--storage-max-memory-mb", str(limit), "--snapshot-url", url]

    def theirs(port: int, folder: Path) -> list[str]:
        return [
            str(options.valkey),
            "--bind",
            "127.0.0.1",
            "--port",
            str(port),
            "--dir",
            str(folder),
            "--save",
            "",
        ]

    if options.https:
        with tempfile.TemporaryDirectory(prefix="gridcache-") as folder:
            return compare_https(Server("gridcached", ours, Path(folder), options.operations), Path(folder))
    for name, command in (("gridcached", ours), ("Valkey", theirs)):
        with tempfile.TemporaryDirectory(prefix="gridcache-") as folder:
            print(measure(Server(name, command, Path(folder), options.operations), limit << 20), flush=True)
    return []


if __name__ == "__main__":
    program.run(main)
