"""A client that writes all it does into a history."""

import math
import random
import time
import zlib
from collections.abc import Sequence

from Tests.System.faults.history import Change, Failure, History, Read
from Tests.System.rig.node import Node
from Tests.System.rig.resp import Argument, Command, ErrorReply, Reply, RESPClient

BATCH_SIZE = 100
# Keys with this prefix only take up memory. They are never read, so their changes are not recorded.
BALLAST = "ballast:"


def label(value: Reply) -> str | None:
    """Stands for a value in the history. A reply that is no value gets a label that no write has."""
    if not isinstance(value, bytes):
        return None if value is None else repr(value)
    return f"{value[:6].hex()}/{len(value)}/{zlib.crc32(value):08x}"


class Recorder:
    """Belongs to one thread. It connects when needed, and records a failure instead of raising it."""

    def __init__(self, history: History, dice: random.Random) -> None:
        self._history, self._dice = history, dice
        self._clients: dict[Node, RESPClient] = {}

    def write(self, node: Node, keys: Sequence[str], size: int = 100) -> list[str]:
        """Gives each key a new value; returns the keys for which that was not acknowledged."""
        failed: list[str] = []
        for batch in _batches(keys):
            values = {key: self._dice.randbytes(size) for key in batch}
            command: list[Argument] = ["MSET" if len(batch) > 1 else "SET"]
            for entry in values.items():
                command += entry
            failed += self._change(node, command, {key: label(value) for key, value in values.items()})
        return failed

    def delete(self, node: Node, keys: Sequence[str]) -> list[str]:
        """Returns the keys for which the delete was not acknowledged."""
        return [
            key
            for batch in _batches(keys)
            for key in self._change(node, ("DEL", *batch), dict.fromkeys(batch))
        ]

    def read(self, node: Node, keys: Sequence[str]) -> list[Read]:
        """Returns the reads that were answered."""
        reads = []
        for batch in _batches(keys):
            reply, start, end = self._send(node, ("MGET" if len(batch) > 1 else "GET", *batch))
            if not isinstance(reply, ErrorReply):
                values = zip(batch, reply if isinstance(reply, list) else [reply], strict=True)
                reads += [Read(key, label(value), node.name, start, end) for key, value in values]
        self._history.reads.extend(reads)
        return reads

    def close(self) -> None:
        for client in self._clients.values():
            client.close()
        self._clients.clear()

    def _change(self, node: Node, command: Command, values: dict[str, str | None]) -> list[str]:
        reply, start, end = self._send(node, command)
        is_acknowledged = not isinstance(reply, ErrorReply)
        for key, value in values.items():
            if not key.startswith(BALLAST):
                self._history.changes.append(Change(key, value, node.name, start, end, is_acknowledged))
        return [] if is_acknowledged else list(values)

    def _send(self, node: Node, command: Command) -> tuple[Reply, float, float]:
        start = time.monotonic()
        try:
            if node not in self._clients:
                self._clients[node] = node.resp()
            reply, end = self._clients[node].call(*command), time.monotonic()
        except OSError as failure:
            self.close()
            reply = ErrorReply(repr(failure))
            end = math.inf if isinstance(failure, TimeoutError) else time.monotonic()
        if isinstance(reply, ErrorReply) and not node.is_leaving:
            self._history.failures.append(Failure(f"{command[0]!s}: {reply.message}", node.name, start))
        return reply, start, end


def _batches(keys: Sequence[str]) -> list[Sequence[str]]:
    return [keys[first : first + BATCH_SIZE] for first in range(0, len(keys), BATCH_SIZE)]
