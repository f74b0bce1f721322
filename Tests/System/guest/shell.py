"""Commands, expectations and waits, all with one generous timeout."""

import subprocess
import time
from collections.abc import Callable

from Tests.System.rig.resp import CheckError

TIMEOUT_SECONDS = 300


def run(*command: str) -> str:
    """The output of a command that must succeed."""
    try:
        result = subprocess.run(
            command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=TIMEOUT_SECONDS
        )
    except subprocess.TimeoutExpired as timeout:
        raise CheckError(str(timeout)) from timeout
    if result.returncode != 0:
        raise CheckError(f"'{' '.join(command)}' exited with {result.returncode}: {result.stderr.strip()}")
    return result.stdout.strip()


def expect(what: str, found: object, expected: object) -> None:
    if found != expected:
        raise CheckError(f"{what}: {found!r}, expected {expected!r}")


def eventually(what: str, read: Callable[[], object], expected: object) -> None:
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while (found := read()) != expected and time.monotonic() < deadline:
        time.sleep(0.5)
    expect(what, found, expected)
