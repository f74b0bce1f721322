"""Cases of kernels that make it hard to return memory: with large pages, and with transparent huge pages."""

import re
import tempfile
import time
from dataclasses import replace
from pathlib import Path

from Tests.System.cases.stage import Stage
from Tests.System.rig.network import run_tool, tool
from Tests.System.rig.node import LOOPBACK

LIMIT_IN_MEBIBYTES = 256
FLAGS = ("--storage-max-memory-mb", str(LIMIT_IN_MEBIBYTES))
_LIBRARY = """
#include <unistd.h>

long __sysconf(int name);

long sysconf(int name) { return name == _SC_PAGESIZE ? 65536 : __sysconf(name); }
"""


def large_pages(stage: Stage) -> None:
    """A node that is told of pages of 64 KiB stays within its allowance while small values give way."""
    library = Path(stage.enter_context(tempfile.TemporaryDirectory(prefix="gridcache-"))) / "pages.so"
    run_tool("clang", "-shared", "-fPIC", "-x", "c", "-", "-o", str(library), script=_LIBRARY)
    host = replace(LOOPBACK, launcher=(tool("env"), f"LD_PRELOAD={library}"))
    node = stage.cluster(0).join("n0", stage.binaries, host=host, flags=FLAGS)
    client, limit = stage.client(node), LIMIT_IN_MEBIBYTES << 20
    small, large = stage.dice.randbytes(stage.vary(36_000)), stage.dice.randbytes(stage.vary(250_000))
    keys = [f"small:{number}" for number in range(limit // len(small))]
    client.perform(("SET", key, small) for key in keys)
    time.sleep(1)
    for turn in range(24):
        client.pipeline((("GET", key) for key in keys[::3]), depth=25)
        for number in range(limit // 12 // len(large)):
            client.expect("OK", "SET", f"large:{turn}:{number}", large)
    peak, allowed = node.peak_resident_bytes() / 2**20, 1.1 * LIMIT_IN_MEBIBYTES + 48
    stage.report(f"{peak:.0f} MiB resident at most, of {allowed:.0f}", holds=peak <= allowed)


def no_huge_pages(stage: Stage) -> None:
    """The memory of entries is exempt from huge pages, for which the kernel would refill returned memory."""
    node = stage.cluster(1, FLAGS).nodes[0]
    value = stage.dice.randbytes(10_000)
    stage.client(node).store([f"key:{number}" for number in range(10_000)], value)
    mappings = re.findall(
        r"^Rss: +(\d+) kB.*?^VmFlags:([^\n]*)",
        Path(f"/proc/{node.process.pid}/smaps").read_text(),
        re.M | re.S,
    )
    exempt = sum(int(size) << 10 for size, flags in mappings if "nh" in flags.split())
    stage.report(f"{exempt >> 20} MiB are exempt", holds=exempt >= 10_000 * len(value))
