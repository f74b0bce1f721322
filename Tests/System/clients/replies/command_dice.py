"""Draws commands from their forms. No reply depends on timing, or on how a float is rounded."""

import random
import re
from collections.abc import Callable, Iterator, Sequence
from functools import cache
from typing import TypeAlias

from Tests.System.clients.replies.command_forms import DUMPS, FORM_SETS
from Tests.System.rig.resp import Argument

Choices: TypeAlias = list[list["str | tuple[str, Choices]"]]

KEYS_PER_TYPE = 3
WRONG_TYPE_SHARE = 0.06
BAD_ARGUMENT_SHARE = 0.06
# Above the size up to which Redis keeps a collection in its compact form.
MANY = 150
MEMBERS: list[Argument] = ["a", "b", "c", "d", "ab", "B", "1", "2", "10", "", b"\x00\xff\r\n", "m" * 70]
VALUES: list[Argument] = ["", "x", "text", "0", "7", "-3", "1.5", " 1", "07", b"\x00\xff\r\n", "v" * 300]
SCORES = ["0", "1", "1", "2", "3", "-1", "1.5", "-0.25", "1e2", "inf", "-inf"]
EXTREMES = [2**63 - 1, -(2**63), 15 - 2**63, 2**15 - 2**63]
# The ends of a range of bytes or bits.
POSITIONS = [0, 0, 1, 2, 5, 9, 100, -1, -1, -2, -3, -9, -17, -100, -5000, 2**63 - 1, -(2**63)]
FIELDS = ["u1", "u4", "i1", "i5", "u8", "i16", "u63", "i63", "i64"]
BAD_FIELDS = ["u64", "i65", "i0", "I8", "u08", "u+8", "u-8", "i264", "u", "8"]
OFFSETS: list[Argument] = [0, 1, 7, 8, 13, 100, 3000, "#0", "#1", "#9"]
BAD_OFFSETS: list[Argument] = [2**32, "#4294967296", "#-1", "#+1", "#01", "#"]
FAR_FUTURE = 4_000_000_000
# Two relative expiries are at least so far apart, and so have the same order at both servers.
EXPIRY_STEP_SECONDS = 1000


class Kept(str):
    """An argument that is never damaged: GridCache has no empty key, and no command may block for long."""


@cache
def parse(form: str) -> Choices:
    return _parse(iter(re.findall(r"\w+|\S", form)))


def _parse(tokens: Iterator[str]) -> Choices:
    choices: Choices = [[]]
    for token in tokens:
        if token in ")]}":
            break
        if token == "|":
            choices.append([])
        else:
            choices[-1].append((token, _parse(tokens)) if token in "([{" else token)
    return choices


class CommandDice:
    def __init__(self, seed: int, types: Sequence[str], form_set: str) -> None:
        self.random = dice = random.Random(seed)
        self._types = types
        # A sequence dwells on one type, so that its collections get a history.
        forms = [
            form for name in [*types, "key", *[dice.choice(types)] * 3] for form in FORM_SETS[form_set][name]
        ]
        self._forms = [parse(form) for form in forms]
        self._key_count = KEYS_PER_TYPE
        # The least and the most times that `{a}` comes.
        self._repeats = (1, 3)
        self._latest_key = ""
        self._durations: set[int] = set()
        self._words: dict[str, Callable[[], Argument]] = {
            "key": lambda: self._key(dice.choice(types)),
            "sibling": lambda: self._key(self._latest_key[:-1]),
            "scored": lambda: self._key("set" if "set" in types and dice.random() < 0.2 else "zset"),
            "level": lambda: Kept("level"),
            "zero": lambda: Kept("0"),
            "cursor": lambda: Kept("0"),
            "timeout": lambda: Kept("0.01"),
            "type": lambda: Kept(dice.choice(list(DUMPS))),
            "member": lambda: dice.choice(MEMBERS),
            "value": lambda: dice.choice(VALUES),
            # That of the empty value, or none. Redis sends two replies to a SET with a bad one and GET.
            "digest": lambda: Kept(dice.choice(["2d06800538d394c2", "2D06800538D394C2", "0" * 16])),
            # Valkey takes any word for it in some commands, and Redis does not.
            "fields": lambda: Kept("FIELDS"),
            "index": lambda: dice.choice([0, 0, 1, 2, 3, 5, 100, -1, -1, -2, -3, -100]),
            "count": lambda: dice.choice([0, 1, 1, 2, 3, 20]),
            "bit": lambda: dice.choice([0, 1, 7, 8, 13, 100, 3000]),
            "position": lambda: dice.choice(POSITIONS),
            "field": lambda: dice.choice(FIELDS if dice.random() >= BAD_ARGUMENT_SHARE else BAD_FIELDS),
            "offset": lambda: dice.choice(OFFSETS if dice.random() >= BAD_ARGUMENT_SHARE else BAD_OFFSETS),
            "amount": lambda: dice.choice([0, 1, 1, -1, 5, -20, 300, 2**62, -(2**62), *EXTREMES]),
            "positive": lambda: dice.choice([1, 3, 100]),
            "integer": lambda: dice.choice([0, 1, 1, -1, 5, -20, 2**63 - 1, -(2**63)]),
            "decimal": lambda: dice.choice(["1", "0.5", "-2.25", "1e2", "inf"]),
            "score": lambda: dice.choice(SCORES),
            "weight": lambda: dice.choice(["0", "1", "2", "0.5", "-1"]),
            "bound": lambda: dice.choice(["", "", "("]) + dice.choice([*SCORES, "-inf", "+inf"]),
            "edge": lambda: dice.choice(["-", "-", "+", "+", "[a", "(a", "[b", "(c", "[1", "[", "a"]),
            "pattern": lambda: dice.choice(["*", "a*", "?", "*1", "[a-h]*", "s*[^0]"]),
            "seconds": self._seconds,
            "milliseconds": lambda: 1000 * self._seconds(),
            "time": self._time,
            "millitime": lambda: 1000 * self._time(),
        }

    @property
    def keys(self) -> list[str]:
        return [f"{name}{number}" for name in self._types for number in range(KEYS_PER_TYPE)] + ["level"]

    def command(self) -> list[Argument]:
        command = self._expand(self.random.choice(self._forms))
        if self.random.random() < BAD_ARGUMENT_SHARE:
            self._damage(command)
        return command

    def _expand(self, choices: Choices) -> list[Argument]:
        arguments: list[Argument] = []
        for part in self.random.choice(choices):
            if isinstance(part, str):
                arguments += self._draw(part)
                continue
            least, most = {"(": (1, 1), "[": (0, 1), "{": self._repeats}[part[0]]
            for _ in range(self.random.randint(least, most)):
                arguments += self._expand(part[1])
        return arguments

    def _draw(self, word: str) -> list[Argument]:
        if word in DUMPS:
            return [self._key(word)]
        if word == "many":
            return [f"n{number}" for number in range(MANY)]
        if word == "many_pairs":
            return [part for number in range(MANY) for part in (str(number), f"n{number}")]
        return [self._words[word]() if word.islower() else word]

    def _key(self, name: str) -> Kept:
        if self.random.random() < WRONG_TYPE_SHARE:
            name = self.random.choice(self._types)
        self._latest_key = Kept(f"{name}{self.random.randrange(self._key_count)}")
        return self._latest_key

    def _seconds(self) -> int:
        if self.random.random() < 0.1:
            return self.random.choice([0, -5])
        steps = self.random.randint(1, 1000)
        while steps in self._durations:
            steps += 1
        self._durations.add(steps)
        return steps * EXPIRY_STEP_SECONDS

    def _time(self) -> int:
        return (
            1 if self.random.random() < 0.1 else FAR_FUTURE + self.random.randrange(4) * EXPIRY_STEP_SECONDS
        )

    def _damage(self, command: list[Argument]) -> None:
        places = [index for index in range(1, len(command)) if not isinstance(command[index], Kept)]
        match self.random.randrange(4):
            case 0 if len(command) > 1:
                command.pop()
            case 1 | 2 if places:
                place = self.random.choice(places)
                too_large = [2**63] if isinstance(command[place], int) else []
                command[place] = self.random.choice(["", "x", "-1", "nan", *map(str, too_large)])
            case _:
                command.append("x")
