"""A client that writes all it does into a history."""

import math
import random
import time
import zlib
from collections.abc import Sequence

from history import Change, Failure, History, Read
from node import Node
from resp import Command, ErrorReply, Reply, RESPClient

BATCH_SIZE = 200
# Keys with this prefix only take up memory. They are never read, so their changes are not recorded.
BALLAST = "ballast:"


def label(value: bytes) -> str:
    """Stands for a value in the history."""
    return f"{value[:6].hex()}/{len(value)}/{zlib.crc32(value):08x}"


class Recorder:
    """Belongs to one thread. It connects when needed, and records a failure instead of raising it."""

    def __init__(self, history: History, dice: random.Random) -> None:
        self._history, self._dice = history, dice
        self._clients: dict[Node, RESPClient] = {}

    def write(self, node: Node, keys: Sequence[str], size: int = 100) -> list[str]:
        """Gives each key a new value; returns the keys for which that was not acknowledged."""
        return self._change(node, [(key, self._dice.randbytes(size)) for key in keys])

    def delete(self, node: Node, keys: Sequence[str]) -> list[str]:
        """Returns the keys for which the delete was not acknowledged."""
        return self._change(node, [(key, None) for key in keys])

    def read(self, node: Node, keys: Sequence[str]) -> list[Read]:
        """Returns the reads that were answered."""
        reads = []
        for first in range(0, len(keys), BATCH_SIZE):
            batch = keys[first : first + BATCH_SIZE]
            replies, start, end = self._send(node, [("GET", key) for key in batch])
            for key, reply in zip(batch, replies, strict=True):
                if reply is None or isinstance(reply, bytes):
                    reads.append(Read(key, None if reply is None else label(reply), node.name, start, end))
                else:
                    self._fail(node, f"GET: {reply!r}", start)
        self._history.reads.extend(reads)
        return reads

    def close(self) -> None:
        for client in self._clients.values():
            client.close()
        self._clients.clear()

    def _change(self, node: Node, entries: Sequence[tuple[str, bytes | None]]) -> list[str]:
        failed = []
        for first in range(0, len(entries), BATCH_SIZE):
            batch = entries[first : first + BATCH_SIZE]
            commands: list[Command] = [("DEL", k) if v is None else ("SET", k, v) for k, v in batch]
            replies, start, end = self._send(node, commands)
            for (key, value), reply in zip(batch, replies, strict=True):
                is_acknowledged = reply in (0, 1) if value is None else reply == "OK"
                if not is_acknowledged:
                    failed.append(key)
                    self._fail(node, f"{'DEL' if value is None else 'SET'}: {reply!r}", start)
                if not key.startswith(BALLAST):
                    written = None if value is None else label(value)
                    self._history.changes.append(Change(key, written, node.name, start, end, is_acknowledged))
        return failed

    def _send(self, node: Node, commands: Sequence[Command]) -> tuple[Sequence[Reply], float, float]:
        start = time.monotonic()
        try:
            if node not in self._clients:
                self._clients[node] = node.resp()
            return self._clients[node].pipeline(commands), start, time.monotonic()
        except OSError as failure:
            self.close()
            end = math.inf if isinstance(failure, TimeoutError) else time.monotonic()
            return [ErrorReply(repr(failure))] * len(commands), start, end

    def _fail(self, node: Node, message: str, start: float) -> None:
        if not node.is_leaving:
            self._history.failures.append(Failure(message, node.name, start))
