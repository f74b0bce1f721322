"""Commands, expectations and waits, all with one generous timeout."""

import subprocess
import time
from collections.abc import Callable

from Tests.System.rig.resp import CheckError

TIMEOUT_SECONDS = 300


def attempt(*command: str) -> subprocess.CompletedProcess[str]:
    """The result of a command that may fail."""
    try:
        return subprocess.run(
            command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=TIMEOUT_SECONDS
        )
    except subprocess.TimeoutExpired as timeout:
        raise CheckError(str(timeout)) from timeout


def run(*command: str) -> str:
    """The output of a command that must succeed."""
    result = attempt(*command)
    if result.returncode != 0:
        raise CheckError(f"'{' '.join(command)}' exited with {result.returncode}: {result.stderr.strip()}")
    return result.stdout.strip()


def expect(what: str, found: object, expected: object) -> None:
    if found != expected:
        raise CheckError(f"{what}: {found!r}, expected {expected!r}")


def expect_failure(cause: str, *command: str) -> None:
    """The command fails, and its output has these words."""
    result = attempt(*command)
    if result.returncode == 0 or cause not in result.stdout + result.stderr:
        output = (result.stdout + result.stderr).strip()
        raise CheckError(
            f"'{' '.join(command)}' exited with {result.returncode}, not for '{cause}': {output}"
        )


def eventually(what: str, read: Callable[[], object], expected: object) -> None:
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while (found := read()) != expected and time.monotonic() < deadline:
        time.sleep(0.5)
    expect(what, found, expected)
