"""What a client sends at once, and what its replies say about each key."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from enum import Enum, auto

from Tests.System.model.changes import (
    KEEP,
    NOT_A_NUMBER,
    Change,
    MemcachedRequest,
    Result,
    Untouched,
    normalized,
)
from Tests.System.model.key_model import State
from Tests.System.rig.memcached import encode_request
from Tests.System.rig.resp import Argument, CheckError, Command, ErrorReply, Reply, encode
from Tests.System.threads.linearizability import Impossible, Operation
from Tests.System.threads.repertoire import READS, TIMERS, WRONG_TYPE

# Runs the commands in ARGV, each of which follows the number of its words.
SCRIPT = """
local replies, at = {}, 1
while at <= #ARGV do
    replies[#replies + 1] = redis.pcall(unpack(ARGV, at + 1, at + ARGV[at]))
    at = at + ARGV[at] + 1
end
return replies
"""


class Form(Enum):
    # One command, which all steps share.
    PLAIN = auto()
    TRANSACTION = auto()
    SCRIPT = auto()
    # The first step reads the watched key, and the others are the transaction.
    WATCHING = auto()
    # A flush or an invalidation, which all steps share.
    SWEEP = auto()


@dataclass(frozen=True, slots=True)
class Step:
    name: str
    key: str
    change: Change

    @property
    def command(self) -> Command:
        assert not isinstance(self.change.request, MemcachedRequest)
        return self.change.request[0]


@dataclass(frozen=True, slots=True)
class Request:
    form: Form
    steps: Sequence[Step]

    def encoded(self) -> list[bytes]:
        """Each of these gets one reply."""
        if isinstance(first := self.steps[0].change.request, MemcachedRequest):
            return [encode_request(first.line, first.data)]
        commands = [step.command for step in self.steps]
        match self.form:
            case Form.PLAIN | Form.SWEEP:
                commands = commands[:1]
            case Form.TRANSACTION:
                commands = [("MULTI",), *commands, ("EXEC",)]
            case Form.WATCHING:
                commands = [("WATCH", self.steps[0].key), commands[0], ("MULTI",), *commands[1:], ("EXEC",)]
            case Form.SCRIPT:
                keys = sorted({step.key for step in self.steps})
                words: list[Argument] = [word for command in commands for word in (len(command), *command)]
                commands = [("EVAL", SCRIPT, len(keys), *keys, *words)]
        return list(map(encode, commands))

    def operations(
        self, replies: Sequence[Reply], start: float, end: float, *, reads_may_miss: bool
    ) -> Iterator[tuple[str, Operation]]:
        """One atomic operation for each key."""
        answered = list(zip(self.steps, map(normalized, self._answers(replies)), strict=False))
        for step, reply in answered:
            if isinstance(reply, ErrorReply) and reply not in (WRONG_TYPE, NOT_A_NUMBER):
                raise CheckError(f"{step.change} failed: {reply.message}")
        for key in dict.fromkeys(step.key for step, _ in answered):
            # Only a read by itself is answered by a single owner; that of WATCH comes first.
            may_miss = (
                reads_may_miss and self.form in (Form.PLAIN, Form.WATCHING) and key == self.steps[0].key
            )
            own = Answered(self.form, [pair for pair in answered if pair[0].key == key], may_miss)
            is_timer = any(step.name in TIMERS for step, _ in own.pairs)
            yield key, Operation(start, end, own.apply, own.__str__, is_timer, self.form is Form.SWEEP)

    def _answers(self, replies: Sequence[Reply]) -> Sequence[Reply]:
        """The reply to each step that was executed."""
        match self.form, replies[-1]:
            case Form.PLAIN, reply:
                return [reply] * len(self.steps)
            case Form.SWEEP, "OK" | int():
                return ["OK"] * len(self.steps)
            case Form.WATCHING, None:
                return [replies[1]]
            case Form.WATCHING, list() as results if len(results) == len(self.steps) - 1:
                return [replies[1], *results]
            case Form.TRANSACTION | Form.SCRIPT, list() as results if len(results) == len(self.steps):
                return results
        raise CheckError(f"a {self.form.name.lower()} of {self.steps[0].change} got {replies[-1]!r:.200}")


@dataclass(frozen=True, slots=True)
class Answered:
    """The steps of one request on one key, with their replies."""

    form: Form
    pairs: Sequence[tuple[Step, Reply]]
    # Where owners evict independently, a read can miss what a change still finds.
    may_miss: bool

    def apply(self, state: State) -> Result | Impossible:
        outcome: Result = KEEP
        for index, (step, reply) in enumerate(self.pairs):
            expected, (result,) = step.change.effect([state])
            if expected != reply:
                is_excused = self.may_miss and index == 0 and step.name in READS.values()
                if not is_excused or step.change.effect([None])[0] != reply:
                    return Impossible.STATE
            elif not isinstance(result, Untouched):
                outcome = state = result
        return outcome

    def __str__(self) -> str:
        steps = "; ".join(f"{step.change} -> {reply!r:.50}" for step, reply in self.pairs)
        return steps if self.form is Form.PLAIN else f"{self.form.name.lower()} {steps}"
