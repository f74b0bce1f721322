"""Containers that limit nothing: a preloaded library shows a node the files of a cgroup."""

import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path

from Tests.System.rig.network import run_tool, tool
from Tests.System.rig.node import LOOPBACK, Host

_LIBRARY = """
#define _GNU_SOURCE
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

int open(const char *path, int flags, int mode) {
    if (!strcmp(path, "/proc/self/cgroup")) path = getenv("CGROUP_FILE");
    if (!strcmp(path, "/proc/self/mountinfo")) path = getenv("MOUNTINFO_FILE");
    return syscall(SYS_openat, -100, path, flags, mode);
}
"""


@contextmanager
def container(memory_bytes: int) -> Iterator[Host]:
    with tempfile.TemporaryDirectory(prefix="gridcache-") as name:
        folder = Path(name)
        (folder / "cgroup").write_text("0::/\n")
        (folder / "mountinfo").write_text(f"1 0 0:1 / {folder} rw - cgroup2 cgroup2 rw\n")
        (folder / "memory.max").write_text(f"{memory_bytes}\n")
        run_tool("clang", "-shared", "-fPIC", "-x", "c", "-", "-o", f"{folder}/open.so", script=_LIBRARY)
        files = f"CGROUP_FILE={folder}/cgroup", f"MOUNTINFO_FILE={folder}/mountinfo"
        yield replace(LOOPBACK, launcher=(tool("env"), f"LD_PRELOAD={folder}/open.so", *files))
