"""Valkey as the model of a race: it runs one event on given entries, and tells what they become."""

import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import TypeAlias

from Tests.System.clients.replies import dialects
from Tests.System.clients.replies import race_forms as forms
from Tests.System.clients.replies.command_dice import EXPIRY_STEP_SECONDS
from Tests.System.clients.replies.comparison import TOLERANCES
from Tests.System.clients.replies.history import Event, Place
from Tests.System.clients.replies.plan import Wrapper
from Tests.System.clients.replies.typed_replies import Value
from Tests.System.clients.replies.verdicts import ViolationError
from Tests.System.clients.replies.wire import Wire
from Tests.System.rig.resp import CheckError, Command, encode


@dataclass(frozen=True)
class Entry:
    # The reply to DUMP.
    payload: bytes
    # In Unix milliseconds, or 0 for never; `None` for a short TTL, which can end between any two events.
    expiry: int | None


Entries: TypeAlias = Mapping[Place, Entry | None]


def replay(valkey: Wire, event: Event, entries: Entries) -> Entries | str:
    """Returns the entries after the event, or else how its reply differs.

    All of it is one transaction, in which Valkey's clock stands still and so nothing expires.
    """
    before: list[Command] = []
    after: list[Command] = []
    for (database, key), entry in entries.items():
        if entry:
            ttl: Command = (
                [1, entry.payload] if entry.expiry is None else [entry.expiry, entry.payload, "ABSTTL"]
            )
            before += [["SELECT", database], ["RESTORE", key, *ttl]]
        after += [["SELECT", database], ["DUMP", key], ["PEXPIRETIME", key], ["DEL", key]]
    before.append(["SELECT", event.database])
    is_queued = event.request.wrapper is Wrapper.TRANSACTION
    own = event.request.commands if is_queued else dialects.unwrapped(event.request)
    commands = [["MULTI"], *before, *own, *after, ["EXEC"]]
    valkey.send(b"".join(map(encode, commands)))
    replies = [valkey.reply() for _ in commands][-1].elements
    if not replies or any(reply.is_error for reply in replies[: len(before)]):
        raise CheckError(f"Valkey cannot replay {event.request}")
    own_replies, rest = replies[len(before) :][: len(own)], replies[len(before) + len(own) :]
    model = replace(event, reply=Value("*", elements=own_replies) if is_queued else own_replies[0])
    try:
        _compare(event, model, entries)
    except ViolationError as difference:
        return difference.details
    return dict(zip(entries, map(_entry, rest[1::4], rest[2::4]), strict=True))


def _entry(dump: Value, expiry: Value) -> Entry | None:
    if dump.marker != "$":
        return None
    milliseconds = max(0, int(expiry.text))
    is_short = 0 < milliseconds / 1000 < time.time() + EXPIRY_STEP_SECONDS / 2
    return Entry(dump.text, None if is_short else milliseconds)


def _compare(event: Event, model: Event, entries: Entries) -> None:
    if not len(event.replies) == len(model.replies) == len(event.request.commands):
        dialects.require_equal("same replies", ["EXEC"], model.reply, event.reply)
        return
    for (command, database, _), *pair in zip(event.steps(), model.replies, event.replies, strict=True):
        name = str(command[0])
        is_unfinished = name == "SCAN" and any(each.elements[:1] != (Value("$", b"0"),) for each in pair)
        if name in forms.UNCOMPARED or is_unfinished:
            pair = [each if each.is_error else Value("+", b"any reply") for each in pair]
        elif name in ("KEYS", "SCAN"):
            pair = _own_keys(
                [each.elements[1] if name == "SCAN" else each for each in pair], database, entries
            )
        elif name in TOLERANCES:
            # A short TTL can round to 0.
            pair = [Value(":", b"1") if each == Value(":", b"0") else each for each in pair]
        dialects.require_equal("same replies", command, *pair)


def _own_keys(listings: Sequence[Value], database: int, entries: Entries) -> list[Value]:
    """Of Valkey's listing and the node's, the keys that their transaction uses."""
    own = {key.encode() for place, key in entries if place == database}
    return [
        replace(each, elements=tuple(sorted({key for key in each.elements if key.text in own})))
        for each in listings
    ]
