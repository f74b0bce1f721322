"""What the sequential model knows of one key that has a single writer."""

import time
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass
from typing import TypeAlias

from Tests.System.model.tally import Rule, Tally

# For how long a node may serve a state that a change through another node has replaced.
MAXIMUM_LAG_SECONDS = 5


@dataclass(frozen=True)
class Entry:
    value: bytes
    # In seconds, as it was set. It is far longer than a run, so nothing expires by itself.
    ttl: int | None = None
    is_tagged: bool = False

    def __repr__(self) -> str:
        return f"{self.value[:24]!r}/{self.ttl}"


State: TypeAlias = Entry | None


@dataclass(frozen=True)
class Step:
    """The states that a key may have had after a change; several if an eviction may have gone unnoticed."""

    states: frozenset[State]
    acknowledged_at: float


class Key:
    def __init__(self, stem: str) -> None:
        self._stem = stem
        self._generation = 0
        self._reset()

    def _reset(self) -> None:
        self.name = f"{self._stem}.{self._generation}"
        # The states that the next change may find, eviction aside.
        self.states: frozenset[State] = frozenset([None])
        # The latest changes in words, for the report of a violation.
        self.trail: deque[str] = deque(maxlen=4)
        self._steps = [Step(self.states, 0)]
        # By node, the step of its last change.
        self._own_steps: dict[str, int] = {}
        # The last step at which a change found the key evicted.
        self._missing_step = 0

    def retire(self) -> None:
        """Goes on under a fresh name, because the state under this one is no longer known."""
        self._generation += 1
        self._reset()

    def note_missing(self) -> None:
        """A change found the key evicted, so no node may serve anything older."""
        self._missing_step = self._append(frozenset([None]))

    def note_write(self, states: frozenset[State], node: str | None) -> None:
        """A change through `node` wrote the key; None if it is not certain that it did."""
        step = self._append(states)
        if node is not None:
            self._own_steps[node] = step

    def is_current_at(self, node: str) -> bool:
        """Whether `node` made the last change."""
        return self._own_steps.get(node) == len(self._steps) - 1

    def check_read(self, read: "Read", tally: Tally, *, evicts: bool) -> bool:
        """Counts a read under its rule; returns whether the model allows it."""
        last = len(self._steps) - 1
        if self._missing_step > self._own_steps.get(read.node, 0):
            rule = Rule.FOUND_MISSING
        else:
            rule = Rule.OWN_READ if self.is_current_at(read.node) else Rule.OTHER_READ
        if any(map(read.fits, self._steps[last].states)):
            tally.holds(rule)
        elif evicts and read.fits(None):
            tally.holds(rule, "evicted")
        elif self._may_lag(read):
            tally.holds(rule, "lagging")
        else:
            tally.breaks(rule, f"{read.description} at {read.node}; {self}")
            return False
        return True

    def __str__(self) -> str:
        return f"{self.name} should be {set(self.states)} after {list(self.trail)}"

    def _may_lag(self, read: "Read") -> bool:
        oldest = max(self._own_steps.get(read.node, 0), self._missing_step)
        for step in range(len(self._steps) - 2, oldest - 1, -1):
            if read.sent_at - self._steps[step + 1].acknowledged_at > MAXIMUM_LAG_SECONDS:
                break
            if any(map(read.fits, self._steps[step].states)):
                return True
        return False

    def _append(self, states: frozenset[State]) -> int:
        self.states = states
        self._steps.append(Step(states, time.monotonic()))
        return len(self._steps) - 1


@dataclass(frozen=True)
class Read:
    """What a read through a node showed."""

    node: str
    sent_at: float
    description: str
    fits: Callable[[State], bool]
