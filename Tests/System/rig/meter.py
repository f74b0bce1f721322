"""What running processes cost: instructions or CPU time, resident memory and network traffic."""

import os
import shutil
import signal
import subprocess
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

from Tests.System.rig.resp import CheckError

PERF = ("perf", "stat", "--field-separator", ",", "--event", "instructions:u")


@dataclass(frozen=True)
class Meter:
    unit: str
    # By which share the cost may rise and still count as flat.
    tolerance: float
    # Runs the work, and returns what the processes with these IDs spent meanwhile.
    measure: Callable[[Sequence[int], Callable[[], None]], float]


def best_meter() -> Meter:
    """Instructions where the machine counts them. CPU time varies with other load, so it gets more room."""
    if shutil.which("perf"):
        trial = subprocess.run([*PERF, "true"], capture_output=True, text=True, check=False)
        if _count(trial.stderr):
            return Meter("instructions", 0.15, _instructions)
    return Meter("ns of CPU time", 0.5, cpu_nanoseconds)


def resident_mebibytes(process_id: int) -> float:
    pages = int(Path(f"/proc/{process_id}/statm").read_text().split()[1])
    return pages * os.sysconf("SC_PAGE_SIZE") / 2**20


def sent_bytes(process_id: int) -> int:
    """What has been sent on all interfaces of the process's network namespace, loopback included."""
    interfaces = Path(f"/proc/{process_id}/net/dev").read_text().splitlines()[2:]
    return sum(int(line.split(":")[1].split()[8]) for line in interfaces)


def _count(report: str) -> float | None:
    counts = [line.split(",")[0] for line in report.splitlines() if "instructions" in line]
    # A processor with two kinds of cores has a line for each.
    return sum(int(count) for count in counts if count.isdigit()) or None


def _instructions(process_ids: Sequence[int], work: Callable[[], None]) -> float:
    command = [*PERF, "--pid", ",".join(map(str, process_ids))]
    with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as perf:
        try:
            work()
        finally:
            perf.send_signal(signal.SIGINT)
        report = perf.communicate()[1]
    if (count := _count(report)) is None:
        raise CheckError(f"perf counted nothing: {report}")
    return count


def cpu_nanoseconds(process_ids: Sequence[int], work: Callable[[], None]) -> float:
    def ticks() -> int:
        # User and system time are the 12th and 13th field behind the name, which is in parentheses.
        stats = (Path(f"/proc/{process_id}/stat").read_text() for process_id in process_ids)
        return sum(int(field) for stat in stats for field in stat.rsplit(")", 1)[1].split()[11:13])

    before = ticks()
    work()
    return (ticks() - before) * 1e9 / os.sysconf("SC_CLK_TCK")
