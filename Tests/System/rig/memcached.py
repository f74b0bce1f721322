"""A blocking client of the text protocol of memcached."""

from Tests.System.rig.resp import CheckError, Connection, ErrorReply, Reply


def encode_request(line: str, data: bytes | None = None) -> bytes:
    return line.encode() + b"\r\n" + (b"" if data is None else data + b"\r\n")


class MemcachedClient(Connection):
    def call(self, line: str, data: bytes | None = None) -> Reply:
        """Sends a command whose reply is one line: a word, a number or an error."""
        self.socket.sendall(encode_request(line, data))
        return self.read()

    def read(self) -> Reply:
        reply = self.read_line().decode()
        if "ERROR" in reply:
            return ErrorReply(reply)
        return int(reply) if reply.isdigit() else reply

    def gets(self, key: str) -> tuple[bytes | None, int]:
        """Returns the value and its CAS token; None and 0 for a miss."""
        self.socket.sendall(f"gets {key}\r\n".encode())
        match self.read_line().split():
            case [b"END"]:
                return None, 0
            case [b"VALUE", _, _, length, token]:
                value = self.read_block(int(length))
                self.read_line()
                return value, int(token)
            case words:
                raise CheckError(f"gets was answered with {b' '.join(words)!r}")
