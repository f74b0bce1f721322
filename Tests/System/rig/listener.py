"""A client that stays connected and reads whatever the server pushes."""

import socket
import threading
from collections.abc import Sequence
from contextlib import suppress

from Tests.System.rig.node import Node
from Tests.System.rig.resp import Command, encode


class Listener:
    def __init__(
        self, node: Node, commands: Sequence[Command], marker: bytes, *, keeps: bool = False
    ) -> None:
        self.description = f"the client that listens for '{marker.decode()}' at {node.name}"
        # About how many pushes with the marker have arrived; one that is split between two reads is missed.
        self.push_count = 0
        self._marker, self._keeps = marker, keeps
        self._chunks: list[bytes] = []
        self._client = node.resp()
        self._client.socket.settimeout(None)
        self._client.socket.sendall(b"".join(map(encode, commands)))
        self._thread = threading.Thread(target=self._drain, daemon=True)
        self._thread.start()

    @property
    def received(self) -> bytes:
        """All that has arrived, if the listener keeps it."""
        return b"".join(self._chunks)

    def close(self) -> None:
        with suppress(OSError):
            self._client.socket.shutdown(socket.SHUT_RDWR)
        self._thread.join()
        self._client.close()

    def _drain(self) -> None:
        with suppress(OSError):
            while chunk := self._client.socket.recv(1 << 20):
                self.push_count += chunk.count(self._marker)
                if self._keeps:
                    self._chunks.append(chunk)
