"""Draws the race of a seed.

As in swarm testing, a race uses few forms and a random subset of the features. Its commands therefore meet
often, and a fault of one feature does not hide that of another.
"""

import random
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass
from itertools import accumulate
from typing import TypeVar

from Tests.System.clients.replies import dialects, plan_forms
from Tests.System.clients.replies import race_forms as forms
from Tests.System.clients.replies.command_dice import KEYS_PER_TYPE, Kept, parse
from Tests.System.clients.replies.command_forms import FORMS
from Tests.System.clients.replies.form_dice import FormDice
from Tests.System.clients.replies.placeholders import Expiry
from Tests.System.clients.replies.plan import NODE_COUNT, Client, Fault, Protocol, Request, Wrapper
from Tests.System.clients.replies.race import Guard, Lock, Race, Section
from Tests.System.rig.resp import Argument, Command

Choice = TypeVar("Choice")

_SCRIPTS = [Wrapper.SCRIPT, Wrapper.UNDECLARED_SCRIPT]


@dataclass(frozen=True)
class Style:
    """What the clients of a race do. It draws from some of the wrappers and guards."""

    wrappers: Sequence[Wrapper]
    guards: Sequence[Guard]
    # The share of its races whose commands name several keys.
    wide_share: float = 0.25
    client_counts: Sequence[int] = (2, 3, 4, 5)
    sections_per_client: Sequence[int] = (1, 1, 2)
    pipeline_lengths: Sequence[int] = (1, 1, 2, 3)
    slow_node_share: float = 0.1


# Without tickets, the order of so many would be too hard to find.
BURST = Style([Wrapper.TRANSACTION, *_SCRIPTS], [Guard.NONE, Guard.WATCH], 0.25, (60,), (1,))
# With their shares in percent.
STYLES = {
    "transactions": (25, Style([Wrapper.TRANSACTION], [Guard.NONE, Guard.WATCH])),
    "scripts": (10, Style(_SCRIPTS, [Guard.NONE])),
    "several keys": (
        25,
        Style(
            [Wrapper.NONE],
            [Guard.NONE],
            wide_share=1,
            sections_per_client=(1,),
            pipeline_lengths=(1, 1, 1, 2),
        ),
    ),
    "locks": (
        18,
        Style(
            [Wrapper.NONE],
            [Guard.LOCK],
            client_counts=(3, 4),
            sections_per_client=(2,),
            pipeline_lengths=(1, 3, 6),
            slow_node_share=0.5,
        ),
    ),
    "anything": (20, Style([*Wrapper, Wrapper.NONE], [*Guard])),
    "burst": (2, BURST),
}
# The share of the races that have each feature; for guests, each topic.
SHARES = {"short TTLs": 0.3, "guests": 0.15, "tickets": 0.3, "hash tag": 0.25}
# The share of the races with short TTLs that have a slow node.
SLOW_SHORT_SHARE = 0.5
# A transaction or script gets so many chances of a guest, in a race that has some.
GUEST_CHANCES = [0.3] * 3
# Most commands are drawn from the changes alone.
CHANGE_SHARE = 0.6


class RaceDice(FormDice):
    def __init__(self, seed: int, reads: Collection[str]) -> None:
        """`reads` names the commands that change nothing."""
        dice = random.Random(f"race {seed}")
        names = dice.choices([*plan_forms.TOPICS, *["strings"] * 6], k=dice.choice([1, 1, 1, 2]))
        topics = [plan_forms.TOPICS[name] for name in names]
        super().__init__(seed, sorted({name for name, _ in topics}))
        self._reads = reads
        weights, styles = zip(*STYLES.values(), strict=True)
        self._style: Style = dice.choices(styles, weights)[0]
        self._wrappers, self._guards = self._some(self._style.wrappers), self._some(self._style.guards)
        self._is_wide, self._is_short = dice.random() < self._style.wide_share, self._has("short TTLs")
        self._has_tickets = self._has("tickets") or self._style is BURST
        self._key_count = dice.choice([1, 1, 2, KEYS_PER_TYPE])
        if self._is_wide:
            self._key_count, self._repeats = dice.choice([2, 4, 6]), (2, 6)
        # Values tell their writers apart, and INCR takes them. Some repeat, for IFEQ.
        self._words["value"] = lambda: dice.choice([0, *dice.sample(range(100, 100_000), 3)])
        self._words["lock"] = lambda: Kept("lock")
        self._words |= {name: text.__str__ for name, text in forms.TEXTS.items()}
        self._guests = [form for topic in forms.GUESTS if self._has("guests") for form in topic]
        self._queued_guests = [form for topic in forms.QUEUED_GUESTS if self._has("guests") for form in topic]
        self._filling = [FORMS[name][0] for name in self._types]
        self._looking = [forms.LOOKING[name] for name in self._types]
        self._data = self._choose_forms([form for _, some in topics for form in some])

    def race(self) -> Race:
        dice = self.random
        protocol = dice.choice([Protocol.RESP2, Protocol.RESP3])
        first_node = dice.randrange(NODE_COUNT)
        # Most clients are at another node than the one before.
        nodes = accumulate(dice.choices([0, 1, 1, 1], k=dice.choice(self._style.client_counts)))
        clients = [
            Client(f"c{index}", (first_node + node) % NODE_COUNT, protocol)
            for index, node in enumerate(nodes)
        ]
        filling = tuple(Request((self.of(self._filling),)) for _ in range(dice.choice([0, 3, 6])))
        turns = [client for client in clients for _ in range(dice.choice(self._style.sections_per_client))]
        # Only a slow node makes a short TTL pass in the middle of a request on any machine.
        is_slow = dice.random() < max(self._style.slow_node_share, SLOW_SHORT_SHARE * self._is_short)
        return Race(
            protocol,
            (Section(0, clients[0], (), filling), *map(self._section, range(1, len(turns) + 1), turns)),
            Lock(self.of(forms.ATTEMPTS), self.of(forms.RELEASES), reads_at_once=dice.random() < 0.3),
            is_tagged=self._has("hash tag"),
            fault=(Fault.SLOW, dice.randrange(NODE_COUNT)) if is_slow else None,
        )

    def _choose_forms(self, of_topics: Sequence[str]) -> list[str]:
        dice = self.random
        choices = [*of_topics, *plan_forms.KEY_FORMS]
        if self._is_wide:
            choices = [*filter(self._names_several_keys, choices), *forms.BATCHES * ("string" in self._types)]
        chosen = dice.choices(choices, k=dice.choice([1, 2, 4, 30]))
        chosen += [form for form in self._guests if form.startswith("MOVE")]
        if self._is_short:
            expiring = forms.EXPIRING + forms.EXPIRING_STRINGS * ("string" in self._types)
            chosen += dice.choices(expiring, k=len(chosen) + 3)
        # With these, there is always a change and a read to draw.
        return chosen * 8 + self._filling + self._looking

    def _section(self, number: int, client: Client) -> Section:
        dice = self.random
        guard = dice.choice(self._guards)
        wrappers = dice.choices(self._wrappers, k=dice.choice(self._style.pipeline_lengths))
        if guard is Guard.WATCH:
            wrappers[0] = Wrapper.TRANSACTION
        reads = [
            Request((self._command(dice.choice([self._data, self._looking]), self._reads.__contains__),))
            for _ in range(dice.choice([0, 0, 0, 1] if guard is Guard.NONE else [1, 2]))
        ]
        return Section(number, client, tuple(reads), tuple(map(self._request, wrappers)), guard)

    def _request(self, wrapper: Wrapper) -> Request:
        dice, is_queued = self.random, wrapper is Wrapper.TRANSACTION

        def command() -> Command:
            excluded = {*(() if is_queued else ("BLPOP", "BRPOP"))}
            excluded |= {*(self._reads if dice.random() < CHANGE_SHARE else ())}
            return self._command(self._data, lambda name: name not in excluded)

        if wrapper is Wrapper.NONE:
            return Request((command(),))
        commands = [command() for _ in range(dice.randint(1, 4))]
        guests = self._guests + self._queued_guests * is_queued
        for chance in GUEST_CHANCES:
            if guests and dice.random() < chance:
                commands.insert(dice.randint(0, len(commands)), self._expand(parse(dice.choice(guests))))
        if self._has_tickets:
            # A flush would restart their numbers.
            commands = [["INCR", Kept(forms.TICKET)], *(each for each in commands if each != ["FLUSHDB"])]
        elif ["FLUSHDB"] in commands:
            # By itself, a flush is ordered only against the changes that do not overlap it.
            commands.append(self.of(self._filling))
        return Request(tuple(commands), wrapper)

    def _command(self, choices: Sequence[str], is_allowed: Callable[[str], bool]) -> Command:
        drawn = [self.of(choices, is_allowed) for _ in range(3 if self._is_wide else 1)]
        command = max(drawn, key=lambda each: len(dialects.keys_of([each])))
        if Guard.WATCH in self._guards:
            # In Valkey, a BITFIELD that fails by overflow can extend a key, and WATCH does not notice that.
            command = ["SAT" if word == "FAIL" else word for word in command]
        # Valkey counts an expired field until its background job has removed it.
        return command if str(command[0]).startswith("H") else [*map(self._shortened, command)]

    def _shortened(self, word: Argument) -> Argument:
        if self._is_short and isinstance(word, Expiry) and word.is_relative and word.units_per_second > 1:
            return Expiry.of(self.random.choice(forms.SHORT_MILLISECONDS), word.units_per_second, True)
        return word

    def _names_several_keys(self, form: str) -> bool:
        choices = parse(form)
        return any(len(dialects.keys_of([self._expand(choices)])) > 1 for _ in range(10))

    def _has(self, feature: str) -> bool:
        return self.random.random() < SHARES[feature]

    def _some(self, choices: Sequence[Choice]) -> list[Choice]:
        return self.random.choices(choices, k=self.random.choice([1, 1, 2, 4]))
