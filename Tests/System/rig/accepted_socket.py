"""The server's end of a loopback connection, as /proc shows it."""

import socket
from contextlib import suppress
from pathlib import Path

from Tests.System.rig.resp import CheckError


class AcceptedSocket:
    """Tells when a server is done with a client that has left, in any protocol."""

    def __init__(self, process_id: int, client: socket.socket) -> None:
        """The server must have accepted the connection."""
        self._descriptors = Path(f"/proc/{process_id}/fd")
        ports = [f"{address[1]:04X}" for address in (client.getpeername(), client.getsockname())]
        # The kernel lists the table in pieces, and can skip a row while others come and go.
        for _ in range(10):
            for row in map(str.split, Path(f"/proc/{process_id}/net/tcp").read_text().splitlines()):
                if [address[-4:] for address in row[1:3]] == ports and row[9] != "0":
                    self._name = f"socket:[{row[9]}]"
                    return
        raise CheckError(f"process {process_id} has not accepted the connection")

    def is_closed(self) -> bool:
        for descriptor in self._descriptors.iterdir():
            with suppress(FileNotFoundError):
                if descriptor.readlink().name == self._name:
                    return False
        return True
