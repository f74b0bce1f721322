"""Compares what the references and the cluster hold."""

from collections.abc import Collection

from Tests.System.clients.replies import dialects
from Tests.System.clients.replies.command_forms import DUMPS
from Tests.System.clients.replies.plan import NODE_COUNT, Protocol, Request
from Tests.System.clients.replies.plan_forms import COUNTER, ITEMS
from Tests.System.clients.replies.testbed import MEBIBYTE, Testbed
from Tests.System.clients.replies.typed_replies import Value
from Tests.System.clients.replies.verdicts import TooLargeError
from Tests.System.rig.resp import Command, encode

# Below the limits of a node for one value and for all, so that it refuses and evicts nothing.
MAXIMUM_KEY_BYTES = 14 * MEBIBYTE
MAXIMUM_TOTAL_BYTES = 32 * MEBIBYTE
_MEMCACHED_KEYS = {*ITEMS, COUNTER}


class DataCheck:
    def __init__(self, testbed: Testbed) -> None:
        self.largest_value_bytes = 0
        self._testbed, self._valkey = testbed, testbed.valkey
        self._memcached = testbed.connect_to_reference(Protocol.MEMCACHED)
        self._memcached_nodes = [testbed.connect(node, Protocol.MEMCACHED) for node in range(NODE_COUNT)]
        self._sizes: dict[str, int] = {}
        # Of the reference's data, when it was last compared; 0 for an absent key.
        self._digests: dict[str, int] = {}

    @property
    def keys(self) -> Collection[str]:
        """All that were used."""
        return self._sizes.keys()

    def measure(self, keys: Collection[str]) -> None:
        """To be called when the reference has run a pipeline, and before the cluster does."""
        for key in keys:
            if key in _MEMCACHED_KEYS:
                self._memcached.send(f"mg {key} s\r\nmn\r\n".encode())
                self._sizes[key] = int(self._memcached.reply().elements[0].text.partition(b" s")[2] or 0)
            else:
                self._sizes[key] = int(self._valkey.call(["MEMORY", "USAGE", key, "SAMPLES", 0]).text or 0)
        self.largest_value_bytes = max([self.largest_value_bytes, *self._sizes.values()])
        if self.largest_value_bytes > MAXIMUM_KEY_BYTES or sum(self._sizes.values()) > MAXIMUM_TOTAL_BYTES:
            raise TooLargeError

    def await_expiry(self) -> None:
        """Valkey counts expired fields until its background job has removed them."""

        def is_swept(key: str) -> bool:
            length = self._valkey.call(["HLEN", key])
            return length.is_error or int(length.text) == len(self._valkey.call(["HKEYS", key]).elements)

        self._testbed.patience.wait("same data", "Valkey's sweep", lambda: all(map(is_swept, self.keys)))

    def compare(self, keys: Collection[str], node: int) -> set[str]:
        """Returns the keys that have changed since they were last compared."""
        changed = set()
        for key in sorted(keys):
            if key in _MEMCACHED_KEYS:
                self._compare_item(key, node)
                continue
            reads, observer = self._reads(key), self._testbed.observers[node]
            observer.send(b"".join(encode(command) for command, _ in reads))
            for (command, expected), actual in [(read, observer.reply()) for read in reads]:
                dialects.require_equal("same data", command, expected, actual)
            digest = len(reads) - 1 and hash(tuple(_digest(*read) for read in reads))
            if digest != self._digests.get(key, 0):
                changed.add(key)
            self._digests[key] = digest
        return changed

    def _reads(self, key: str) -> list[tuple[Command, Value]]:
        """The commands that show all of a key, with Valkey's replies."""
        kind = self._valkey.call(["TYPE", key])
        commands: list[Command] = []
        if dump := DUMPS.get(kind.text.decode()):
            commands += [[dump[0], key, *dump[1:]], ["PEXPIRETIME", key]]
        if kind.text == b"hash":
            names = sorted(name.text for name in self._valkey.call(["HKEYS", key]).elements)
            commands.append(["HPEXPIRETIME", key, "FIELDS", len(names), *names])
        return [(["TYPE", key], kind), *((command, self._valkey.call(command)) for command in commands)]

    def _compare_item(self, key: str, node: int) -> None:
        replies = []
        command = ["MG", key, "V", "F"]
        for wire in (self._memcached, self._memcached_nodes[node]):
            wire.send(dialects.encoded(Protocol.MEMCACHED, [Request((command,))]))
            replies.append(wire.reply())
        dialects.require_equal("same data", command, *replies)


def _digest(command: Command, reply: Value) -> int:
    """The same for any order of a hash or a set."""
    if command[0] == "HGETALL":
        return hash(frozenset(zip(reply.elements[::2], reply.elements[1::2], strict=True)))
    return hash(frozenset(reply.elements) if command[0] == "SMEMBERS" else reply)
