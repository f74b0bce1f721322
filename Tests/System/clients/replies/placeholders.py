"""Arguments that the dimensions of a step replace, and the pipeline that results."""

import math
import random
from collections.abc import Sequence
from dataclasses import replace

from Tests.System.clients.replies.plan import Request, Step
from Tests.System.rig.resp import Argument, Command

MAXIMUM_VALUE_BYTES = 1_000_000
# Values are slices of this, so they differ and do not compress.
_NOISE = random.Random(0).randbytes(2 * MAXIMUM_VALUE_BYTES)


class Filler(bytes):
    """A value, which the size of a step replaces."""

    def __repr__(self) -> str:
        return f"<value {super().__repr__()[1:12]}>"


class Member(bytes):
    """A member or field, which differs between the copies of a pipeline."""


class Expiry(int):
    """A duration or a time, which is seconds away in a step that expires."""

    units_per_second = 1
    is_relative = False

    @classmethod
    def of(cls, number: int, units_per_second: int, is_relative: bool) -> "Expiry":
        expiry = cls(number)
        expiry.units_per_second, expiry.is_relative = units_per_second, is_relative
        return expiry


def has(kinds: type | tuple[type, ...], requests: Sequence[Request]) -> bool:
    return any(isinstance(word, kinds) for each in requests for command in each.commands for word in command)


def earliest_expiry(now: float, lifetime: int) -> int:
    """The time that replaces all times. It precedes that of every duration, so their order is known."""
    return math.floor(now + lifetime - 0.01)


def pipeline(step: Step, round_index: int, expiry: tuple[int, int] | None) -> list[Request]:
    """The requests of one round; `expiry` is the time and the duration that replace those drawn."""
    repeated = [
        replace(request, commands=commands)
        for request in step.requests
        if (commands := tuple(filter(_varies, request.commands)))
    ]
    copies = [step.requests, *[tuple(repeated)] * (step.copies - 1)]
    words = [word for copy in copies for each in copy for command in each.commands for word in command]
    size = min(step.size // max(1, sum(isinstance(word, Filler) for word in words)), MAXIMUM_VALUE_BYTES)
    dice = random.Random(f"{step.number} {round_index}")

    def fill(word: Argument, copy: int) -> Argument:
        if isinstance(word, Filler) and size:
            start = dice.randrange(MAXIMUM_VALUE_BYTES)
            return _NOISE[start : start + size]
        if isinstance(word, Member) and copy:
            return b"%b:%d" % (word, copy)
        if isinstance(word, Expiry) and expiry:
            return expiry[word.is_relative] * word.units_per_second
        return word

    return [
        replace(each, commands=tuple([fill(word, number) for word in command] for command in each.commands))
        for number, copy in enumerate(copies)
        for each in copy
    ]


def _varies(command: Command) -> bool:
    return any(isinstance(word, Filler | Member) for word in command)
