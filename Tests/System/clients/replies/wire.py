"""One connection of a plan's client. It cannot deadlock, and sets aside what a server pushes."""

import fcntl
import select
import socket
import struct
import termios
import zlib
from collections import Counter
from contextlib import suppress
from itertools import takewhile

from Tests.System.clients.references import HOST
from Tests.System.clients.replies.plan import Protocol
from Tests.System.clients.replies.typed_replies import TypedClient, Value
from Tests.System.clients.replies.verdicts import Patience, ViolationError
from Tests.System.rig.resp import Command, encode

# The payload of messages that only count subscribers.
PROBE = b"probe"
MAXIMUM_PUSH_COUNT = 1_000_000
MAXIMUM_HEADER_COUNT = 100
SELECT_SECONDS = 0.2
_MESSAGE_KINDS = (b"message", b"pmessage", b"smessage")


def checksum(payload: bytes) -> bytes:
    return b"%08x" % zlib.crc32(payload)


class Wire(TypedClient):
    def __init__(self, port: int, protocol: Protocol, patience: Patience) -> None:
        super().__init__((HOST, port))
        self.socket.setblocking(False)
        self.protocol = protocol
        self.byte_count = 0
        self.is_subscribed = False
        # Without their order; each has a checksum for its payload.
        self.messages: Counter[tuple[bytes, ...]] = Counter()
        # The keys that the client has read under tracking, and that have not been invalidated since.
        self.cached: set[str] = set()
        self._patience = patience
        self._buffer = bytearray()

    @property
    def has_input(self) -> bool:
        """Whether it has received more than it has read."""
        return bool(self._buffer)

    def greet(self) -> None:
        self.call(["HELLO", 3 if self.protocol is Protocol.RESP3 else 2])

    def call(self, command: Command) -> Value:
        self.send(encode(command))
        return self.reply()

    def send(self, data: bytes) -> None:
        """Takes replies only while the server takes no requests."""
        rest = memoryview(data)
        self.byte_count += len(data)
        while rest:
            if self._await_socket("the server to take a request", or_writable=True):
                rest = rest[self.socket.send(rest) :]
            else:
                self._receive()

    def offer(self, data: bytes) -> None:
        """Sends as much as the kernel takes at once."""
        with suppress(BlockingIOError):
            self.socket.send(data)

    def has_delivered(self) -> bool:
        """Whether the server's kernel has acknowledged all that was sent. Takes replies while it has not."""
        if fcntl.ioctl(self.socket, termios.TIOCOUTQ, bytes(4)) == bytes(4):
            return True
        if select.select([self.socket], [], [], 0)[0]:
            self._receive()
        return False

    def reset(self) -> None:
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        self.close()

    def reply(self) -> Value:
        """Not every memcached command has a reply, so all those before that of `mn` count as one."""
        if self.protocol is Protocol.HTTP:
            return self._response()
        if self.protocol is Protocol.MEMCACHED:
            items = (self._item() for _ in range(MAXIMUM_PUSH_COUNT))
            return Value("*", elements=tuple(takewhile(lambda item: item.text != b"MN", items)))
        for _ in range(MAXIMUM_PUSH_COUNT):
            if not self._set_aside(value := self.read()):
                return value
        raise ViolationError("same replies", "only pushes arrive")

    def take_push(self) -> None:
        if not self._set_aside(value := self.read()):
            raise ViolationError("same replies", f"a reply to no request: {value!s:.200}")

    def read_line(self) -> bytes:
        while (length := self._buffer.find(b"\r\n")) < 0:
            self._receive()
        return self.read_block(length)

    def read_block(self, length: int) -> bytes:
        return self._take(length + 2)[:-2]

    def _take(self, length: int) -> bytes:
        while len(self._buffer) < length:
            self._receive()
        block = bytes(self._buffer[:length])
        del self._buffer[:length]
        return block

    def _receive(self) -> None:
        self._await_socket("a reply, a message or an invalidation", or_writable=False)
        if not (data := self.socket.recv(1 << 18)):
            raise ConnectionError("closed by the server")
        self.byte_count += len(data)
        self._buffer += data

    def _await_socket(self, what: str, or_writable: bool) -> bool:
        """Returns whether it is writable."""
        writable: list[socket.socket] = []

        def is_ready() -> bool:
            writers = [self.socket] if or_writable else []
            readable, writable[:], _ = select.select([self.socket], writers, [], SELECT_SECONDS)
            return bool(readable or writable)

        self._patience.wait("answers arrive", what, is_ready)
        return bool(writable)

    def _set_aside(self, value: Value) -> bool:
        if not value.elements or not (value.marker == ">" or self.is_subscribed):
            return False
        *head, last = value.elements
        if value.marker == ">" and head[0].text == b"invalidate":
            # Without keys, it invalidates all.
            self.cached -= {key.text.decode() for key in last.elements} or self.cached
            return True
        is_push = value.marker == ">" or self.protocol is Protocol.RESP2
        if not is_push or value.elements[0].text not in _MESSAGE_KINDS:
            return False
        if last.text != PROBE:
            self.messages[*(each.text for each in head), checksum(last.text)] += 1
        return True

    def _item(self) -> Value:
        line = self.read_line()
        match line.split():
            case [b"VALUE", _, _, length] | [b"VA", length, *_]:
                return Value("*", elements=(Value("+", line), Value("$", self.read_block(int(length)))))
            case _:
                return Value("-" if b"ERROR" in line else "+", line)

    def _response(self) -> Value:
        status, length = self.read_line().split()[1], 0
        for _ in range(MAXIMUM_HEADER_COUNT):
            name, _, text = self.read_line().partition(b":")
            if not name:
                break
            length = int(text) if name.lower() == b"content-length" else length
        body = self._take(length)
        return Value("$", body) if status == b"200" else Value(":", status)
