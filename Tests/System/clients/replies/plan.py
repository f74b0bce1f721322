"""A plan: what several clients do one after another, and what happens to the nodes meanwhile.

Each field of a step is a dimension of its own, with a plain default. A *part* names one request of a step or
one dimension that is not plain, such as `7.0` or `7.fault`. A plan can be reduced to any subset of its parts.
"""

import enum
from collections.abc import Collection, Sequence
from dataclasses import dataclass, fields, replace
from typing import TypeAlias

from Tests.System.rig.resp import Command

NODE_COUNT = 3


class Protocol(enum.Enum):
    RESP2 = "RESP2"
    RESP3 = "RESP3"
    MEMCACHED = "memcached"
    HTTP = "HTTP"

    @property
    def is_resp(self) -> bool:
        return self in (Protocol.RESP2, Protocol.RESP3)


class Wrapper(enum.Enum):
    NONE = ""
    TRANSACTION = "transaction"
    SCRIPT = "script"
    UNDECLARED_SCRIPT = "undeclared script"


class Ending(enum.Enum):
    """What a client does after it has sent its pipeline."""

    READ = "reads"
    READ_LATE = "reads late"
    STOP_READING = "reads, then stops reading until its next step"
    CLOSE = "closes"
    QUIT = "quits"
    RESET = "resets"
    HALF_CLOSE = "half-closes"
    ABANDON = "closes within a further request"

    @property
    def leaves(self) -> bool:
        return self not in (Ending.READ, Ending.READ_LATE, Ending.STOP_READING)

    @property
    def listens(self) -> bool:
        return not self.leaves or self is Ending.HALF_CLOSE


class Fault(enum.Enum):
    SLOW = "is slow"
    PAUSE = "is paused briefly"
    STALL = "is paused for long"
    CLOCK_AHEAD = "is ahead within the permitted offset"
    CLOCK_FAR_AHEAD = "is ahead by weeks"


@dataclass(frozen=True)
class Client:
    name: str
    node: int
    protocol: Protocol


@dataclass(frozen=True)
class Request:
    commands: tuple[Command, ...]
    wrapper: Wrapper = Wrapper.NONE

    def __str__(self) -> str:
        text = "; ".join(map(spell, self.commands))
        return f"{self.wrapper.value}({text})" if self.wrapper.value else text


@dataclass(frozen=True)
class Step:
    number: int
    client: Client
    # One pipeline.
    requests: tuple[Request, ...]
    # Sent after the pipeline; it subscribes, tracks, watches or blocks.
    sequel: Command | None = None
    # How often the pipeline has the commands that name a member or a value; each copy has other members.
    copies: int = 1
    # The bytes of all values of the pipeline together; 0 leaves them as they were drawn.
    size: int = 0
    # How often the pipeline is sent and answered. The dimensions below apply to the last round.
    rounds: int = 1
    # Whether its expiries are seconds away, so that they pass before the next step.
    expires: bool = False
    ending: Ending = Ending.READ
    # With the number of the node.
    fault: tuple[Fault, int] | None = None

    @property
    def is_beyond_offset(self) -> bool:
        """Whether a clock is so wrong that the contract promises nothing for writes and replies."""
        return self.fault is not None and self.fault[0] is Fault.CLOCK_FAR_AHEAD

    @property
    def parts(self) -> list[str]:
        names = [name for name, plain in _PLAIN.items() if getattr(self, name) != plain]
        return [f"{self.number}.{name}" for name in [*range(len(self.requests)), *names]]

    def reduced(self, parts: Collection[str]) -> "Step":
        requests = [each for index, each in enumerate(self.requests) if f"{self.number}.{index}" in parts]
        plain = {name: value for name, value in _PLAIN.items() if f"{self.number}.{name}" not in parts}
        return replace(self, requests=tuple(requests), **plain)  # type: ignore[arg-type]

    def __str__(self) -> str:
        traits = [
            f"{self.copies} copies" if self.copies > 1 else "",
            f"{self.size:,} bytes of values" if self.size else "",
            f"{self.rounds} rounds" if self.rounds > 1 else "",
            "expiries pass" if self.expires else "",
            f"n{self.fault[1]} {self.fault[0].value}" if self.fault else "",
            self.ending.value,
        ]
        client = self.client
        title = f"{self.number}: {client.name}, {client.protocol.value} at n{client.node}"
        lines = [*map(str, self.requests), *([f"then {spell(self.sequel)}"] if self.sequel else [])]
        return "\n        ".join([f"{title}: {', '.join(filter(None, traits))}", *lines])


Plan: TypeAlias = Sequence[Step]

_PLAIN = {field.name: field.default for field in fields(Step)[3:]}


def reduced(plan: Plan, parts: Collection[str]) -> Plan:
    return [step.reduced(parts) for step in plan if any(part in parts for part in step.parts)]


def spell(command: Command) -> str:
    words = [str(word) if isinstance(word, int | str) and word != "" else repr(word) for word in command]
    return " ".join(word[:24] for word in words[:14]) + (" …" if len(words) > 14 else "")
