"""A wall clock that the test sets, through libfaketime. The monotonic clock stays true."""

import subprocess
import time
from dataclasses import replace
from pathlib import Path

from Tests.System.rig.network import TOOL_TIMEOUT_SECONDS, tool
from Tests.System.rig.node import Host
from Tests.System.rig.resp import CheckError

# How long a process may keep the old offset. Reading the file at every call would slow the node down.
CACHE_SECONDS = 1


class WallClock:
    def __init__(self, folder: Path) -> None:
        library = next(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"), None)
        if library is None:
            raise CheckError("libfaketime is not installed; run .ci/setup --faults")
        self._file = folder / "clock-offset"
        self._launcher = (
            tool("env"),
            f"LD_PRELOAD={library}",
            f"FAKETIME_TIMESTAMP_FILE={self._file}",
            f"FAKETIME_CACHE_DURATION={CACHE_SECONDS}",
            "FAKETIME_DONT_FAKE_MONOTONIC=1",
            "FAKETIME_FORCE_MONOTONIC_FIX=0",
            "NO_FAKE_STAT=1",
        )
        self.set_offset(0)

    def install(self, host: Host) -> Host:
        return replace(host, launcher=(*host.launcher, *self._launcher))

    def set_offset(self, seconds: float) -> None:
        draft = self._file.with_suffix(".draft")
        draft.write_text(f"{seconds:+.3f}\n")
        draft.replace(self._file)
        before = time.time()
        shown = subprocess.check_output(
            [*self._launcher, tool("date"), "+%s.%N"], env={}, timeout=TOOL_TIMEOUT_SECONDS
        )
        if not before - 0.01 <= float(shown) - seconds <= time.time() + 0.01:
            raise CheckError(f"libfaketime does not shift the clock by {seconds:g} s")
