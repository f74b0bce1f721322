"""A blocking client of the Redis protocol, version 2."""

import socket
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import TypeAlias

TIMEOUT_SECONDS = 30
MAXIMUM_SCAN_PAGES = 100_000


@dataclass(frozen=True)
class ErrorReply:
    """An error that the server answered with."""

    message: str


Endpoint: TypeAlias = tuple[str, int]
Argument: TypeAlias = bytes | str | int
Command: TypeAlias = Sequence[Argument]
Reply: TypeAlias = "bytes | str | int | ErrorReply | list[Reply] | None"


class CheckError(Exception):
    """The cluster did something after which the check cannot go on."""


def encode(command: Command) -> bytes:
    parts = [part if isinstance(part, bytes) else str(part).encode() for part in command]
    return b"*%d\r\n" % len(parts) + b"".join(b"$%d\r\n%b\r\n" % (len(part), part) for part in parts)


class Connection:
    """A TCP connection, read line by line."""

    def __init__(self, endpoint: Endpoint, source: str | None = None) -> None:
        self.socket = socket.create_connection(endpoint, TIMEOUT_SECONDS, (source, 0) if source else None)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._input = self.socket.makefile("rb")

    def read_line(self) -> bytes:
        line = self._input.readline()
        if not line.endswith(b"\r\n"):
            raise ConnectionError("closed by the server")
        return line[:-2]

    def read_block(self, length: int) -> bytes:
        block = self._input.read(length + 2)
        if len(block) < length + 2:
            raise ConnectionError("closed by the server")
        return block[:-2]

    def close(self) -> None:
        self._input.close()
        self.socket.close()


class RESPClient(Connection):
    def __init__(self, endpoint: Endpoint, database: int = 0, source: str | None = None) -> None:
        super().__init__(endpoint, source)
        if database:
            self.expect("OK", "SELECT", database)

    def call(self, *command: Argument) -> Reply:
        self.socket.sendall(encode(command))
        return self.read()

    def expect(self, expected: Reply, *command: Argument) -> None:
        if (reply := self.call(*command)) != expected:
            raise CheckError(f"{command[0]!r} was answered with {reply!r}, not {expected!r}")

    def pipeline(self, commands: Iterable[Command], depth: int = 500) -> list[Reply]:
        """Sends `depth` commands at a time, and returns all replies."""
        requests = [encode(command) for command in commands]
        replies: list[Reply] = []
        for start in range(0, len(requests), depth):
            batch = requests[start : start + depth]
            self.socket.sendall(b"".join(batch))
            replies += [self.read() for _ in batch]
        return replies

    def perform(self, commands: Iterable[Command]) -> list[Reply]:
        """A pipeline in which no command may fail."""
        replies = self.pipeline(commands)
        if errors := [reply for reply in replies if isinstance(reply, ErrorReply)]:
            raise CheckError(f"{len(errors)} commands failed, such as with {errors[0].message}")
        return replies

    def number(self, *command: Argument) -> int:
        if not isinstance(reply := self.call(*command), int):
            raise CheckError(f"{command[0]!r} was answered with {reply!r}, not a number")
        return reply

    def info(self) -> dict[str, str]:
        text = self.call("INFO")
        if not isinstance(text, bytes):
            raise CheckError(f"INFO was answered with {text!r}")
        return dict(line.split(":", 1) for line in text.decode().splitlines() if ":" in line)

    def count_present(self, keys: Iterable[str]) -> int:
        return self.perform(("EXISTS", key) for key in keys).count(1)

    def store(self, keys: Sequence[str], value: bytes) -> None:
        for start in range(0, len(keys), 100):
            self.expect("OK", "MSET", *(part for key in keys[start : start + 100] for part in (key, value)))

    def scan(self, pattern: str) -> set[str]:
        cursor = b"0"
        keys: set[str] = set()
        for _ in range(MAXIMUM_SCAN_PAGES):
            match self.call("SCAN", cursor, "MATCH", pattern, "COUNT", 1000):
                case [bytes() as cursor, list() as page]:
                    keys.update(key.decode() for key in page if isinstance(key, bytes))
                case reply:
                    raise CheckError(f"SCAN was answered with {reply!r}")
            if cursor == b"0":
                return keys
        raise CheckError("SCAN does not end")

    def read(self) -> Reply:
        line = self.read_line()
        kind, rest = line[:1], line[1:]
        if kind == b"$":
            return None if rest == b"-1" else self.read_block(int(rest))
        if kind == b"*":
            return None if rest == b"-1" else [self.read() for _ in range(int(rest))]
        if kind == b":":
            return int(rest)
        return ErrorReply(rest.decode(errors="backslashreplace")) if kind == b"-" else rest.decode()
