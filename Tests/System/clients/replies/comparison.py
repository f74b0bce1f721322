"""Sends each command to the reference and the subject, and requires the same as far as Redis defines it."""

import re
from collections.abc import Sequence
from dataclasses import replace
from decimal import Decimal

from Tests.System.clients.replies.typed_replies import TypedClient, Value
from Tests.System.rig.resp import Argument, CheckError, Command

UNORDERED = {"SMEMBERS", "SUNION", "SINTER", "SDIFF", "HKEYS", "HVALS", "KEYS"}
# How far the replies may differ, because the servers get a command at different moments.
TOLERANCES = {"TTL": 60, "EXPIRETIME": 60, "PTTL": 60_000, "PEXPIRETIME": 60_000}
# Where the cursor is among the arguments, and how many elements make one result.
SCANS = {"SCAN": (1, 1), "SSCAN": (2, 1), "HSCAN": (2, 2), "ZSCAN": (2, 2)}
# What lists all that a random reply may contain.
POPULATIONS: dict[str, Sequence[Argument]] = {
    "SPOP": ["SMEMBERS"],
    "SRANDMEMBER": ["SMEMBERS"],
    "HRANDFIELD": ["HGETALL"],
    "ZRANDMEMBER": ["ZRANGE", 0, -1, "WITHSCORES"],
    "RANDOMKEY": ["KEYS"],
}
# These take several requests to check.
NOT_QUEUED = {*SCANS, *POPULATIONS}
LONG_SCORE = re.compile(rb"-?(?=[\d.]{16})\d+\.\d+(e[+-]\d+)?")
MAXIMUM_SCAN_PAGES = 100_000


class DifferenceError(Exception):
    def __init__(self, command: Command, expected: object, actual: object) -> None:
        super().__init__(f"Redis: {str(expected)[:300]}\n    here:  {str(actual)[:300]}")
        self.command = command


class RoundingError(Exception):
    """Redis has rounded a sum that GridCache keeps exact, so their values differ from here on."""


def _leaves(value: Value) -> list[bytes]:
    if value.marker in "*~%":
        return [leaf for element in value.elements for leaf in _leaves(element)]
    return [value.text] if value.marker in "$," else []


def _groups(leaves: Sequence[bytes], size: int) -> list[tuple[bytes, ...]]:
    return [tuple(leaves[start : start + size]) for start in range(0, len(leaves), size)]


def _shape(value: Value) -> Value:
    text = b"" if value.marker in "$," else value.text
    return Value(value.marker, text, tuple(map(_shape, value.elements)))


def normalized(value: Value, name: str, keeps_error_texts: bool) -> Value:
    if value.is_error and not keeps_error_texts:
        return replace(value, text=value.text.split()[0])
    # Whether Redis keeps the sign of a zero score depends on the encoding of the sorted set.
    if value.text == b"-0" and (name[0] == "Z" or name == "EXEC"):
        return replace(value, text=b"0")
    # For some doubles that need 15 digits or more, Redis does not find the shortest or the closest ones.
    if (name.startswith(("Z", "BZ")) or name == "EXEC") and LONG_SCORE.fullmatch(value.text):
        shortest = repr(float(value.text)).encode()
        return replace(value, text=shortest) if LONG_SCORE.fullmatch(shortest) else value
    return replace(
        value, elements=tuple(normalized(each, name, keeps_error_texts) for each in value.elements)
    )


def require_same(command: Command, expected: Value, actual: Value) -> None:
    """Raises `DifferenceError` unless two normalized replies mean the same."""
    name = str(command[0])

    def ordered(value: Value) -> Value:
        size = 2 if name == "HGETALL" else 1
        groups = [value.elements[start : start + size] for start in range(0, len(value.elements), size)]
        return replace(value, elements=tuple(each for group in sorted(groups) for each in group))

    if name in UNORDERED or name == "HGETALL":
        expected, actual = ordered(expected), ordered(actual)
    if name[0] == "H" and name[1:] in TOLERANCES and len(expected.elements) == len(actual.elements) > 0:
        for times in zip(expected.elements, actual.elements, strict=True):
            require_same([name[1:], *command[1:]], *times)
        return
    if name in TOLERANCES and expected.marker == actual.marker == ":":
        left, right = int(expected.text), int(actual.text)
        if min(left, right) > 0 and abs(left - right) <= TOLERANCES[name]:
            return
    if expected == actual:
        return
    if name.endswith("INCRBYFLOAT") and expected.marker == actual.marker == "$":
        rounded, exact = Decimal(expected.text.decode()), Decimal(actual.text.decode())
        # Redis's long double has 64 significant bits.
        if 0 < abs(rounded - exact) <= abs(exact) / 2**63:
            raise RoundingError
    raise DifferenceError(command, expected, actual)


class Comparison:
    def __init__(self, reference: TypedClient, subject: TypedClient, compares_error_texts: bool) -> None:
        self.history: list[Command] = []
        self._reference, self._subject = reference, subject
        self._compares_error_texts = compares_error_texts
        # The commands since MULTI.
        self._queue: list[Command] | None = None

    def check(self, command: Command) -> Value:
        """Returns the reply of the reference."""
        self.history.append(command)
        name = str(command[0])
        if name in POPULATIONS:
            return self._check_random(command)
        expected, actual = self._call(self._reference, command), self._call(self._subject, command)
        if name == "EXEC" and self._queue and len(expected.elements) == len(actual.elements) > 0:
            for queued, left, right in zip(self._queue, expected.elements, actual.elements, strict=True):
                require_same(queued, left, right)
        else:
            require_same(command, expected, actual)
        if name in ("MULTI", "EXEC", "DISCARD"):
            self._queue = [] if name == "MULTI" else None
        elif self._queue is not None:
            self._queue.append(command)
        return expected

    def _call(self, client: TypedClient, command: Command) -> Value:
        """A scan is run to its end, and its reply is the set of its results."""
        reply = normalized(client.call(command), str(command[0]), self._compares_error_texts)
        if command[0] not in SCANS:
            return reply
        place, size = SCANS[str(command[0])]
        results: set[Value] = set()
        for _ in range(MAXIMUM_SCAN_PAGES):
            if len(reply.elements) != 2:
                return reply
            cursor, page = reply.elements
            for start in range(0, len(page.elements), size):
                results.add(Value(page.marker, elements=page.elements[start : start + size]))
            if cursor.text == b"0":
                return Value(reply.marker, elements=(cursor, *sorted(results)))
            reply = client.call([*command[:place], cursor.text, *command[place + 1 :]])
            reply = normalized(reply, "Z", self._compares_error_texts)
        raise CheckError(f"{command[0]!r} does not end")

    def _check_random(self, command: Command) -> Value:
        """Requires the reference's shape, and elements of the key: distinct unless the count is negative."""
        name = str(command[0])
        lister, *rest = POPULATIONS[name]
        population = _leaves(self._call(self._reference, [lister, *(command[1:2] or ["*"]), *rest]))
        expected, actual = self._call(self._reference, command), self._call(self._subject, command)
        if _shape(expected) != _shape(actual):
            raise DifferenceError(command, expected, actual)
        size = 2 if len(command) == 4 else 1
        stride = 2 if name in ("HRANDFIELD", "ZRANDMEMBER") else 1
        drawn = _groups(_leaves(actual), size)
        if not set(drawn) <= {group[:size] for group in _groups(population, stride)}:
            raise DifferenceError(command, f"some of {population}", actual)
        if len(set(drawn)) < len(drawn) and not str(command[2]).startswith("-"):
            raise DifferenceError(command, "distinct elements", actual)
        if name == "SPOP" and set(_leaves(actual)) != set(_leaves(expected)):
            # The set is not empty, so it still has its expiry.
            self._reference.call(["SADD", command[1], *_leaves(expected)])
            self._reference.call(["SREM", command[1], *_leaves(actual)])
        return expected
