"""Whether the concurrent operations on one key can be put into an order that explains their replies.

The order must keep real time, and the order of each connection. The search is depth-first and visits each
combination of progress and state once.

Sources: Wing and Gong, "Testing and Verifying Concurrent Objects" (1993); Lowe, "Testing for
Linearizability" (2017).
"""

import math
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from enum import Enum
from typing import TypeAlias

from Tests.System.model.changes import Result, Untouched
from Tests.System.model.key_model import State

MAXIMUM_VISIT_COUNT = 2_000_000
# The `ttl` of an entry that expires during a run, after `BRIEF_SECONDS`.
BRIEF, BRIEF_SECONDS = -1, 0.004
# An expiry is stored in whole milliseconds, and compared with a clock of whole milliseconds.
ROUNDING_SECONDS = 0.002


class Impossible(Enum):
    """The reply to an operation rules out that it found this state."""

    STATE = "impossible"


@dataclass(frozen=True, slots=True)
class Operation:
    # When the request was sent, and when its reply had arrived.
    start: float
    end: float
    # From the state that it finds to the one that it leaves. Untouched only if its reply shows that it wrote
    # nothing, whatever it found.
    apply: Callable[[State], Result | Impossible]
    describe: Callable[[], str]
    # It gives the entry the time to live `BRIEF`, counted anew.
    starts_timer: bool = False
    # A flush or an invalidation also may remove what is written while it runs, so it can act repeatedly.
    repeats: bool = False


# For each connection, how many of its operations have been ordered.
Progress: TypeAlias = tuple[int, ...]
# The progress, the number of the state, and the times between which a brief entry expires.
Point: TypeAlias = tuple[Progress, int, tuple[float, float]]
NEVER, ABSENT = (math.inf, math.inf), 0


def find_violation(connections: Sequence[Sequence[Operation]], *, evicts: bool) -> str | None:
    """Describes where the longest order ends, unless one is complete. The key is absent at first."""
    return Search([operations for operations in connections if operations], evicts=evicts).run()


class Search:
    def __init__(self, connections: Sequence[Sequence[Operation]], *, evicts: bool) -> None:
        self._connections, self._evicts = connections, evicts
        # States are numbered, because points are hashed all the time.
        self._states: list[State] = [None]
        self._numbers: dict[State, int] = {None: ABSENT}
        self._outcomes: dict[tuple[int, int, int], int | Untouched | None] = {}

    def run(self) -> str | None:
        goal = tuple(map(len, self._connections))
        furthest: Point = ((0,) * len(goal), ABSENT, NEVER)
        visited, stack = set[Point](), [furthest]
        while stack and len(visited) < MAXIMUM_VISIT_COUNT:
            if (point := stack.pop()) in visited:
                continue
            if point[0] == goal:
                return None
            visited.add(point)
            if sum(point[0]) > sum(furthest[0]):
                furthest = point
            stack += reversed(self._successors(point))
        verdict = f"no order was found in {MAXIMUM_VISIT_COUNT} steps" if stack else "no order exists"
        return f"{verdict}; {self._describe(furthest)}"

    def _successors(self, point: Point) -> list[Point]:
        """The likeliest comes first."""
        progress, state, expiry = point
        # What was answered first has probably happened first. Nothing that began after that can precede it.
        heads = sorted(
            (operations[done].end, number, operations[done])
            for number, (operations, done) in enumerate(zip(self._connections, progress, strict=True))
            if done < len(operations)
        )
        deadline, points = heads[0][0], list[Point]()
        for _, number, operation in heads:
            if operation.start > deadline or operation.start > expiry[1]:
                continue
            if (outcome := self._outcome(number, progress[number], state)) is None:
                continue
            advanced = (*progress[:number], progress[number] + 1, *progress[number + 1 :])
            if isinstance(outcome, Untouched):
                # If any order exists, so does one in which this read comes next.
                return [(advanced, state, expiry)]
            timer = self._expiry(operation, self._states[outcome], expiry)
            points.append((advanced, outcome, timer))
            if operation.repeats:
                points.append((progress, outcome, timer))
        if self._evicts or expiry[0] <= deadline:
            points.append((progress, ABSENT, NEVER))
        return points

    def _outcome(self, connection: int, index: int, state: int) -> int | Untouched | None:
        """The number of the state that an operation leaves; None if it cannot have found this one."""
        if (key := (connection, index, state)) not in self._outcomes:
            result = self._connections[connection][index].apply(self._states[state])
            if isinstance(result, Impossible):
                self._outcomes[key] = None
            elif isinstance(result, Untouched):
                self._outcomes[key] = result
            else:
                self._outcomes[key] = number = self._numbers.setdefault(result, len(self._states))
                if number == len(self._states):
                    self._states.append(result)
        return self._outcomes[key]

    @staticmethod
    def _expiry(operation: Operation, result: State, before: tuple[float, float]) -> tuple[float, float]:
        if result is None or result.ttl != BRIEF:
            return NEVER
        if not operation.starts_timer:
            return before
        return (
            operation.start + BRIEF_SECONDS - ROUNDING_SECONDS,
            operation.end + BRIEF_SECONDS + ROUNDING_SECONDS,
        )

    def _describe(self, point: Point) -> str:
        progress, state, _ = point
        origin = min(operations[0].start for operations in self._connections)
        lines = [
            f"after {sum(progress)} operations the key holds {self._states[state]}; > marks the next ones"
        ]
        for number, (operations, done) in enumerate(zip(self._connections, progress, strict=True)):
            for index in range(max(0, done - 3), min(len(operations), done + 2)):
                each, mark = operations[index], ">" if index == done else " "
                times = f"{(each.start - origin) * 1000:.2f} to {(each.end - origin) * 1000:.2f} ms"
                lines.append(f"{mark} connection {number}, {times}: {each.describe()}")
        return "\n    ".join(lines)
