"""What the clients of a cluster did and saw, and whether the consistency model allows it.

Times are seconds on the test's monotonic clock. A value is written once, so a read names its write.
"""

import math
from collections import defaultdict
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from enum import Enum

# How long a read may lag, and how long before a crash a change may still have had a single copy.
# Replication takes milliseconds; the rest is for a busy machine.
LAG_SECONDS, EXPOSURE_SECONDS = 2, 1


class Anomaly(Enum):
    INVENTED = "invented values"
    RESURRECTED = "deleted keys back"
    OLDER = "older values"
    LOST = "keys lost"
    DIVERGED = "keys diverged"


@dataclass(frozen=True)
class Change:
    """A write, or without a value a delete. Unless acknowledged, it may or may not have taken effect."""

    key: str
    value: str | None
    node: str
    start: float
    # Infinite if the client gave up, because the node may still execute the request.
    end: float
    is_acknowledged: bool = True


@dataclass(frozen=True)
class Read:
    key: str
    value: str | None
    node: str
    start: float
    end: float


@dataclass(frozen=True)
class Failure:
    """A request that failed at a node that was not stopping."""

    message: str
    node: str
    start: float


@dataclass(frozen=True)
class Violation:
    anomaly: Anomaly
    read: Read


@dataclass
class History:
    """Any thread may append. The fields after the three lists are all the excuses there are."""

    changes: list[Change] = field(default_factory=list)
    reads: list[Read] = field(default_factory=list)
    failures: list[Failure] = field(default_factory=list)
    # A read may miss a change that was acknowledged so long before it.
    lag_seconds: float = LAG_SECONDS
    # Any key may be missing.
    evicts: bool = False
    # Between these two times a read may be stale or miss.
    fault_began: float = math.inf
    converged: float = math.inf
    # A change that was not yet replicated at one of these times may be lost.
    crashes: list[float] = field(default_factory=list)
    # A change that begins between the first two times may be stamped too early by the third.
    slow_clock: tuple[float, float, float] = (0, 0, 0)

    def check(self, reads: Iterable[Read]) -> Iterator[Violation]:
        """Finds the reads that no permitted order of the changes explains."""
        changes: dict[str, list[Change]] = defaultdict(list)
        for change in self.changes:
            changes[change.key].append(change)
        for read in reads:
            if (anomaly := self._anomaly(read, changes[read.key])) is not None:
                yield Violation(anomaly, read)

    def check_agreement(self, reads: Iterable[Read]) -> Iterator[Violation]:
        """Finds the reads of a resting cluster that differ from the first one of their key."""
        first: dict[str, str | None] = {}
        for read in reads:
            is_evicted = self.evicts and read.value is None
            if not is_evicted and first.setdefault(read.key, read.value) != read.value:
                yield Violation(Anomaly.DIVERGED, read)

    def _anomaly(self, read: Read, changes: list[Change]) -> Anomaly | None:
        sources = [change for change in changes if change.value == read.value and change.start < read.end]
        if read.value is not None and not sources:
            return Anomaly.INVENTED
        if self.fault_began < read.end and read.start < self.converged:
            return None
        due = [c for c in changes if self._is_safe(c) and c.end < read.start - self.lag_seconds]
        latest = max(due, key=self._earliest_stamp, default=None)
        if latest is None or any(source.end >= self._earliest_stamp(latest) for source in sources):
            return None
        if read.value is None:
            return None if self.evicts else Anomaly.LOST
        return Anomaly.RESURRECTED if latest.value is None else Anomaly.OLDER

    def _is_safe(self, change: Change) -> bool:
        return change.is_acknowledged and not any(
            change.start < crash < change.end + EXPOSURE_SECONDS for crash in self.crashes
        )

    def _earliest_stamp(self, change: Change) -> float:
        since, until, seconds = self.slow_clock
        return change.start - seconds if since <= change.start < until else change.start
