"""A full node with the packaged configuration survives its clients under `MemoryMax=256M`."""

import random
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path

from Tests.System.guest import service
from Tests.System.guest.service import MEBIBYTE, UNIT, show, systemctl
from Tests.System.guest.shell import expect, run
from Tests.System.rig.resp import CheckError

MEMORY_MAX = 256 * MEBIBYTE
WRITER_COUNT = 48
CGROUP = Path("/sys/fs/cgroup/system.slice") / UNIT
# Made by `.ci/full/92-systemd --all`.
ALL_LOADS_MARKER = Path("all-loads")


def _incompressible(length: int) -> bytes:
    return random.Random(1).randbytes(length)


def fill() -> None:
    """Writes as much as the whole cgroup holds, so the node must evict."""
    value = _incompressible(10_000)
    with closing(service.connect()) as client:
        client.store([f"filler:{number}" for number in range(MEMORY_MAX // len(value))], value)
    expect("the node has evicted keys", service.info("evicted_keys") > 0, True)


def large_values() -> None:
    """Many clients write values of 15 MB at once, three times each; all are stored."""
    value = _incompressible(15_000_000)

    def write(number: int) -> int:
        stored = 0
        with closing(service.connect()) as client:
            for _ in range(3):
                stored += client.call("SET", f"page:{number}", value) == "OK"
        return stored

    with ThreadPoolExecutor(WRITER_COUNT) as threads:
        stored = sum(threads.map(write, range(WRITER_COUNT)))
    expect("the large values that were stored", stored, 3 * WRITER_COUNT)


def stalled_subscriber() -> None:
    """A subscriber reads nothing while 300 MB are published, and is disconnected."""
    message = _incompressible(100_000)
    with closing(service.connect()) as subscriber, closing(service.connect()) as publisher:
        subscriber.expect([b"subscribe", b"news", 1], "SUBSCRIBE", "news")
        receivers = [publisher.number("PUBLISH", "news", message) for _ in range(3_000)]
    expect("the receivers of the first and the last message", (receivers[0], receivers[-1]), (1, 0))


def _field(file: Path, name: str) -> int:
    """The number on a line of one of the kernel's tables."""
    return next(int(row[1]) for row in map(str.split, file.read_text().splitlines()) if row[0] == name)


def _oom_kills() -> int:
    """Those of the whole guest, because the cgroup's own counter ends with its last process."""
    return _field(Path("/proc/vmstat"), "oom_kill")


def _survive(load: Callable[[], None]) -> None:
    """Applies the load, checks that the same process still serves, and prints its peaks so far."""
    process, kills = show("MainPID"), _oom_kills()
    try:
        load()
        service.expect_serving()
    finally:
        # A kill is reported instead of the broken connection that it causes.
        expect("OOM kills", _oom_kills() - kills, 0)
    expect("the process and the restarts", (show("MainPID"), show("NRestarts")), (process, "0"))
    # At the limit, survival is a matter of timing.
    expect("the times that the cgroup reached its limit", _field(CGROUP / "memory.events", "max"), 0)
    peak = int((CGROUP / "memory.peak").read_text()) / MEBIBYTE
    resident = _field(Path(f"/proc/{process}/status"), "VmHWM:") / 1_024
    limit = service.info("maxmemory") / MEBIBYTE
    print(f"ok: {load.__name__}: memory.peak {peak:.0f} MiB, peak RSS {resident:.0f}, limit {limit:.0f}")


def _start_and_fill() -> None:
    systemctl("start")
    expect("memory.max", int((CGROUP / "memory.max").read_text()), MEMORY_MAX)
    _survive(fill)


def check() -> list[str]:
    """Each load gets a new node, because a cgroup's peak cannot be reset. Returns the findings."""
    drop_in = Path(f"/run/systemd/system/{UNIT}.d/memory.conf")
    drop_in.parent.mkdir(exist_ok=True)
    drop_in.write_text(f"[Service]\nMemoryMax={MEMORY_MAX}\n")
    run("systemctl", "daemon-reload")
    if not ALL_LOADS_MARKER.exists():
        _start_and_fill()
        systemctl("stop")
        return []
    findings = []
    for load in (large_values, stalled_subscriber):
        _start_and_fill()
        try:
            _survive(load)
        except (CheckError, OSError) as failure:
            print(service.journal())
            findings.append(f"{load.__name__}: {failure}")
        systemctl("stop")
    return findings
