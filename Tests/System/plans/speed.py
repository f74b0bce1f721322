"""Measures the time and the peak memory of `gridsim plan` on a long trace, and on one ten times as long.

The trace is CSV with Zipf-distributed requests to two million keys. The longer one comes through
a pipe: the same rows ten times, each time later and with other keys.
"""

import os
import subprocess
import tempfile
import time
from collections.abc import Iterable, Iterator
from pathlib import Path

from Tests.System.plans import traces
from Tests.System.rig import program
from Tests.System.rig.resp import CheckError

KEY_COUNT = 2_000_000
RATE = 20_000
FACTOR = 10
CLUSTER = ("--nodes", "4", "--replicas", "2", "--memory", "256MiB")


def copies(path: Path, count: int) -> Iterator[bytes]:
    """Times get a digit in front, so all have to be equally long."""
    for copy in range(count):
        with path.open("rb") as file:
            header = file.readline()
            yield header if copy == 0 else b""
            while lines := file.read(1 << 22) + file.readline():
                rows = b"\n" + lines[:-1].replace(b"user:", b"user%d:" % copy)
                yield rows.replace(b"\n1", b"\n%d" % copy)[1:] + b"\n"


def measure(binaries: Path, pieces: Iterable[bytes], count: int) -> None:
    start = time.monotonic()
    command = [str(binaries / "gridsim"), "plan", "-", *CLUSTER]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL) as process:
        assert process.stdin is not None
        process.stdin.writelines(pieces)
        process.stdin.close()
        _, status, usage = os.wait4(process.pid, 0)
    if status != 0:
        raise CheckError(f"gridsim ended with status {status}")
    elapsed, cpu = time.monotonic() - start, usage.ru_utime + usage.ru_stime
    print(f"{count:,} requests: {elapsed:.0f} s, {cpu:.0f} s of CPU, {usage.ru_maxrss >> 10} MiB", flush=True)


def check() -> list[str]:
    options = program.options(__doc__, 10_000_000, "requests in the shorter trace").parse_args()
    lead = 10 ** len(str(options.operations // RATE))
    trace = traces.requests("zipf", options.operations, KEY_COUNT, RATE, options.seed)
    with tempfile.TemporaryDirectory(prefix="gridcache-") as folder:
        path = Path(folder, "trace.csv")
        traces.write((request._replace(seconds=lead + request.seconds) for request in trace), path)
        for count in (1, FACTOR):
            measure(options.binaries, copies(path, count), count * options.operations)
    return []


if __name__ == "__main__":
    program.run(check)
