"""Hashes with TTLs of fields, which must outlast an upgrade."""

import time
from contextlib import closing

from Tests.System.rig.node import Node
from Tests.System.rig.resp import ErrorReply, Reply

# The field counts of the hashes; small and large ones are stored differently.
SIZES = (3, 300) * 20
BRIEF_MILLISECONDS = 1500


class ExpiringFields:
    """Of each hash's fields, a third has no TTL, a third expires in a day, and a third soon."""

    def __init__(self, node: Node) -> None:
        self._hashes = {f"fields:{number}": size for number, size in enumerate(SIZES)}
        self._late = int(time.time() * 1000) + 86_400_000
        with closing(node.resp()) as client:
            for key, size in self._hashes.items():
                client.perform(("HSET", key, field, f"value {field}") for field in range(size))
                client.perform([("HPEXPIREAT", key, self._late, "FIELDS", size // 3, *range(1, size, 3))])
        self.renew_brief_fields(node)

    def renew_brief_fields(self, node: Node) -> None:
        with closing(node.resp()) as client:
            for key, size in self._hashes.items():
                pairs = [part for field in range(2, size, 3) for part in (field, "brief")]
                client.expect(1, "HSETEX", key, "PX", BRIEF_MILLISECONDS, "FIELDS", size // 3, *pairs)

    def count_differences(self, node: Node) -> int:
        """How many hashes differ from what is left once the brief fields have expired."""
        count = 0
        with closing(node.resp()) as client:
            for key, size in self._hashes.items():
                values: list[Reply] = [None if n % 3 == 2 else b"value %d" % n for n in range(size)]
                times: list[Reply] = [(-1, self._late, -2)[n % 3] for n in range(size)]
                found = client.pipeline(
                    [("HMGET", key, *range(size)), ("HPEXPIRETIME", key, "FIELDS", size, *range(size))]
                )
                count += found != [values, times]
        return count

    def count_refused_transactions(self, node: Node) -> int:
        """Watches each hash, whose next field expires in a day, whatever release its primary runs."""
        with closing(node.resp()) as client:
            replies = [
                client.pipeline([("WATCH", key), ("MULTI",), ("HSET", key, 0, "value 0"), ("EXEC",)])[-1]
                for key in self._hashes
            ]
        return sum(reply is None or isinstance(reply, ErrorReply) for reply in replies)
