"""The ways in which a client can reach a node and end its connection, at the level of bytes."""

import enum
import socket
import ssl
import struct
import tempfile
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from Tests.System.cases.stage import Stage
from Tests.System.rig.network import run_tool
from Tests.System.rig.node import Node
from Tests.System.rig.resp import TIMEOUT_SECONDS, encode

_MAXIMUM_READ_COUNT = 1_000_000


class Ending(enum.Enum):
    CLOSE = "close"
    QUIT = "quit"
    RESET = "reset"
    HALF_CLOSE = "half-close"
    # Without TLS this is a half-close too.
    CLOSE_NOTIFY = "close_notify"

    @property
    def listens(self) -> bool:
        return self in (Ending.HALF_CLOSE, Ending.CLOSE_NOTIFY)


class Link:
    """A connection whose TLS runs in memory, so that the test decides whether close_notify is sent."""

    def __init__(self, address: str | int, *, encrypted: bool = False) -> None:
        self.socket = socket.socket(socket.AF_UNIX if isinstance(address, str) else socket.AF_INET)
        self.socket.settimeout(TIMEOUT_SECONDS)
        self.socket.connect(address if isinstance(address, str) else ("127.0.0.1", address))
        if not isinstance(address, str):
            self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._incoming, self._outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        self._tls = self._shake_hands() if encrypted else None

    def send(self, data: bytes) -> None:
        if self._tls is not None:
            self._tls.write(data)
            data = self._outgoing.read()
        self.socket.sendall(data)

    def end(self, ending: Ending) -> bytes:
        """Returns all replies if the client still listens."""
        with self.socket:
            if ending is Ending.RESET:
                self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            if ending is Ending.CLOSE_NOTIFY and self._tls is not None:
                with suppress(ssl.SSLWantReadError):
                    self._tls.unwrap()
                self.socket.sendall(self._outgoing.read())
            elif ending.listens:
                self.socket.shutdown(socket.SHUT_WR)
            return self._read_to_end() if ending.listens else b""

    def _read_to_end(self) -> bytes:
        parts: list[bytes] = []
        with suppress(ConnectionResetError):
            while len(parts) < _MAXIMUM_READ_COUNT and (part := self.socket.recv(1 << 20)):
                parts.append(part)
        if self._tls is not None:
            self._incoming.write(b"".join(parts))
            parts = []
            with suppress(ssl.SSLWantReadError, ssl.SSLZeroReturnError):
                while len(parts) < _MAXIMUM_READ_COUNT and (part := self._tls.read(1 << 16)):
                    parts.append(part)
        return b"".join(parts)

    def _shake_hands(self) -> ssl.SSLObject:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        tls = context.wrap_bio(self._incoming, self._outgoing)
        for _ in range(100):
            try:
                tls.do_handshake()
            except ssl.SSLWantReadError:
                self.socket.sendall(self._outgoing.read())
                self._incoming.write(self.socket.recv(1 << 16))
            else:
                self.socket.sendall(self._outgoing.read())
                return tls
        raise ConnectionError("the TLS handshake does not end")


@dataclass(frozen=True)
class Dialect:
    """How to store a value."""

    name: str
    protocol: str
    store: Callable[[bytes, bytes], bytes]
    # Occurs once in the reply to each store; None if there is no reply.
    success: bytes | None
    quit: bytes


def _transaction(key: bytes, value: bytes) -> bytes:
    return encode(("MULTI",)) + encode(("SET", key, value)) + encode(("INCR", b"n" + key)) + encode(("EXEC",))


def _script(key: bytes, value: bytes) -> bytes:
    source = "redis.call('INCR', KEYS[2]) return redis.call('SET', KEYS[1], ARGV[1])"
    return encode(("EVAL", source, 2, key, b"n" + key, value))


def _text(key: bytes, value: bytes) -> bytes:
    return b"set %b 0 0 %d noreply\r\n%b\r\n" % (key, len(value), value)


def _meta(key: bytes, value: bytes) -> bytes:
    return b"ms %b %d\r\n%b\r\n" % (key, len(value), value)


def _binary(key: bytes, value: bytes) -> bytes:
    header = struct.pack(">BBHBxxxI4s8x", 0x80, 1, len(key), 8, 8 + len(key) + len(value), b"mark")
    return header + bytes(8) + key + value


def _put(key: bytes, value: bytes) -> bytes:
    header = b"PUT /v1/keys/%b HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n" % (key, len(value))
    return header + value


SET = Dialect("SET", "resp", lambda key, value: encode(("SET", key, value)), b"+OK\r\n", b"QUIT\r\n")
TEXT = Dialect("memcached text", "memcached", _text, None, b"quit\r\n")
META = Dialect("memcached meta", "memcached", _meta, b"HD\r\n", b"quit\r\n")
PUT = Dialect("HTTP", "http", _put, b" 204 ", b"GET /livez HTTP/1.1\r\nConnection: close\r\n\r\n")
DIALECTS = (
    SET,
    Dialect("MULTI", "resp", _transaction, b"*2\r\n+OK\r\n", b"QUIT\r\n"),
    Dialect("EVAL", "resp", _script, b"+OK\r\n", b"QUIT\r\n"),
    TEXT,
    META,
    Dialect("memcached binary", "memcached", _binary, b"\0\0\0\0\0\0mark", b"\x80\x07" + bytes(22)),
    PUT,
)


@dataclass(frozen=True)
class Door:
    """A dialect at one port of a node."""

    dialect: Dialect
    transport: str
    node: Node
    address: str | int

    def __str__(self) -> str:
        return f"{self.dialect.name} over {self.transport}"

    def open(self) -> Link:
        return Link(self.address, encrypted=self.transport == "TLS")

    def stores(self, keys: Sequence[str], value: bytes) -> bytes:
        return b"".join(self.dialect.store(key.encode(), value) for key in keys)


def open_doors(stage: Stage) -> tuple[list[Door], Node]:
    """Starts four nodes with two copies; returns the doors of two of them, and a third node."""
    folder = Path(stage.enter_context(tempfile.TemporaryDirectory()))
    certificate, key, path = (str(folder / name) for name in ("node.pem", "node.key", "socket"))
    request = ("req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=localhost")
    run_tool("openssl", *request, "-out", certificate, "-keyout", key)
    cluster = stage.cluster(2)
    plain = cluster.join("plain", stage.binaries, flags=("--resp-unix-socket", path))
    tls_flags = ("--resp-tls-certificate-file", certificate, "--resp-tls-key-file", key)
    encrypted = cluster.join("encrypted", stage.binaries, flags=tls_flags)
    cluster.settle()
    doors = [Door(dialect, "TCP", plain, plain.port(dialect.protocol)) for dialect in DIALECTS]
    doors += [Door(one, "TLS", encrypted, encrypted.port(one.protocol)) for one in DIALECTS if one is not PUT]
    return [*doors, Door(SET, "a Unix socket", plain, path)], cluster.nodes[0]
