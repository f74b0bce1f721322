"""One command of a page, running as it would in a reader's terminal."""

import contextlib
import os
import signal
import subprocess
import tempfile
import time
from pathlib import Path

from Tests.System.manual.page import Command, PageError


class Terminal:
    def __init__(self, command: Command, folder: Path, timeout_in_seconds: float) -> None:
        self.command = command
        self._deadline = time.monotonic() + timeout_in_seconds
        self._log = tempfile.TemporaryFile("a+b")  # noqa: SIM115 (closed by close)
        self._process = subprocess.Popen(
            ["bash", "-o", "pipefail", "-c", command.text],
            cwd=folder,
            stdin=subprocess.DEVNULL,
            stdout=self._log,
            stderr=subprocess.STDOUT,
            start_new_session=True,
        )

    @property
    def output(self) -> str:
        descriptor = self._log.fileno()
        return os.pread(descriptor, os.fstat(descriptor).st_size, 0).decode(errors="replace")

    def wait_for(self, *texts: str) -> None:
        """Waits until the command, which must keep running, has printed all of `texts`."""
        while self._process.poll() is None:
            if all(text in self.output for text in texts):
                return
            if time.monotonic() >= self._deadline:
                break
            time.sleep(0.05)
        raise self._error(f"did not print {list(texts)} and keep running")

    def finish(self) -> None:
        """Waits for the command's end, and checks its status and its documented output."""
        try:
            status = self._process.wait(max(0, self._deadline - time.monotonic()))
        except subprocess.TimeoutExpired:
            raise self._error("timed out") from None
        self.command.check(status, self.output)

    def interrupt(self) -> None:
        """Presses Ctrl-C, after which the command has 30 seconds to finish."""
        if self._process.poll() is not None:
            raise self._error("ended by itself")
        self._deadline = time.monotonic() + 30
        os.killpg(self._process.pid, signal.SIGINT)

    def close(self) -> None:
        if self._process.poll() is None:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self._process.pid, signal.SIGKILL)
            self._process.wait()
        self._log.close()

    def _error(self, problem: str) -> PageError:
        return PageError(f"{self.command.place}: `{self.command.text}` {problem}:\n{self.output}")
