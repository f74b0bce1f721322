"""Lets the clients of a race act at once, and records what they see.

Each client is a generator that yields its connection while it awaits a reply, so one thread drives them all.
"""

import select
import socket
import time
from collections.abc import Generator, Iterable, Sequence
from dataclasses import replace
from typing import TypeAlias, TypeVar

from Tests.System.clients.replies import dialects
from Tests.System.clients.replies import race_forms as forms
from Tests.System.clients.replies.command_dice import Kept
from Tests.System.clients.replies.command_forms import DUMPS
from Tests.System.clients.replies.history import Event, Role
from Tests.System.clients.replies.plan import NODE_COUNT, Client, Request, Wrapper
from Tests.System.clients.replies.race import Guard, Race, Section
from Tests.System.clients.replies.testbed import Testbed
from Tests.System.clients.replies.verdicts import ViolationError
from Tests.System.clients.replies.wire import SELECT_SECONDS, Wire
from Tests.System.rig.resp import Command

Result = TypeVar("Result")
Activity: TypeAlias = Generator[Wire, None, Result]

# A client that has failed so often to take the lock leaves its section out.
MAXIMUM_ATTEMPTS = 2_000


def _plain(*commands: Command) -> list[Request]:
    return [Request((command,)) for command in commands]


def _advance(activities: Iterable[Activity[None]]) -> dict[socket.socket, Activity[None]]:
    """Runs each until it awaits a reply; returns those that have not ended."""
    return {wire.socket: activity for activity in activities if (wire := next(activity, None))}


class RaceRun:
    def __init__(self, testbed: Testbed, wires: dict[Client, Wire], race: Race, number: int) -> None:
        """`wires` holds the connections from round to round."""
        self._testbed, self._wires, self._race = testbed, wires, race.in_round(number)
        self._observer = Client("observer", number % NODE_COUNT, race.protocol)
        self._events: list[Event] = []
        for client in {self._observer, *(section.client for section in race.sections)} - wires.keys():
            wires[client] = testbed.connect(client.node, client.protocol)
            wires[client].greet()
        self._began = time.monotonic()

    def run(self) -> list[Event]:
        """Returns the events in the order of their replies, the final reads included, and leaves no key."""
        self._finish(_advance([self._perform(each for each in self._race.sections if not each.number)]))
        sections = [section for section in self._race.sections if section.number]
        with self._testbed.holding_all():
            waiting = _advance(
                self._perform([section for section in sections if section.client == client])
                for client in dict.fromkeys(section.client for section in sections)
            )
        with self._testbed.during(self._race.fault):
            self._finish(waiting)
        self._finish(_advance([self._read_and_remove_all()]))
        return sorted(self._events, key=lambda event: event.answered)

    def _finish(self, waiting: dict[socket.socket, Activity[None]]) -> None:
        def advances() -> bool:
            readable = select.select(list(waiting), [], [], SELECT_SECONDS)[0]
            waiting.update(_advance(map(waiting.pop, readable)))
            return bool(readable)

        # Every activity has a limited number of requests.
        while waiting:
            self._testbed.patience.wait("answers arrive", f"a reply to {len(waiting)} clients", advances)

    def _perform(self, sections: Iterable[Section]) -> Activity[None]:
        for section in sections:
            begins_with_transaction = any(
                each.wrapper is Wrapper.TRANSACTION for each in section.requests[:1]
            )
            if section.guard is Guard.LOCK:
                yield from self._perform_locked(section)
            elif section.guard is Guard.WATCH and section.reads and begins_with_transaction:
                yield from self._perform_watching(section)
            else:
                self._record((yield from self._exchange(section.client, section.reads)))
                self._record((yield from self._exchange(section.client, _ending_in_database_0(section))))

    def _perform_locked(self, section: Section) -> Activity[None]:
        lock = self._race.lock
        early, late = (section.reads, ()) if lock.reads_at_once else ((), section.reads)
        for _ in range(MAXIMUM_ATTEMPTS):
            attempt, *reads = yield from self._exchange(section.client, [*_plain(lock.attempt), *early])
            if attempt.reply.text not in (b"", b"0"):
                break
        else:
            return
        self._record([replace(attempt, role=Role.ATTEMPT), *reads])
        self._record((yield from self._exchange(section.client, late)))
        pipeline = [*_ending_in_database_0(section), *_plain(lock.release)]
        *events, release = yield from self._exchange(section.client, pipeline)
        self._record([*events, replace(release, role=Role.RELEASE)])

    def _perform_watching(self, section: Section) -> Activity[None]:
        """If the transaction commits, its reads must still hold then, so they count as its first commands."""
        commands = dialects.commands_of(section.reads)
        watch = _plain(["WATCH", *sorted(dialects.keys_of(commands))])
        _, *reads = yield from self._exchange(section.client, [*watch, *section.reads])
        first, *rest = yield from self._exchange(section.client, _ending_in_database_0(section))
        if first.replies:
            request = replace(first.request, commands=(*commands, *first.request.commands))
            reply = replace(first.reply, elements=(*(read.reply for read in reads), *first.replies))
            self._record([replace(first, request=request, reply=reply), *rest])
        else:
            self._record([*reads, *[first] * first.reply.is_error, *rest])

    def _read_and_remove_all(self) -> Activity[None]:
        requests = [
            request for section in self._race.sections for request in section.reads + section.requests
        ]
        commands = dialects.commands_of(requests)
        commands += [self._race.lock.attempt] * self._race.is_locked
        keys = sorted(map(Kept, dialects.keys_of(commands)))

        def read(commands: Sequence[Command], database: int) -> Activity[list[Event]]:
            events = yield from self._exchange(self._observer, _plain(*commands), database)
            self._record(replace(event, role=Role.FINAL_READ) for event in events)
            return events

        for database in (1, 0) if any(command[0] in ("SELECT", "MOVE") for command in commands) else (0,):
            yield from self._exchange(self._observer, _plain(["SELECT", database]))
            reads: list[Command] = []
            for key, kind in zip(
                keys, (yield from read([["TYPE", key] for key in keys], database)), strict=True
            ):
                if dump := DUMPS.get(kind.reply.text.decode()):
                    reads += [[dump[0], key, *dump[1:]], ["PEXPIRETIME", key]]
            fields: list[Command] = [
                ["HPEXPIRETIME", command[1], "FIELDS", len(names), *names]
                for event in (yield from read(reads, database))
                for command, reply in event.results()
                if command[0] == "HGETALL" and (names := [name.text for name in reply.elements[::2]])
            ]
            yield from read(fields, database)
            yield from self._exchange(self._observer, _plain(["DEL", "absent", *keys]))

    def _exchange(
        self, client: Client, requests: Sequence[Request], database: int = 0
    ) -> Activity[list[Event]]:
        wire, events = self._wires[client], []
        data = dialects.encoded(client.protocol, requests)
        sent = time.monotonic() - self._began
        wire.send(data)
        for request in requests:
            replies = []
            for _ in dialects.unwrapped(request):
                if not wire.has_input:
                    yield wire
                replies.append(wire.reply())
            event = Event(client.name, request, database, replies[-1], sent, time.monotonic() - self._began)
            events.append(event)
            if not event.reply.is_error and any(reply.is_error for reply in replies):
                raise ViolationError("same replies", f"a command was not queued, and EXEC ran: {event}")
            if request.wrapper in (Wrapper.NONE, Wrapper.TRANSACTION) and event.replies:
                database = [*event.steps()][-1][1]
        return events

    def _record(self, events: Iterable[Event]) -> None:
        """A refused transaction is left out, so any effect of it makes a difference."""
        for event in events:
            is_refused = event.reply.is_error and event.reply.text.startswith((b"EXECABORT", b"ERR"))
            is_own = event.request.commands == (["SELECT", 0],) and event.request.wrapper is Wrapper.NONE
            if not (is_refused and event.names & forms.REFUSABLE) and not is_own:
                self._events.append(event)


def _ending_in_database_0(section: Section) -> list[Request]:
    selects = any(command[0] == "SELECT" for command in dialects.commands_of(section.requests))
    return [*section.requests, *_plain(["SELECT", 0]) * selects]
