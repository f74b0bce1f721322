"""The ways in which a run of a plan ends early, and the one way to wait."""

import time
from collections.abc import Callable
from dataclasses import dataclass

POLL_SECONDS = 0.01


class ViolationError(Exception):
    """The cluster has broken an invariant. Shrinking keeps the invariant, and may change the details."""

    def __init__(self, invariant: str, details: str) -> None:
        super().__init__(f"{invariant}: {details}")
        self.invariant, self.details = invariant, details


class TooSlowError(Exception):
    """The machine was so slow that the contract allows another outcome than the reference's."""


class TooLargeError(Exception):
    """The nodes could evict or refuse so much data, or a race has too many orders to try."""


@dataclass(frozen=True)
class Patience:
    """How long something may take before it counts as never happening."""

    seconds: float
    # Raises if waiting has become pointless.
    check: Callable[[], None]

    def wait(self, invariant: str, what: str, condition: Callable[[], bool]) -> None:
        deadline = time.monotonic() + self.seconds
        while True:
            # The last attempt begins after the deadline, in case this process was the one that stalled.
            is_last = time.monotonic() > deadline
            if condition():
                return
            self.check()
            if is_last:
                raise ViolationError(invariant, f"waited {self.seconds:g} s in vain for {what}")
            time.sleep(POLL_SECONDS)
