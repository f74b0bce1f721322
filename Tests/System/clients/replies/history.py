"""What the clients of a race saw, and which order among that the consistency contract promises."""

import enum
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property
from itertools import pairwise, product
from typing import TypeAlias

from Tests.System.clients.replies import dialects
from Tests.System.clients.replies import race_forms as forms
from Tests.System.clients.replies.plan import Request, Wrapper
from Tests.System.clients.replies.typed_replies import Value
from Tests.System.clients.replies.verdicts import ViolationError
from Tests.System.rig.resp import Command

# A database and a key.
Place: TypeAlias = tuple[int, str]

# A script may have the time in whole milliseconds.
TIME_TOLERANCE_MICROSECONDS = 1_000


class Role(enum.Enum):
    ATTEMPT = enum.auto()
    RELEASE = enum.auto()
    FINAL_READ = enum.auto()


@dataclass(frozen=True, eq=False)
class Event:
    """A request that must have taken effect at one instant between its two times."""

    client: str
    request: Request
    # The one that was selected before it.
    database: int
    # Of a transaction, that to its EXEC.
    reply: Value
    # In seconds. The requests of a pipeline are sent together.
    sent: float
    answered: float
    role: Role | None = None

    @cached_property
    def replies(self) -> Sequence[Value]:
        """One for each command, unless a transaction or script has failed as a whole."""
        return self.reply.elements if self.request.wrapper.value else [self.reply]

    @cached_property
    def names(self) -> set[str]:
        return {str(command[0]) for command in self.request.commands}

    @property
    def ticket(self) -> int | None:
        """The number that it has drawn; only those of database 0 count."""
        for (command, database, _), reply in zip(self.steps(), self.replies, strict=False):
            is_drawn = command[0] == "INCR" and str(command[1]).endswith(forms.TICKET)
            if is_drawn and not database and reply.marker == ":":
                return int(reply.text)
        return None

    def steps(self) -> Iterator[tuple[Command, int, set[Place]]]:
        """Each command with its database, and the places that it names."""
        database = self.database
        for command in self.request.commands:
            database = int(command[1]) if command[0] == "SELECT" else database
            databases = [database, int(command[2])] if command[0] == "MOVE" else [database]
            yield command, database, {*product(databases, dialects.keys_of([command]))}

    def results(self) -> Iterator[tuple[Command, Value]]:
        return zip(self.request.commands, self.replies, strict=False)

    def __str__(self) -> str:
        database = f" in database {self.database}" if self.database else ""
        times = f"{self.sent * 1000:.2f} to {self.answered * 1000:.2f} ms"
        return f"{self.client}, {times}{database}: {self.request} -> {self.reply!s:.200}"


class History:
    def __init__(self, events: Sequence[Event], reads: Collection[str], is_tagged: bool) -> None:
        """`events` are in the order of their replies, and `reads` names the commands that change nothing."""
        named = {event: {place for *_, some in event.steps() for place in some} for event in events}
        everywhere = {place for some in named.values() for place in some}
        self.places = {event: everywhere if "FLUSHDB" in event.names else named[event] for event in events}
        self.changes = {event for event in events if not event.names <= {*reads}}
        self._is_tagged = is_tagged
        self.events = [event for event in events if not self._may_be_torn(event)]
        self._unordered = {event for event in self.events if self._is_ordered_by_key(event)}
        self._tickets = {event: number for event in events if (number := event.ticket)}

    def must_precede(self, first: Event, second: Event) -> bool:
        if (
            first in self._tickets
            and second in self._tickets
            and self._tickets[first] < self._tickets[second]
        ):
            return True
        if first.answered >= second.answered:
            return False
        is_pipelined = (first.client, first.sent) == (second.client, second.sent)
        if not self.places[first].isdisjoint(self.places[second]):
            return is_pipelined or first.answered < second.sent
        if first in self._unordered or second in self._unordered:
            return False
        if is_pipelined:
            return first.role is Role.ATTEMPT or (first in self.changes and _can_signal(second))
        return first.answered < second.sent

    def require_time_to_advance(self) -> None:
        """All nodes have one clock, so `TIME` follows the order of the tickets."""
        times = [
            (int(reply.elements[0].text) * 1_000_000 + int(reply.elements[1].text), event)
            for event in sorted(self._tickets, key=self._tickets.__getitem__)
            for command, reply in event.results()
            if command[0] == "TIME" and reply.elements
        ]
        for (earlier, first), (later, second) in pairwise(times):
            if later < earlier - TIME_TOLERANCE_MICROSECONDS:
                raise ViolationError("time advances", f"it goes back between\n    {first}\n    {second}")

    def _may_be_torn(self, event: Event) -> bool:
        is_plain = event.request.wrapper is Wrapper.NONE
        is_spread = len(self.places[event]) > 1 and not self._is_tagged
        return is_plain and is_spread and event.names <= forms.KEY_BY_KEY and any(self._changes_during(event))

    def _is_ordered_by_key(self, event: Event) -> bool:
        """Whether it is ordered only against the events on its own keys.

        A plain read passes key locks, so it can find a change at one primary before another has made it.
        For a final read no other order matters, and the search can check it sooner.
        """
        if event in self.changes or event.request.wrapper.value:
            return False
        is_passing = not self._is_tagged and any(
            len(self.places[each]) > 1 for each in self._changes_during(event)
        )
        return is_passing or event.role is Role.FINAL_READ

    def _changes_during(self, event: Event) -> Iterator[Event]:
        for change in self.changes:
            is_concurrent = change.sent <= event.answered and event.sent <= change.answered
            if is_concurrent and not self.places[change].isdisjoint(self.places[event]):
                yield change


def _can_signal(event: Event) -> bool:
    return bool(event.request.wrapper.value or event.role is Role.RELEASE or event.names & forms.SIGNALS)
