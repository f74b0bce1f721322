"""Draws the commands of a plan from their forms."""

import string
from collections.abc import Callable, Sequence

from Tests.System.clients.replies import plan_forms as forms
from Tests.System.clients.replies.command_dice import KEYS_PER_TYPE, MEMBERS, VALUES, CommandDice, Kept, parse
from Tests.System.clients.replies.comparison import NOT_QUEUED
from Tests.System.clients.replies.placeholders import Expiry, Filler, Member
from Tests.System.rig.resp import Argument, Command

MAXIMUM_DRAWS = 1_000
# In the order of a pattern's range, and more than a plan has steps.
CHANNELS = string.digits + string.ascii_lowercase
# Their replies are random, take several requests, count memcached's items, or depend on how a sum is rounded.
LEFT_OUT = {*NOT_QUEUED, "KEYS", "DBSIZE", "INCRBYFLOAT", "HINCRBYFLOAT"}


def _as_bytes(word: Argument) -> bytes:
    return word if isinstance(word, bytes) else str(word).encode()


class FormDice(CommandDice):
    """Draws well-formed commands whose values, members and expiries are placeholders."""

    def __init__(self, seed: int, types: Sequence[str]) -> None:
        super().__init__(seed, types, "redis-7")
        dice = self.random
        # With few keys and members, commands meet more often.
        self._key_count = dice.choice([1, KEYS_PER_TYPE])
        members = dice.sample(MEMBERS, dice.choice([1, 3, len(MEMBERS)]))
        # A message can reach a client that subscribes after it was published. So clients subscribe only to a
        # channel that has had none.
        self._unused_channel, self._is_offered = 0, False

        def expiry(draw: Callable[[], int], units: int, is_relative: bool) -> Callable[[], Argument]:
            return lambda: Expiry.of(draw() * units, units, is_relative)

        self._words |= {
            "value": lambda: Filler(_as_bytes(dice.choice(VALUES))),
            "member": lambda: Member(_as_bytes(dice.choice(members))),
            "seconds": expiry(self._seconds, 1, True),
            "milliseconds": expiry(self._seconds, 1000, True),
            "time": expiry(self._time, 1, False),
            "millitime": expiry(self._time, 1000, False),
            "channel": self._channel,
            "all_from_channel": lambda: f"[{self._channel()}-z]",
            "unused": self._offer_channel,
            "all_unused": lambda: f"[{self._offer_channel()}-z]",
            "item": lambda: Kept(dice.choice(forms.ITEMS)),
            "counter": lambda: Kept(forms.COUNTER),
            "flags": lambda: dice.choice([0, 0, 1, 2**32 - 1]),
            "lifetime": lambda: dice.choice([0, 100_000]),
        }

    def of(self, choices: Sequence[str], is_allowed: Callable[[str], bool] = bool) -> Command:
        for _ in range(MAXIMUM_DRAWS):
            command = self._expand(parse(self.random.choice(choices)))
            is_relative = any(isinstance(word, Expiry) and word.is_relative for word in command)
            # Of two equal durations, the later one ends later only if the clock has ticked between them.
            is_racy = is_relative and bool({"GT", "LT"} & {*command})
            # For an absent key, Valkey refuses the duration and Redis does not look at it.
            is_disputed = command[0] == "GETEX" and isinstance(command[-1], int) and command[-1] <= 0
            if command[0] not in LEFT_OUT and is_allowed(str(command[0])) and not (is_racy or is_disputed):
                return command
        raise AssertionError(f"no form of {choices} is allowed")

    def _channel(self) -> str:
        """One of the latest that have been offered to subscribers."""
        if self._is_offered or not self._unused_channel:
            self._unused_channel, self._is_offered = self._unused_channel + 1, False
        return CHANNELS[max(0, self._unused_channel - self.random.choice([1, 1, 2, 3]))]

    def _offer_channel(self) -> str:
        self._is_offered = True
        return CHANNELS[self._unused_channel]
