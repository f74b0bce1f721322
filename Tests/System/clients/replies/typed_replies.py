"""A client of both versions of the Redis protocol whose replies keep their types."""

from dataclasses import dataclass

from Tests.System.rig.resp import CheckError, Command, Connection, encode


@dataclass(frozen=True, order=True)
class Value:
    """A reply: its type marker, and its text or its elements. Those of a map alternate."""

    marker: str
    text: bytes = b""
    elements: tuple["Value", ...] = ()

    @property
    def is_error(self) -> bool:
        return self.marker == "-"

    def __str__(self) -> str:
        if self.marker in "*~%>":
            return f"{self.marker}[{', '.join(map(str, self.elements))}]"
        return self.marker + repr(self.text)[1:]


class TypedClient(Connection):
    def call(self, command: Command) -> Value:
        self.socket.sendall(encode(command))
        return self.read()

    def read(self) -> Value:
        line = self.read_line()
        marker, rest = chr(line[0]), line[1:]
        if marker in "$*" and rest == b"-1":
            return Value(f"null{marker}")
        if marker in "$=":
            return Value(marker, self.read_block(int(rest)))
        if marker in "*~%>":
            count = int(rest) * (2 if marker == "%" else 1)
            return Value(marker, elements=tuple(self.read() for _ in range(count)))
        if marker not in "+-:,_#(":
            raise CheckError(f"no reply begins with {line[:40]!r}")
        return Value(marker, rest)
