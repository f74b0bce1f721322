"""Draws the plan of a seed.

As in swarm testing, a plan uses a random subset of the topics, the features and the values of each dimension,
so that those it has meet often. The dimensions are independent, except where no outcome would be defined.
"""

import math
import random
from collections.abc import Collection, Sequence
from dataclasses import replace
from typing import TypeVar

from Tests.System.clients.replies import plan_forms as forms
from Tests.System.clients.replies.form_dice import FormDice
from Tests.System.clients.replies.placeholders import MAXIMUM_VALUE_BYTES, Filler
from Tests.System.clients.replies.plan import (
    NODE_COUNT,
    Client,
    Ending,
    Fault,
    Plan,
    Protocol,
    Request,
    Step,
    Wrapper,
)

Choice = TypeVar("Choice")

STEP_COUNT = 24

# The values of each dimension, in groups. A plan draws from the first group and from some of the others.
LENGTHS = [[1, 2], [4, 8]]
WRAPPERS = [[Wrapper.NONE] * 3, [Wrapper.TRANSACTION], [Wrapper.SCRIPT]]
COPIES = [[1], [10], [300]]
SIZES = [[0], [50_000], [1_000_000], [8_000_000] * 2]
ROUNDS = [[1] * 4, [5], [250] * 2]
EXPIRES = [[False], [True]]
ENDINGS = [
    [Ending.READ] * 5 + [Ending.READ_LATE],
    [Ending.STOP_READING] * 5,
    [ending for ending in Ending if ending.leaves],
]
FAULTS: list[list[Fault | None]] = [
    [None] * 16,
    [Fault.SLOW, Fault.SLOW, Fault.PAUSE, Fault.PAUSE, Fault.STALL],
    [Fault.CLOCK_AHEAD, Fault.CLOCK_FAR_AHEAD],
]
GROUP_SHARE = 0.65


class PlanDice:
    def __init__(self, seed: int, reads: Collection[str]) -> None:
        """`reads` names the commands that change nothing."""
        self._seed, self._reads = seed, reads
        self._random = dice = random.Random(f"plan {seed}")
        topics = [forms.TOPICS[name] for name in dice.sample(list(forms.TOPICS), dice.choice([1, 2, 2]))]
        types = sorted({name for name, _ in topics})
        self._dice = FormDice(seed, types)
        self._data = [*[form for _, some in topics for form in some] * 2, *forms.KEY_FORMS]
        blocking = [forms.BLOCKING[name] for name in types if name in forms.BLOCKING]
        features = [forms.SUBSCRIBING, forms.TRACKING, forms.WATCHING, blocking]
        self._features = [feature for feature in features if feature and dice.random() < GROUP_SHARE]
        protocols = [Protocol.RESP2, Protocol.RESP3, Protocol.RESP3, dice.choice(list(Protocol)[:2])]
        protocols += [each for each in (Protocol.MEMCACHED, Protocol.HTTP) if dice.random() < 0.5]
        self._clients = [
            Client(f"c{number}", dice.randrange(NODE_COUNT), protocol)
            for number, protocol in enumerate(protocols)
        ]
        self._watchers: set[Client] = set()

    def plan(self) -> Plan:
        """Every client has a first step; after that some are busy, and others mostly listen."""
        weights = [self._random.choice([1, 8]) for _ in self._clients]
        later = self._random.choices(self._clients, weights, k=STEP_COUNT - len(self._clients))
        return [self._step(number, client) for number, client in enumerate([*self._clients, *later])]

    def _step(self, number: int, client: Client) -> Step:
        fault = self._pick(FAULTS)
        step = Step(
            number,
            client,
            requests=(),
            copies=self._pick(COPIES),
            size=self._pick(SIZES),
            rounds=self._pick(ROUNDS),
            expires=self._pick(EXPIRES),
            ending=self._pick(ENDINGS),
            fault=fault and (fault, self._random.choice([client.node, *range(NODE_COUNT)])),
        )
        step = replace(step, requests=tuple(self._requests(step)))
        if step.is_beyond_offset:
            return Step(number, client, step.requests, fault=step.fault)
        words = [word for each in step.requests for command in each.commands for word in command]
        if "PUBLISH" in words or "SPUBLISH" in words:
            # A node may disconnect a subscriber that reads, if it gets much more at once.
            step = replace(step, size=min(step.size, MAXIMUM_VALUE_BYTES))
        if value_count := sum(isinstance(word, Filler) for word in words):
            # Enough copies to carry the size.
            step = replace(
                step, copies=max(step.copies, math.ceil(step.size / value_count / MAXIMUM_VALUE_BYTES))
            )
        self._watchers.discard(client)
        if client.protocol.is_resp and self._features and not step.ending.leaves:
            feature = self._random.choice(self._features)
            if feature is not forms.TRACKING or client.protocol is Protocol.RESP3:
                step = replace(step, sequel=self._dice.of(feature))
            if feature is forms.WATCHING:
                self._watchers.add(client)
        return step

    def _requests(self, step: Step) -> list[Request]:
        only_reads = step.is_beyond_offset
        reads = self._reads if step.client.protocol.is_resp else {"GET", "MG"}

        def request(choices: Sequence[str], wrapper: Wrapper = Wrapper.NONE) -> Request:
            def is_allowed(name: str) -> bool:
                if name in ("BLPOP", "BRPOP") and (step.ending.leaves or wrapper is Wrapper.SCRIPT):
                    return False
                return not only_reads or name in reads

            count = 1 if wrapper is Wrapper.NONE else self._random.randint(1, 3)
            return Request(tuple(self._dice.of(choices, is_allowed) for _ in range(count)), wrapper)

        length = self._pick(LENGTHS)
        if not step.client.protocol.is_resp:
            choices = forms.HTTP_FORMS if step.client.protocol is Protocol.HTTP else forms.MEMCACHED_FORMS
            return [request(choices) for _ in range(length)]
        wrappers = [self._pick(WRAPPERS) for _ in range(length)]
        if step.client in self._watchers:
            wrappers[0] = Wrapper.TRANSACTION
        publishes = forms.SUBSCRIBING in self._features and not only_reads
        share = self._random.choice([0, 0.3, 1]) if publishes else 0
        return [
            request(forms.PUBLISHING if self._random.random() < share else self._data, wrapper)
            for wrapper in wrappers
        ]

    def _pick(self, groups: Sequence[Sequence[Choice]]) -> Choice:
        # The same groups for every step of the plan.
        dice = random.Random(f"{self._seed} {groups}")
        chosen = [groups[0], *(group for group in groups[1:] if dice.random() < GROUP_SHARE)]
        return self._random.choice([choice for group in chosen for choice in group])
