"""A race: a plan whose clients act at once.

As with other plans, a *part* names one command or one dimension that is not plain, such as `3.0.1` or
`3.guard`, and a race can be reduced to any subset of its parts.
"""

import enum
from collections.abc import Collection
from dataclasses import dataclass, replace

from Tests.System.clients.replies import dialects
from Tests.System.clients.replies.command_dice import Kept
from Tests.System.clients.replies.plan import Client, Fault, Protocol, Request, spell
from Tests.System.rig.resp import Command


class Guard(enum.Enum):
    """What protects the changes of a section from those that come after its reads."""

    NONE = "unguarded"
    WATCH = "under WATCH"
    LOCK = "under a lock"


@dataclass(frozen=True)
class Lock:
    attempt: Command
    release: Command
    # Whether the reads are pipelined behind each attempt. The release is always behind the requests.
    reads_at_once: bool


@dataclass(frozen=True)
class Section:
    """A client awaits the replies to some reads, and then sends a pipeline."""

    number: int
    client: Client
    reads: tuple[Request, ...]
    requests: tuple[Request, ...]
    # `WATCH` names the keys of the reads, and protects the first request, if that is a transaction.
    guard: Guard = Guard.NONE

    @property
    def parts(self) -> list[str]:
        names = [
            f"{index}.{place}"
            for index, request in enumerate(self.reads + self.requests)
            for place in range(len(request.commands))
        ]
        return [f"{self.number}.{name}" for name in names + ["guard"] * (self.guard is not Guard.NONE)]

    def reduced(self, parts: Collection[str]) -> "Section":
        def kept(requests: tuple[Request, ...], start: int) -> tuple[Request, ...]:
            remains = []
            for index, request in enumerate(requests, start):
                named = enumerate(request.commands)
                commands = tuple(each for place, each in named if f"{self.number}.{index}.{place}" in parts)
                remains += [replace(request, commands=commands)] if commands else []
            return tuple(remains)

        guard = self.guard if f"{self.number}.guard" in parts else Guard.NONE
        return Section(
            self.number, self.client, kept(self.reads, 0), kept(self.requests, len(self.reads)), guard
        )

    def __str__(self) -> str:
        title = f"{self.number}: {self.client.name} at n{self.client.node}, {self.guard.value}"
        return "\n        ".join([title, *(f"first {each}" for each in self.reads), *map(str, self.requests)])


@dataclass(frozen=True)
class Race:
    protocol: Protocol
    # The first section fills the keys, and ends before the others begin. Those of a client follow each other.
    sections: tuple[Section, ...]
    lock: Lock
    # Whether all keys have one hash tag, and so one primary.
    is_tagged: bool
    # With the number of the node.
    fault: tuple[Fault, int] | None

    @property
    def is_locked(self) -> bool:
        return any(section.guard is Guard.LOCK for section in self.sections)

    @property
    def parts(self) -> list[list[str]]:
        """In a group for each section."""
        return [*(section.parts for section in self.sections), *([["fault"]] if self.fault else [])]

    def reduced(self, parts: Collection[str]) -> "Race":
        sections = [section.reduced(parts) for section in self.sections]
        return replace(
            self,
            sections=tuple(section for section in sections if section.parts),
            fault=self.fault if "fault" in parts else None,
        )

    def in_round(self, number: int) -> "Race":
        """Each round has keys of its own, and so other primaries."""
        prefix = f"{{r{number}}}" if self.is_tagged else f"r{number}:"

        def renamed(command: Command) -> Command:
            keys = dialects.keys_of([command])
            return [
                Kept(f"{prefix}{word}") if isinstance(word, Kept) and word in keys else word
                for word in command
            ]

        def moved(requests: tuple[Request, ...]) -> tuple[Request, ...]:
            return tuple(replace(each, commands=tuple(map(renamed, each.commands))) for each in requests)

        sections = [
            replace(each, reads=moved(each.reads), requests=moved(each.requests)) for each in self.sections
        ]
        lock = replace(self.lock, attempt=renamed(self.lock.attempt), release=renamed(self.lock.release))
        return replace(self, sections=tuple(sections), lock=lock)

    def __str__(self) -> str:
        traits = [
            self.protocol.value,
            "one hash tag" if self.is_tagged else "no hash tag",
            f"n{self.fault[1]} {self.fault[0].value}" if self.fault else "",
            f"the lock is {spell(self.lock.attempt)} … {spell(self.lock.release)}" if self.is_locked else "",
        ]
        return "\n    ".join([", ".join(filter(None, traits)), *map(str, self.sections)])
