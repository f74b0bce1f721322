"""The changes of the model check: what is sent, and what a sequential store would answer and keep."""

import random
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from enum import Enum
from typing import TypeAlias

from Tests.System.model.key_model import Entry, State
from Tests.System.rig.resp import Command, ErrorReply, Reply

# Times to live are multiples of this many seconds, so a TTL reply identifies the one that was set.
TTL_UNIT = 10_000
NOT_A_NUMBER = ErrorReply("not a number")
# Moves the value of the first key to the second; returns that value, and whether the second key existed.
MOVE_SCRIPT = """
local value, existed = redis.call('GET', KEYS[1]), redis.call('EXISTS', KEYS[2])
if value then redis.call('SET', KEYS[2], value .. ARGV[1]); redis.call('DEL', KEYS[1]) end
return {value or '', existed}
"""


class Untouched(Enum):
    """The result for a key that a change does not write."""

    KEY = "untouched"


Result: TypeAlias = State | Untouched
Effect: TypeAlias = Callable[[Sequence[State]], tuple[Reply, Sequence[Result]]]
KeyEffect: TypeAlias = Callable[[Entry], tuple[Reply, Result]]
KEEP = Untouched.KEY


@dataclass(frozen=True)
class MemcachedRequest:
    line: str
    data: bytes | None = None


@dataclass(frozen=True)
class Change:
    # Of several commands, the reply to the last one counts.
    request: Sequence[Command] | MemcachedRequest
    # From the states of the keys before the change to the reply and their states after it.
    effect: Effect

    def __str__(self) -> str:
        if isinstance(self.request, MemcachedRequest):
            return self.request.line
        return "; ".join(" ".join(str(part)[:20].strip() for part in command) for command in self.request)


def normalized(reply: Reply) -> Reply:
    """Gives the error for incrementing text the same form in both protocols."""
    is_text = isinstance(reply, ErrorReply) and any(
        words in reply.message for words in ("not an integer", "non-numeric")
    )
    return NOT_A_NUMBER if is_text else reply


def keyed(request: Command | MemcachedRequest, absent: tuple[Reply, Result], present: KeyEffect) -> Change:
    """A change of one key, from its reply and result without an entry and with one."""

    def effect(states: Sequence[State]) -> tuple[Reply, Sequence[Result]]:
        reply, result = absent if states[0] is None else present(states[0])
        return reply, [result]

    return Change(request if isinstance(request, MemcachedRequest) else [request], effect)


def _incremented(entry: Entry) -> tuple[Reply, Result]:
    if not entry.value.isdigit():
        return NOT_A_NUMBER, KEEP
    number = int(entry.value) + 1
    return number, replace(entry, value=b"%d" % number)


def _appended(state: State, suffix: bytes) -> Entry:
    return Entry(suffix) if state is None else replace(state, value=state.value + suffix)


def of_one_key(dice: random.Random, key: str, value: bytes) -> Change:
    return dice.choice(list(on_string(key, value, dice.randint(1, 200) * TTL_UNIT).values()))()


def on_string(key: str, value: bytes, ttl: int) -> dict[str, Callable[[], Change]]:
    """Makes the changes of one string, by name."""
    plain, expiring, suffix = Entry(value), Entry(value, ttl), b"x" + value[:12]
    return {
        "SET": lambda: keyed(("SET", key, value), ("OK", plain), lambda _: ("OK", plain)),
        "SET EX": lambda: keyed(("SET", key, value, "EX", ttl), ("OK", expiring), lambda _: ("OK", expiring)),
        "SET NX": lambda: keyed(("SET", key, value, "NX"), ("OK", plain), lambda _: (None, KEEP)),
        "SET XX": lambda: keyed(("SET", key, value, "XX"), (None, KEEP), lambda _: ("OK", plain)),
        "SET GET": lambda: keyed(("SET", key, value, "GET"), (None, plain), lambda old: (old.value, plain)),
        "SET KEEPTTL": lambda: keyed(
            ("SET", key, value, "KEEPTTL"), ("OK", plain), lambda old: ("OK", Entry(value, old.ttl))
        ),
        "DEL": lambda: keyed(("DEL", key), (0, None), lambda _: (1, None)),
        "UNLINK": lambda: keyed(("UNLINK", key), (0, None), lambda _: (1, None)),
        "GETDEL": lambda: keyed(("GETDEL", key), (None, KEEP), lambda old: (old.value, None)),
        "GETEX": lambda: keyed(
            ("GETEX", key, "EX", ttl), (None, KEEP), lambda old: (old.value, replace(old, ttl=ttl))
        ),
        "EXPIRE": lambda: keyed(("EXPIRE", key, ttl), (0, KEEP), lambda old: (1, replace(old, ttl=ttl))),
        "PERSIST": lambda: keyed(
            ("PERSIST", key), (0, KEEP), lambda old: (1, replace(old, ttl=None)) if old.ttl else (0, KEEP)
        ),
        "INCR": lambda: keyed(("INCR", key), (1, Entry(b"1")), _incremented),
        "APPEND": lambda: keyed(
            ("APPEND", key, suffix),
            (len(suffix), Entry(suffix)),
            lambda old: (len(old.value + suffix), _appended(old, suffix)),
        ),
    }


def of_one_item(dice: random.Random, key: str, value: bytes) -> Change:
    ttl = dice.randint(1, 200) * TTL_UNIT
    return dice.choice(list(on_item(key, Entry(value, dice.choice([None, ttl])), ttl).values()))()


def on_item(key: str, new: Entry, ttl: int) -> dict[str, Callable[[], Change]]:
    """Makes the changes of one item in the protocol of memcached, by name."""

    def storing(verb: str) -> MemcachedRequest:
        return MemcachedRequest(f"{verb} {key} 0 {new.ttl or 0} {len(new.value)}", new.value)

    return {
        "set": lambda: keyed(storing("set"), ("STORED", new), lambda _: ("STORED", new)),
        "add": lambda: keyed(storing("add"), ("STORED", new), lambda _: ("NOT_STORED", KEEP)),
        "replace": lambda: keyed(storing("replace"), ("NOT_STORED", KEEP), lambda _: ("STORED", new)),
        "incr": lambda: keyed(MemcachedRequest(f"incr {key} 1"), ("NOT_FOUND", KEEP), _incremented),
        "delete": lambda: keyed(
            MemcachedRequest(f"delete {key}"), ("NOT_FOUND", None), lambda _: ("DELETED", None)
        ),
        "touch": lambda: keyed(
            MemcachedRequest(f"touch {key} {ttl}"),
            ("NOT_FOUND", KEEP),
            lambda old: ("TOUCHED", replace(old, ttl=ttl)),
        ),
    }


def compare_and_store(key: str, value: bytes, token: int, *, is_current: bool) -> Change:
    outcome: tuple[Reply, Result] = ("STORED", Entry(value)) if is_current else ("EXISTS", KEEP)
    request = MemcachedRequest(f"cas {key} 0 0 {len(value)} {token}", value)
    return keyed(request, ("NOT_FOUND", KEEP), lambda _: outcome)


def of_many_keys(dice: random.Random, keys: Sequence[str], value: bytes) -> Change:
    pairs = [part for key in keys for part in (key.encode(), value)]
    return dice.choice(
        [
            Change([("MSET", *pairs)], lambda states: ("OK", [Entry(value)] * len(states))),
            Change([("DEL", *keys)], lambda states: (len(states) - states.count(None), [None] * len(states))),
        ]
    )


def of_one_slot(dice: random.Random, first: str, second: str, value: bytes) -> Change:
    """A transaction or a script on two keys with the same hash tag."""
    suffix = b"x" + value[:12]

    def transaction(states: Sequence[State]) -> tuple[Reply, Sequence[Result]]:
        longer = _appended(states[1], suffix)
        return [states[0].value if states[0] else None, "OK", len(longer.value)], [Entry(value), longer]

    def script(states: Sequence[State]) -> tuple[Reply, Sequence[Result]]:
        existed = int(states[1] is not None)
        if states[0] is None:
            return [b"", existed], [KEEP, KEEP]
        return [states[0].value, existed], [None, Entry(states[0].value + suffix)]

    steps: list[Command] = [("GET", first), ("SET", first, value), ("APPEND", second, suffix)]
    return dice.choice(
        [
            Change([("MULTI",), *steps, ("EXEC",)], transaction),
            Change([("EVAL", MOVE_SCRIPT, 2, first, second, suffix)], script),
        ]
    )
