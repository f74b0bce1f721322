"""The requests of a plan in each protocol, and the comparison of their replies.

Valkey is also the reference for HTTP, where each method stands for one of its commands.
"""

from collections.abc import Iterable, Sequence
from itertools import zip_longest

from Tests.System.clients.replies.command_dice import Kept
from Tests.System.clients.replies.command_forms import DUMPS
from Tests.System.clients.replies.comparison import DifferenceError, normalized, require_same
from Tests.System.clients.replies.plan import Protocol, Request, Wrapper, spell
from Tests.System.clients.replies.typed_replies import Value
from Tests.System.clients.replies.verdicts import ViolationError
from Tests.System.clients.replies.wire import Wire
from Tests.System.rig.resp import Command, encode

QUIT = {
    Protocol.RESP2: b"QUIT\r\n",
    Protocol.RESP3: b"QUIT\r\n",
    Protocol.MEMCACHED: b"quit\r\n",
    Protocol.HTTP: b"GET /livez HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n",
}
# Its arguments are commands, each after its length.
_SCRIPT = """local replies, at = {}, 1
while at <= #ARGV do
    replies[#replies + 1] = redis.pcall(unpack(ARGV, at + 1, at + ARGV[at]))
    at = at + 1 + ARGV[at]
end
return replies"""
_COMMANDS_OF_METHODS = {"PUT": "SET", "GET": "GET", "DELETE": "DEL"}
_STORAGE_COMMANDS = {"SET", "ADD", "REPLACE", "APPEND", "PREPEND"}


def keys_of(commands: Iterable[Command]) -> set[str]:
    """The dice also keep some words that are no keys: numbers, keywords and the names of types."""
    words = {word for command in commands for word in command if isinstance(word, Kept)}
    return {word for word in words if word.islower() and word not in DUMPS}


def commands_of(requests: Iterable[Request]) -> list[Command]:
    return [command for request in requests for command in request.commands]


def store(protocol: Protocol, key: str, value: str) -> Request:
    if protocol is Protocol.MEMCACHED:
        return Request((["SET", key, 0, 0, value, "NOREPLY"],))
    return Request((["PUT" if protocol is Protocol.HTTP else "SET", key, value],))


def encoded(protocol: Protocol, requests: Sequence[Request], listens: bool = True) -> bytes:
    if protocol.is_resp:
        return b"".join(encode(command) for request in requests for command in unwrapped(request))
    if protocol is Protocol.HTTP:
        return b"".join(map(_http, commands_of(requests)))
    return b"".join(map(_memcached, commands_of(requests))) + (b"mn\r\n" if listens else b"")


def ask_reference(wire: Wire, protocol: Protocol, requests: Sequence[Request]) -> list[Value]:
    """The replies that a client of `protocol` must get."""
    if protocol is Protocol.HTTP:
        return [_response(wire, command) for command in commands_of(requests)]
    wire.send(encoded(protocol, requests))
    if protocol.is_resp:
        return [wire.reply() for request in requests for _ in unwrapped(request)]
    return [wire.reply()]


def compare(
    protocol: Protocol, requests: Sequence[Request], expected: list[Value], actual: list[Value]
) -> None:
    if not protocol.is_resp:
        if protocol is Protocol.MEMCACHED:
            expected, actual = list(expected[0].elements), list(actual[0].elements)
        for index, (left, right) in enumerate(zip_longest(expected, actual, fillvalue=Value("nothing"))):
            require_equal("same replies", ["reply", index], left, right)
        return
    pairs = zip(expected, actual, strict=True)
    for request in requests:
        for command in unwrapped(request):
            left, right = next(pairs)
            if command[0] in ("EXEC", "EVAL") and len(left.elements) == len(right.elements) > 0:
                for inner in zip(request.commands, left.elements, right.elements, strict=True):
                    require_equal("same replies", *inner)
            else:
                require_equal("same replies", command, left, right)


def require_equal(invariant: str, command: Command, expected: Value, actual: Value) -> None:
    """Errors are compared by their first word, because Valkey has reworded some of Redis's."""
    if expected == actual:
        return
    name = str(command[0])
    try:
        require_same(command, normalized(expected, name, False), normalized(actual, name, False))
    except DifferenceError:
        details = f"{spell(command)}\n    reference: {expected!s:.300}\n    here:      {actual!s:.300}"
        raise ViolationError(invariant, details) from None


def unwrapped(request: Request) -> Sequence[Command]:
    if request.wrapper is Wrapper.TRANSACTION:
        return [["MULTI"], *request.commands, ["EXEC"]]
    if request.wrapper is not Wrapper.NONE:
        keys = sorted(keys_of(request.commands)) if request.wrapper is Wrapper.SCRIPT else []
        arguments = [word for command in request.commands for word in (len(command), *command)]
        return [["EVAL", _SCRIPT, len(keys), *keys, *arguments]]
    return request.commands


def _memcached(command: Command) -> bytes:
    words = [word if isinstance(word, bytes) else str(word).lower().encode() for word in command]
    if (place := 4 if command[0] in _STORAGE_COMMANDS else 2 if command[0] == "MS" else None) is None:
        return b" ".join(words) + b"\r\n"
    data, words[place] = words[place], b"%d" % len(words[place])
    return b"%b\r\n%b\r\n" % (b" ".join(words), data)


def _http(command: Command) -> bytes:
    method, key, *rest = [word if isinstance(word, bytes) else str(word).encode() for word in command]
    length = b"Content-Length: %d\r\n" % len(rest[0]) if rest else b""
    return b"%b /v1/keys/%b HTTP/1.1\r\nHost: localhost\r\n%b\r\n%b" % (method, key, length, b"".join(rest))


def _response(valkey: Wire, command: Command) -> Value:
    reply = valkey.call([_COMMANDS_OF_METHODS[str(command[0])], *command[1:]])
    if reply.marker == "$":
        return reply
    return Value(":", b"400" if reply.is_error else b"404" if reply.marker == "null$" else b"204")
