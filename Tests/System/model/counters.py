"""A counter that all workers of the model check increment at the same time."""

import threading
from collections.abc import Callable

from Tests.System.model.tally import Rule, Tally
from Tests.System.rig.resp import CheckError, Reply


class SharedCounter:
    """Its key must hold 0 at first."""

    def __init__(self, name: str, tally: Tally) -> None:
        self.name = name
        self._tally = tally
        self._lock = threading.Lock()
        self._sent_count = 0
        self._highest = 0
        self._replies: set[int] = set()

    def increment(self, send: Callable[[], Reply]) -> None:
        """The reply must be unique, and above all that were acknowledged before the request."""
        with self._lock:
            self._sent_count += 1
            floor = self._highest
        reply = send()
        if not isinstance(reply, int):
            raise CheckError(f"an increment was answered with {reply!r}")
        with self._lock:
            if reply in self._replies or not floor < reply <= self._sent_count:
                self._tally.breaks(Rule.COUNTER, f"{self.name} gave {reply} again, or after {floor}")
            else:
                self._tally.holds(Rule.COUNTER)
            self._replies.add(reply)
            self._highest = max(self._highest, reply)

    def check_total(self, total: Reply) -> None:
        """An increment without a reply may count or not."""
        if isinstance(total, int) and max(len(self._replies), self._highest) <= total <= self._sent_count:
            self._tally.holds(Rule.COUNTER)
        else:
            self._tally.breaks(Rule.COUNTER, f"{self.name} is {total!r} after {self._sent_count} increments")
