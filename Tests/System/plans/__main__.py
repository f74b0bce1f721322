"""Compares what `gridsim plan` predicts with real nodes that get the same trace.

Clients ask random nodes, and store a value after each miss. The second half of the reads counts.
The planned trace has the times at which the requests were sent, in case the machine fell behind.
Cases: each pattern on one node and on four with two copies, at three memory sizes; `kill`, the peak
of misses and errors in a second after a kill -9; `record`, a plan from a sample by `gridctl record`.
"""

import random
import subprocess
import tempfile
import time
from collections import Counter
from contextlib import ExitStack, closing
from dataclasses import dataclass
from pathlib import Path

from Tests.System.plans import traces
from Tests.System.plans.traces import Request
from Tests.System.rig import program
from Tests.System.rig.cluster import Cluster
from Tests.System.rig.resp import Command, RESPClient

RATE = 16_000
KILL_RATE = 5000
KEY_COUNT = 100_000
BATCH_LENGTH = 25
VALUE = random.Random(0).randbytes(20_000)
TOLERANCE_IN_POINTS = 1.0
SAMPLED_TOLERANCE_IN_POINTS = 2.0
PEAK_TOLERANCE = 0.1


@dataclass(frozen=True)
class Shape:
    nodes: int
    copies: int
    mebibytes: int

    def __str__(self) -> str:
        return f"{self.nodes} x {self.mebibytes} MiB, copies {self.copies}"

    def cluster(self) -> Cluster:
        flags = ["--storage-max-memory-mb", str(self.mebibytes), "--storage-max-value-mb", "1"]
        return Cluster(self.copies, flags)

    def options(self, folder: Path) -> list[str]:
        path = folder / f"{self.copies}-{self.mebibytes}.yaml"
        storage = f"{{max_memory_mb: {self.mebibytes}, max_value_mb: 1}}"
        path.write_text(f"replica_count: {self.copies}\nstorage: {storage}\n")
        return ["--config", str(path), "--nodes", str(self.nodes)]


def storing(request: Request) -> Command:
    return ["SET", request.key, VALUE[: request.size], *(["EX", str(request.ttl)] if request.ttl else [])]


def replay(trace: list[Request], cluster: Cluster, path: Path, kills: bool = False) -> tuple[float, int]:
    """Writes the trace as it was sent; returns the hit ratio in percent, and the most misses in a second."""
    dice, half = random.Random(0), len(trace) // 2
    sent: list[Request] = []
    missed: Counter[int] = Counter()
    with ExitStack() as stack:
        clients: list[RESPClient] = [stack.enter_context(closing(node.resp())) for node in cluster.nodes]
        start = time.monotonic()
        for first in range(0, len(trace), BATCH_LENGTH):
            time.sleep(max(0, start + first / (KILL_RATE if kills else RATE) - time.monotonic()))
            now = time.monotonic() - start
            sent += (batch := [each._replace(seconds=now) for each in trace[first : first + BATCH_LENGTH]])
            if kills and first <= half < first + BATCH_LENGTH:
                cluster.kill(cluster.nodes[-1])
                clients.pop()
            client = dice.choice(clients)
            replies = client.pipeline(storing(each) if each.is_write else ["GET", each.key] for each in batch)
            misses = [
                each
                for each, reply in zip(batch, replies, strict=True)
                if not each.is_write and not isinstance(reply, bytes)
            ]
            client.pipeline(map(storing, misses))
            if first >= half:
                missed.update(int(each.seconds - sent[half].seconds) for each in misses)
    traces.write(sent, path)
    read_count = sum(not each.is_write for each in trace[half:])
    return 100 * (1 - missed.total() / read_count), max(missed.values())


def compare(subject: str, predicted: float, measured: float, tolerance: float) -> list[str]:
    line = f"{subject}: predicted {predicted:.2f}, measured {measured:.2f}"
    print(line, flush=True)
    return [line] if abs(predicted - measured) > tolerance else []


def check_hit_ratios(binaries: Path, trace: list[Request], path: Path) -> list[str]:
    shapes = [Shape(1, 1, size) for size in (8, 16, 32)] + [Shape(4, 2, size) for size in (6, 12, 24)]
    findings = []
    for shape in shapes:
        with shape.cluster() as cluster:
            cluster.start(binaries, shape.nodes)
            measured, _ = replay(trace, cluster, path)
        predicted = 100 * traces.plan(binaries, path, *shape.options(path.parent))["hit_ratio"]
        findings += compare(f"{path.stem}, {shape}, hit ratio", predicted, measured, TOLERANCE_IN_POINTS)
    return findings


def check_kill(binaries: Path, trace: list[Request], path: Path) -> list[str]:
    findings = []
    for shape in (Shape(4, 2, 12), Shape(4, 1, 24)):
        with shape.cluster() as cluster:
            cluster.start(binaries, shape.nodes)
            _, peak = replay(trace, cluster, path, kills=True)
        origin = traces.plan(binaries, path, *shape.options(path.parent))["origin"]
        predicted = origin["node_loss"]["peak_reads_per_second"]
        findings += compare(f"kill -9, {shape}, origin reads/s", predicted, peak, PEAK_TOLERANCE * peak)
    return findings


def check_record(binaries: Path, trace: list[Request], path: Path) -> list[str]:
    shape, recording = Shape(4, 2, 12), path.with_name("recording.csv")
    with shape.cluster() as cluster:
        cluster.start(binaries, shape.nodes)
        addresses = ",".join(f"127.0.0.1:{node.port('http')}" for node in cluster.nodes)
        options = ["--nodes", addresses, "--sample", "25%", "--duration", "1h"]
        with subprocess.Popen([str(binaries / "gridctl"), "record", str(recording), *options]) as recorder:
            try:
                time.sleep(1)
                measured, _ = replay(trace, cluster, path)
                time.sleep(1)
            finally:
                recorder.terminate()
    predicted = 100 * traces.plan(binaries, recording, *shape.options(path.parent))["hit_ratio"]
    return compare(f"a 25% recording, {shape}, hit ratio", predicted, measured, SAMPLED_TOLERANCE_IN_POINTS)


def check() -> list[str]:
    parser = program.options(__doc__, 100_000, "requests in each trace")
    cases = dict.fromkeys(traces.PATTERNS, check_hit_ratios) | {"kill": check_kill, "record": check_record}
    parser.add_argument("cases", nargs="*", metavar="CASE", help=f"of {', '.join(cases)} (default: all)")
    options = parser.parse_args()
    if unknown := set(options.cases) - set(cases):
        parser.error(f"unknown cases: {', '.join(sorted(unknown))}")
    findings = []
    with tempfile.TemporaryDirectory(prefix="gridcache-") as folder:
        for case in options.cases or cases:
            pattern = case if case in traces.PATTERNS else "zipf"
            trace = list(traces.requests(pattern, options.operations, KEY_COUNT, RATE, options.seed))
            findings += cases[case](options.binaries, trace, Path(folder, f"{pattern}.csv"))
    return findings


if __name__ == "__main__":
    program.run(check)
