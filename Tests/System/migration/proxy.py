"""A proxy on loopback that answers some commands in place of its server."""

import socketserver
import threading
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager, suppress
from typing import TypeAlias

from Tests.System.migration.servers import Server
from Tests.System.rig.resp import ErrorReply, Reply

# Is given a command and the server's reply, and returns the reply for the client.
Filter: TypeAlias = Callable[[list[bytes], Reply], Reply]


def serialized(reply: Reply) -> bytes:
    if isinstance(reply, list):
        return b"*%d\r\n" % len(reply) + b"".join(map(serialized, reply))
    if isinstance(reply, bytes):
        return b"$%d\r\n%b\r\n" % (len(reply), reply)
    if isinstance(reply, ErrorReply):
        return f"-{reply.message}\r\n".encode()
    return b"$-1\r\n" if reply is None else f"{':' if isinstance(reply, int) else '+'}{reply}\r\n".encode()


@contextmanager
def proxy(source: Server, change: Filter) -> Iterator[str]:
    """Yields its URL."""

    class Handler(socketserver.StreamRequestHandler):
        disable_nagle_algorithm = True

        def handle(self) -> None:
            with closing(source.resp()) as client, suppress(ConnectionError):
                while line := self.rfile.readline():
                    command = [
                        self.rfile.read(int(self.rfile.readline()[1:]) + 2)[:-2] for _ in range(int(line[1:]))
                    ]
                    self.wfile.write(serialized(change(command, client.call(*command))))

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler) as listener:
        threading.Thread(target=listener.serve_forever, daemon=True).start()
        try:
            yield f"redis://127.0.0.1:{listener.server_address[1]}"
        finally:
            listener.shutdown()
