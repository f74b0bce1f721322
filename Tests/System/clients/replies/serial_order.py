"""Looks for a serial order of a history in which Valkey gives the same replies.

It is the depth-first search of Wing and Gong, which remembers its dead ends. The final reads are events too,
so the order of changes whose replies tell nothing, such as those of MSET, follows from their effects. Of
events that share no key, it tries only one order (Valmari's stubborn sets). Sets of events are bit masks.
"""

from collections.abc import Callable, Iterator
from itertools import product

from Tests.System.clients.replies.history import Event, History, Place
from Tests.System.clients.replies.replay import Entries, Entry
from Tests.System.clients.replies.verdicts import TooLargeError, ViolationError

# A step of the search costs as much as it has events left.
MAXIMUM_COST = 400_000
MAXIMUM_REPLAYS = 3_000
# Of so many ready events, the search begins with the one that has the fewest rivals.
CANDIDATE_COUNT = 6
SHOWN_EVENT_COUNT = 30


def _members(events: int) -> list[int]:
    members = []
    while events:
        members.append((events & -events).bit_length() - 1)
        events &= events - 1
    return members


class SerialOrder:
    def __init__(self, history: History, replay: Callable[[Event, Entries], Entries | str]) -> None:
        self._events, self._replay = history.events, replay
        self._places = [sorted(history.places[event]) for event in self._events]
        self._is_read = [event not in history.changes for event in self._events]
        self._predecessors = [
            sum(history.must_precede(other, event) << index for index, other in enumerate(self._events))
            for event in self._events
        ]
        self._users: dict[Place, int] = {}
        for index, places in enumerate(self._places):
            self._users |= {place: self._users.get(place, 0) | 1 << index for place in places}
        self._outcomes: dict[tuple[int, tuple[Entry | None, ...]], Entries | str] = {}
        self._visited: set[tuple[int, frozenset[tuple[Place, Entry]]]] = set()
        self._cost = 0
        # The longest order that has come to a dead end, and why an event cannot be the next.
        self._longest: tuple[list[int], dict[int, str]] | None = None

    def require(self) -> None:
        """Raises `TooLargeError` if there are too many orders to try."""
        if self._completes([], (1 << len(self._events)) - 1, {}):
            return
        order, obstacles = self._longest or ([], {})
        lines = [
            "none fits; the longest that does is",
            *(f"    {self._events[each]}" for each in order[-SHOWN_EVENT_COUNT:]),
        ]
        for index, difference in obstacles.items():
            lines += [f"The next is not {self._events[index]}", f"because of {difference}"]
        rest = [event for index, event in enumerate(self._events) if index not in [*order, *obstacles]]
        lines += ["These remain:"] * bool(rest) + [f"    {event}" for event in rest[:SHOWN_EVENT_COUNT]]
        raise ViolationError("a serial order", "\n    ".join(lines))

    def _completes(self, order: list[int], rest: int, entries: Entries) -> bool:
        if not rest:
            return True
        self._cost += rest.bit_count()
        if self._cost > MAXIMUM_COST or len(self._outcomes) > MAXIMUM_REPLAYS:
            raise TooLargeError
        live = {place: entry for place, entry in entries.items() if entry and self._users[place] & rest}
        if (state := (rest, frozenset(live.items()))) in self._visited:
            return False
        self._visited.add(state)
        ready = [index for index in _members(rest) if not self._predecessors[index] & rest]
        for index in ready:
            # A read that fits now is no better later.
            if self._is_read[index] and not isinstance(next(self._outcomes_of(index, live)), str):
                return self._completes([*order, index], rest & ~(1 << index), live)
        obstacles: dict[int, str] = {}
        for index in min(
            (self._rivals(index, rest) for index in ready[:CANDIDATE_COUNT]), key=len, default=[]
        ):
            for outcome in self._outcomes_of(index, live):
                if isinstance(outcome, str):
                    obstacles.setdefault(index, outcome)
                elif self._completes([*order, index], rest & ~(1 << index), {**live, **outcome}):
                    return True
        if self._longest is None or len(order) > len(self._longest[0]):
            self._longest = order, obstacles
        return False

    def _rivals(self, first: int, rest: int) -> list[int]:
        """Ready events, `first` among them, such that one can be the next if any order fits."""
        found, pending = 1 << first, [first]
        for index in pending:
            needed = 0
            if not (awaited := self._predecessors[index] & rest):
                for place in self._places[index]:
                    needed |= self._users[place] & rest
            elif not awaited & found:
                needed = awaited & -awaited
            pending += _members(needed & ~found)
            found |= needed
        return [index for index in _members(found) if not self._predecessors[index] & rest]

    def _outcomes_of(self, index: int, entries: Entries) -> Iterator[Entries | str]:
        """One for each subset of the short TTLs that end just before the event, beginning with none."""
        places = self._places[index]
        found = map(entries.get, places)
        for given in product(*([each, None] if each and each.expiry is None else [each] for each in found)):
            if (index, given) not in self._outcomes:
                self._outcomes[index, given] = self._replay(
                    self._events[index], dict(zip(places, given, strict=True))
                )
            yield self._outcomes[index, given]
