"""Delta debugging: removes parts from a failing plan, in ever shorter runs, while it keeps failing."""

import time
from collections.abc import Callable, Sequence

MAXIMUM_ATTEMPTS = 200


def shrink(steps: list[list[str]], fails: Callable[[list[str]], bool], seconds: float) -> list[str]:
    """Takes the parts of each step, and returns some that still fail. It removes whole steps first."""
    deadline, attempts = time.monotonic() + seconds, 0

    def flat(groups: Sequence[list[str]]) -> list[str]:
        return [part for group in groups for part in group]

    def minimized(groups: list[list[str]], length: int) -> list[list[str]]:
        nonlocal attempts
        start = 0
        while length > 0 and attempts < MAXIMUM_ATTEMPTS and time.monotonic() < deadline:
            if start >= len(groups):
                start, length = 0, length // 2
                continue
            rest = groups[:start] + groups[start + length :]
            attempts += 1
            if rest and fails(flat(rest)):
                groups = rest
            else:
                start += length
        return groups

    parts = [[part] for part in flat(minimized(steps, max(1, len(steps) - 1)))]
    return flat(minimized(parts, max(1, len(parts) // 4)))
