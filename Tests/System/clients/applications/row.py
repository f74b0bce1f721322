"""One use of an application, and what its user must see."""

import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import TypeAlias, TypeVar

from Tests.System.clients.applications.backend import Backend

# Replaces the applications' short timeouts for their cache. Only a failing row waits this long.
PATIENCE_SECONDS = 30

Observations: TypeAlias = Mapping[str, object]
Value = TypeVar("Value")


@dataclass(frozen=True)
class Row:
    name: str
    # Gets empty servers and an empty folder.
    observe: Callable[[Backend, Path], Observations]
    expected: Observations

    def differences(self, seen: Observations) -> list[str]:
        return [
            f"{what}: {seen.get(what)!r:.600}, expected {self.expected.get(what)!r}"
            for what in {**self.expected, **seen}
            if seen.get(what) != self.expected.get(what)
        ]


def eventually(read: Callable[[], Value], awaited: Value) -> Value:
    """Awaits the effect of a write that the application does not wait for; returns the last value read."""
    deadline = time.monotonic() + PATIENCE_SECONDS
    while (value := read()) != awaited and time.monotonic() < deadline:
        time.sleep(0.1)
    return value
