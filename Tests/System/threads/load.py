"""Draws one round: a few new keys, and connections that each have a role."""

import itertools
import random
from collections.abc import Sequence
from dataclasses import dataclass

from Tests.System.model.changes import keyed
from Tests.System.model.key_model import Entry
from Tests.System.threads import repertoire
from Tests.System.threads.repertoire import BLIND, EDITS, READS, TAG, TIMERS
from Tests.System.threads.request import Form, Request, Step

# Connections, and the requests for each key in one pipeline. The search for an order grows with the second
# to the power of the first.
SHAPES = [(2, 48), (2, 48), (3, 12), (4, 5), (6, 2), (10, 1)]
REQUESTS_PER_ROUND = 3000
# A lost write shows only until the next blind one, so most connections make none.
ROLES = {"renewer": 3, "editor": 3, "transactor": 2, "mixer": 2, "memcached": 1, "writer": 1}


@dataclass(frozen=True)
class Part:
    """What one connection does in a round."""

    is_memcached: bool
    pipelines: Sequence[Sequence[Request]]


class Round:
    def __init__(self, number: int, dice: random.Random, *, reads: bool) -> None:
        self._dice, self._reads, self._serials = dice, reads, itertools.count(1)
        # With a hash tag, the keys have one primary and one lock.
        stem = dice.choice([f"{number}", f"{{{number}}}"])
        kinds = dice.choices(list(READS), [6, 1, 1, 1, 1], k=dice.choice([1, 1, 2, 4]))
        self._kinds = {f"{stem}:{kind}{n}": kind for n, kind in enumerate(kinds)}
        self._keys = list(self._kinds)
        self._strings = [key for key, kind in self._kinds.items() if kind == "string"]
        self._expires = dice.random() < 0.25
        count, depth = dice.choice(SHAPES)
        length = depth * len(kinds)
        self.turn_count = max(4, REQUESTS_PER_ROUND // count // length)
        roles = ["writer", *dice.choices(list(ROLES), list(ROLES.values()), k=count - 1)]
        self.parts = [self._part(role, length) for role in roles]
        if dice.random() < 0.25:
            self.parts.append(Part(False, [self._sweep() for _ in range(self.turn_count)]))

    def _part(self, role: str, length: int) -> Part:
        if role == "memcached" and not self._strings:
            role = "editor"
        pipelines = []
        for _ in range(self.turn_count):
            requests: list[Request] = []
            while len(requests) < length:
                requests += self._requests(role)
            pipelines.append(requests)
        return Part(role == "memcached", pipelines)

    def _requests(self, role: str) -> list[Request]:
        dice = self._dice
        key = dice.choice(self._keys)
        match dice.choice(["writer", "editor", "transactor"]) if role == "mixer" else role:
            case "writer":
                return [self._write(key), Request(Form.PLAIN, [self._look(key)])]
            case "renewer":
                step = self._step("EXPIRE", key)
            case "editor":
                step = self._look(key) if dice.random() < 0.2 else self._edit(key)
            case "memcached":
                step = self._step(dice.choice(BLIND[role] + EDITS[role]), dice.choice(self._strings))
            case _:
                return [self._transaction(key)]
        return [Request(Form.PLAIN, [step])]

    def _step(self, name: str, key: str) -> Step:
        return Step(name, key, repertoire.change(name, key, next(self._serials), self._dice))

    def _edit(self, key: str, *, is_last: bool = True) -> Step:
        """A brief entry could expire before the next step of its transaction, so only the last makes one."""
        names = EDITS["any"] + EDITS[self._kinds[key]] + TIMERS[1:] * (self._expires and is_last)
        return self._step(self._dice.choice(names), key)

    def _look(self, key: str) -> Step:
        """A read; where reads may lag, a change that shows the state."""
        if self._reads:
            return self._step(READS[self._kinds[key]], key)
        return self._step("GETEX", key) if key in self._strings else self._edit(key)

    def _write(self, key: str) -> Request:
        if key not in self._strings:
            # A string in the place of a collection refuses its commands until it is deleted.
            (name,) = self._dice.choices(["SET", "DEL", ""], [1, 5, 10])
            return Request(Form.PLAIN, [self._step(name, key) if name else self._edit(key)])
        if self._dice.random() < 0.15:
            value = b"%d000" % next(self._serials)
            command = ["MSET", *(word for each in self._strings for word in (each, value.decode()))]
            change = repertoire.storing(command, Entry(value))
            return Request(Form.PLAIN, [Step("MSET", each, change) for each in self._strings])
        names = BLIND["any"] + BLIND["string"] + TIMERS[:1] * self._expires * 3
        return Request(Form.PLAIN, [self._step(self._dice.choice(names), key)])

    def _transaction(self, key: str) -> Request:
        form = self._dice.choice([Form.TRANSACTION, Form.SCRIPT, *[Form.WATCHING] * self._reads])
        steps = [self._step(READS[self._kinds[key]], key)]
        for is_last in self._dice.choice([[True], [False, True]]):
            steps.append(self._edit(self._dice.choice(self._keys), is_last=is_last))
        return Request(form, steps)

    def _sweep(self) -> list[Request]:
        """Most turns have none, so that keys live long enough to race."""
        if self._dice.random() > 0.3:
            return []
        if self._dice.random() < 0.5:
            change = keyed(
                ("TAG.INVALIDATE", TAG), ("OK", None), lambda old: ("OK", None if old.is_tagged else old)
            )
        else:
            change = keyed(
                (self._dice.choice(["FLUSHDB", "FLUSHALL"]),), ("OK", None), lambda _: ("OK", None)
            )
        return [Request(Form.SWEEP, [Step("sweep", key, change) for key in self._keys])]
