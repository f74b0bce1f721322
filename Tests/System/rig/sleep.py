"""Machines that sleep: their processes stop, and a preloaded library holds their clocks still."""

import struct
import time
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

from Tests.System.rig.network import run_tool, tool
from Tests.System.rig.node import Host, Node
from Tests.System.rig.pause import pause, resume

# The file has the nanoseconds that CLOCK_MONOTONIC has missed, and those that CLOCK_BOOTTIME has.
_LIBRARY = """
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>

static const volatile long long *missed;
static int (*real)(clockid_t, struct timespec *);

int clock_gettime(clockid_t clock, struct timespec *time) {
    if (!real) {
        missed = mmap(0, 16, PROT_READ, MAP_SHARED, open(getenv("MISSED_TIME"), O_RDONLY), 0);
        real = dlsym(RTLD_NEXT, "clock_gettime");
    }
    int status = real(clock, time);
    int is_monotonic = clock == CLOCK_MONOTONIC || clock == CLOCK_MONOTONIC_COARSE;
    if (status != 0 || !(is_monotonic || clock == CLOCK_BOOTTIME)) return status;
    long long now = time->tv_sec * 1000000000LL + time->tv_nsec - missed[is_monotonic ? 0 : 1];
    *time = (struct timespec){now / 1000000000, now % 1000000000};
    return 0;
}
"""


class Machine:
    """Runs one node, and can be put to sleep once."""

    def __init__(self, folder: Path) -> None:
        folder.mkdir()
        self._file, self._library = folder / "missed-time", folder / "sleep.so"
        self._file.write_bytes(bytes(16))
        run_tool("clang", "-shared", "-fPIC", "-x", "c", "-", "-o", str(self._library), script=_LIBRARY)
        self._stopped_at = 0

    def install(self, host: Host) -> Host:
        launcher: Sequence[str] = tool("env"), f"LD_PRELOAD={self._library}", f"MISSED_TIME={self._file}"
        return replace(host, launcher=(*host.launcher, *launcher))

    def suspend(self, node: Node) -> None:
        pause(node)
        self._stopped_at = time.monotonic_ns()

    def wake(self, node: Node, *, by_hypervisor: bool) -> None:
        """A hypervisor stops every clock but the wall clock; another suspend spares CLOCK_BOOTTIME."""
        missed = time.monotonic_ns() - self._stopped_at
        with self._file.open("r+b") as file:
            file.write(struct.pack("qq", missed, missed if by_hypervisor else 0))
        resume(node)
