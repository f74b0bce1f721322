"""Measures collections on one node beside Valkey: server CPU for a command, and memory for a hash.

redis-benchmark sends commands on one collection of a given size, `--depth` at a
time on each of 8 connections; the sizes stay the same. The servers take turns, and each figure is the median
of three runs. Memory is the growth of the resident set, with fields of 10 bytes and values of 20.
"""

import os
import statistics
import subprocess
import tempfile
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing
from pathlib import Path

from Tests.System.rig import program
from Tests.System.rig.resp import Command, RESPClient
from Tests.System.snapshots.speed import Server

RANDOM = "__rand_int__"
LOADS: dict[str, list[str]] = {
    "HSET": ["HSET", "hash", RANDOM, "v" * 20],
    "HGET": ["HGET", "hash", RANDOM],
    "SADD": ["SADD", "set", RANDOM],
    "ZADD": ["ZADD", "zset", RANDOM, RANDOM],
    "LPUSH": ["LPUSH", "list", "v" * 20],
}
RUN_COUNT = 3


def fill(client: RESPClient, size: int) -> None:
    client.expect("OK", "FLUSHALL")
    names = [f"{number:012}" for number in range(size)]
    client.pipeline(["HSET", "hash", name, "v" * 20] for name in names)
    client.pipeline(["SADD", "set", name] for name in names)
    client.pipeline(["ZADD", "zset", name, name] for name in names)
    client.pipeline(["LPUSH", "list", "v" * 20] for _ in names)


def cpu_seconds(server: Server) -> float:
    tasks = Path(f"/proc/{server.pid}/task").glob("*/schedstat")
    return sum(int(task.read_text().split()[0]) for task in tasks) / 1e9


def microseconds(server: Server, load: list[str], size: int, count: int, depth: int) -> float:
    """Pushes are each followed by a pop at the other end, which counts as a command."""
    before = cpu_seconds(server)
    with closing(server.client()) as client:
        if load[0] == "LPUSH":
            client.pipeline(
                ([load, ["RPOP", "list"]][number % 2] for number in range(count // 4)), depth=depth
            )
            return (cpu_seconds(server) - before) * 4e6 / count
    options = ["-p", str(server.port), "-n", str(count), "-r", str(size), "-c", "8", "-P", str(depth), "-q"]
    subprocess.run(["redis-benchmark", *options, *load], check=True, capture_output=True, timeout=600)
    return (cpu_seconds(server) - before) * 1e6 / count


def hashes(count: int, size: int) -> Iterator[Command]:
    for key in range(count):
        for start in range(0, size, 10):
            pairs = ((f"{number:010}", os.urandom(20)) for number in range(start, start + 10))
            yield ["HSET", f"key:{key}", *(word for pair in pairs for word in pair)]


def bytes_for_a_field(server: Server, size: int) -> float:
    with server.running(), closing(server.client()) as client:
        before = server.memory()
        client.pipeline(hashes(2_000_000 // size, size))
        return (server.memory() - before) / 2_000_000


def report(what: str, unit: str, ours: float, theirs: float) -> None:
    print(f"{what:24} {ours:7.2f} {unit}, Valkey {theirs:7.2f}: {ours / theirs:.2f}", flush=True)


def main() -> list[str]:
    parser = program.options(__doc__, 400_000, "commands in a run")
    parser.add_argument("--valkey", type=Path, required=True, help="the program valkey-server")
    parser.add_argument("--without-memory", action="store_true", help="measure only CPU")
    parser.add_argument("--depth", type=program.positive, default=16, help="default: %(default)s")
    options = parser.parse_args()
    gridcached = [
        str(options.binaries / "gridcached"),
        "--local-node-id=a",
        "--local-address",
        "127.0.0.1:0",
        "--http-bind-addr",
        "off",
    ]
    commands: dict[str, Callable[[int, Path], list[str]]] = {
        "gridcached": lambda port, _: [*gridcached, "--resp-bind-addr", f"127.0.0.1:{port}"],
        "Valkey": lambda port, _: [
            str(options.valkey),
            "--bind",
            "127.0.0.1",
            "--port",
            str(port),
            "--save",
            "",
        ],
    }
    with tempfile.TemporaryDirectory(prefix="gridcache-") as folder:
        servers = [Server(name, command, Path(folder), 0) for name, command in commands.items()]
        with ExitStack() as stack:
            for server in servers:
                stack.enter_context(server.running())
            for size in (10, 100, 100_000):
                for server in servers:
                    fill(stack.enter_context(closing(server.client())), size)
                for name, load in LOADS.items():
                    runs = [
                        [microseconds(s, load, size, options.operations, options.depth) for s in servers]
                        for _ in range(RUN_COUNT)
                    ]
                    ours, theirs = (statistics.median(figures) for figures in zip(*runs, strict=True))
                    report(f"{name} at {size:,}", "µs", ours, theirs)
        for size in () if options.without_memory else (10, 10_000):
            ours, theirs = (bytes_for_a_field(server, size) for server in servers)
            report(f"a field of {size:,}", "B", ours, theirs)
    return []


if __name__ == "__main__":
    program.run(main)
