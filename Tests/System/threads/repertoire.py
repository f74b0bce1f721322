"""The commands of the check with threads, beyond those of the model check, and their sequential effects."""

import random
from collections.abc import Callable
from dataclasses import dataclass, replace
from typing import TypeAlias

from Tests.System.model.changes import KEEP, TTL_UNIT, Change, Result, keyed, on_item, on_string
from Tests.System.model.key_model import Entry
from Tests.System.rig.resp import Command, ErrorReply, Reply
from Tests.System.threads.linearizability import BRIEF, BRIEF_SECONDS

TAG = "racing"
WRONG_TYPE = ErrorReply("WRONGTYPE Operation against a key holding the wrong kind of value")
NAMES = (b"a", b"b", b"c")


@dataclass(frozen=True, repr=False)
class Collection(Entry):
    """Names with numbers: a hash's values, a sorted set's scores, or the positions in a list."""

    elements: tuple[tuple[bytes, int], ...] = ()

    def __repr__(self) -> str:
        return f"{dict(self.elements)}/{self.ttl}"


Elements: TypeAlias = dict[bytes, int]

# The names of the commands that a type of key gets, by what they do. Each key also gets those of "any".
BLIND = {
    "any": ["SET", "DEL"],
    "string": ["SET", "SET", "SET EX", "TAG.SET", "UNLINK"],
    "memcached": ["set", "set", "delete"],
}
EDITS = {
    "any": ["EXPIRE", "PERSIST"],
    "string": ["SET NX", "SET XX", "SET GET", "SET KEEPTTL", "GETSET", "GETDEL", "GETEX", "INCR", "APPEND"],
    "memcached": ["add", "replace", "incr", "touch"],
    "hash": ["HSET", "HSETNX", "HINCRBY", "HINCRBY", "HDEL"],
    "set": ["SADD", "SADD", "SREM"],
    "zset": ["ZADD", "ZINCRBY", "ZINCRBY", "ZREM", "ZPOPMIN"],
    "list": ["RPUSH", "RPUSH", "LPOP"],
}
READS = {"string": "GET", "hash": "HMGET", "set": "SMISMEMBER", "zset": "ZMSCORE", "list": "LRANGE"}
TIMERS = ["SET PX", "PEXPIRE"]


def change(name: str, key: str, serial: int, dice: random.Random) -> Change:
    """The command of this name. The serial number makes what it writes unique."""
    if name in COLLECTION_COMMANDS:
        return COLLECTION_COMMANDS[name](key, dice.choice(NAMES), serial * 10_000)
    # Most values are numbers, for INCR. The others are compressed, or edited in place.
    value = b"%d000" % serial + dice.choices([b"", b"." * 600, b"." * 70_000], [400, 40, 1])[0]
    if name.islower():
        return on_item(key, Entry(value), TTL_UNIT)[name]()
    milliseconds = round(BRIEF_SECONDS * 1000)
    match name:
        case "GET":
            return keyed(("GET", key), (None, KEEP), lambda old: (old.value, KEEP))
        case "GETSET":
            return keyed(("GETSET", key, value), (None, Entry(value)), lambda old: (old.value, Entry(value)))
        case "PEXPIRE":
            return keyed(("PEXPIRE", key, milliseconds), (0, KEEP), lambda old: (1, replace(old, ttl=BRIEF)))
        case "SET PX":
            return storing(("SET", key, value, "PX", milliseconds), Entry(value, BRIEF))
        case "TAG.SET":
            return storing(("TAG.SET", key, value, "TAGS", TAG), Entry(value, is_tagged=True))
    return on_string(key, value, TTL_UNIT)[name]()


def storing(command: Command, entry: Entry) -> Change:
    return keyed(command, ("OK", entry), lambda _: ("OK", entry))


def _editing(command: Command, edit: Callable[[Elements], Reply]) -> Change:
    """`edit` changes the elements in place, and returns the reply."""

    def present(old: Entry) -> tuple[Reply, Result]:
        if not isinstance(old, Collection):
            return WRONG_TYPE, KEEP
        elements = dict(old.elements)
        reply = edit(elements)
        if elements == dict(old.elements):
            return reply, KEEP
        return reply, replace(old, elements=tuple(sorted(elements.items()))) if elements else None

    return keyed(command, present(Collection(b"")), present)


def _put(elements: Elements, name: bytes, number: int) -> int:
    is_new = name not in elements
    elements[name] = number
    return int(is_new)


def _increment(elements: Elements, name: bytes) -> int:
    elements[name] = elements.get(name, 0) + 1
    return elements[name]


def _remove(elements: Elements, name: bytes) -> int:
    return int(elements.pop(name, None) is not None)


def _ranked(elements: Elements) -> list[bytes]:
    return sorted(elements, key=lambda name: (elements[name], name))


def _pop_lowest(elements: Elements) -> list[Reply]:
    return [part for name in _ranked(elements)[:1] for part in (name, b"%d" % elements.pop(name))]


def _push(elements: Elements, name: bytes) -> int:
    elements[name] = max(elements.values(), default=0) + 1
    return len(elements)


def _numbers(elements: Elements) -> Reply:
    return [b"%d" % elements[name] if name in elements else None for name in NAMES]


# From a key, the name of an element and a unique number.
COLLECTION_COMMANDS: dict[str, Callable[[str, bytes, int], Change]] = {
    "HSET": lambda k, e, n: _editing(("HSET", k, e, n), lambda old: _put(old, e, n)),
    "HSETNX": lambda k, e, n: _editing(("HSETNX", k, e, n), lambda old: _put(old, e, old.get(e, n))),
    "HINCRBY": lambda k, e, _: _editing(("HINCRBY", k, e, 1), lambda old: _increment(old, e)),
    "HDEL": lambda k, e, _: _editing(("HDEL", k, e), lambda old: _remove(old, e)),
    "HMGET": lambda k, *_: _editing(("HMGET", k, *NAMES), _numbers),
    "SADD": lambda k, e, _: _editing(("SADD", k, e), lambda old: _put(old, e, 0)),
    "SREM": lambda k, e, _: _editing(("SREM", k, e), lambda old: _remove(old, e)),
    "SMISMEMBER": lambda k, *_: _editing(("SMISMEMBER", k, *NAMES), lambda old: [e in old for e in NAMES]),
    "ZADD": lambda k, e, n: _editing(("ZADD", k, n, e), lambda old: _put(old, e, n)),
    "ZINCRBY": lambda k, e, _: _editing(("ZINCRBY", k, 1, e), lambda old: b"%d" % _increment(old, e)),
    "ZREM": lambda k, e, _: _editing(("ZREM", k, e), lambda old: _remove(old, e)),
    "ZPOPMIN": lambda k, *_: _editing(("ZPOPMIN", k), _pop_lowest),
    "ZMSCORE": lambda k, *_: _editing(("ZMSCORE", k, *NAMES), _numbers),
    "RPUSH": lambda k, _, n: _editing(("RPUSH", k, n), lambda old: _push(old, b"%d" % n)),
    "LPOP": lambda k, *_: _editing(("LPOP", k), lambda old: next(iter(_pop_lowest(old)), None)),
    "LRANGE": lambda k, *_: _editing(("LRANGE", k, 0, -1), lambda old: [*_ranked(old)]),
}
