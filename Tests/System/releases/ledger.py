"""What a cluster has acknowledged and must therefore hold, for the upgrade check."""

import random
import threading
import time
from collections import deque
from contextlib import closing
from dataclasses import dataclass

from Tests.System.rig.cluster import Cluster
from Tests.System.rig.node import Node
from Tests.System.rig.pool import Pool
from Tests.System.rig.resp import Command, ErrorReply

NO_EXPIRY, MISSING = -1, -2
DAY_IN_MILLISECONDS = 86_400_000
# While versions are mixed, changes are ordered by their stamps alone, so a key rests between two of them.
REST_SECONDS = 0.5
# The load pauses this long after each change, which bounds the size of the ledger.
PAUSE_SECONDS = 0.001


@dataclass(frozen=True)
class Record:
    """The replies to GET and PEXPIRETIME."""

    value: bytes | None = None
    expiry: int = MISSING


def random_change(dice: random.Random, key: str, old: Record) -> tuple[Command, Record]:
    value = dice.randbytes(8).hex().encode() * dice.choice([1, 1, 100])
    expiry = int(time.time() * 1000) + dice.randint(1, 9) * DAY_IN_MILLISECONDS
    choices: list[tuple[Command, Record]] = [
        (("SET", key, value), Record(value, NO_EXPIRY)),
        (("SET", key, value, "PXAT", expiry), Record(value, expiry)),
    ]
    if old.value is not None:
        choices += [
            (("DEL", key), Record()),
            (("PEXPIREAT", key, expiry), Record(old.value, expiry)),
            (("APPEND", key, "+"), Record(old.value + b"+", old.expiry)),
        ]
    else:
        choices.append((("SET", key, value, "NX"), Record(value, NO_EXPIRY)))
    return dice.choice(choices)


def count_differences(node: Node, database: int, records: dict[str, Record]) -> int:
    with closing(node.resp(database)) as client:
        replies = client.pipeline((verb, key) for key in records for verb in ("GET", "PEXPIRETIME"))
    found = zip(records.values(), replies[::2], replies[1::2], strict=True)
    return sum((value, expiry) != (record.value, record.expiry) for record, value, expiry in found)


class Ledger:
    """Changes keys of database 0 through all nodes, and remembers what was acknowledged."""

    def __init__(self, cluster: Cluster, seed: int) -> None:
        self.records: dict[str, Record] = {}
        self.acknowledged_count = 0
        # Failures other than a connection that a leaving node closed.
        self.failures: list[str] = []
        self._cluster, self._dice = cluster, random.Random(seed)
        self._resting: deque[tuple[float, str]] = deque()
        self._serial = 0

    def change(self, count: int, stop: threading.Event | None = None) -> None:
        """Makes `count` changes; with `stop`, at a moderate pace and only until it is set."""
        with closing(Pool(self._dice)) as pool:
            for _ in range(count):
                if stop is not None and stop.wait(PAUSE_SECONDS):
                    return
                self._change_one(pool)

    def _change_one(self, pool: Pool) -> None:
        key, node = self._next_key(), self._dice.choice(self._cluster.nodes)
        # A key whose change is not acknowledged stays out of the ledger.
        command, record = random_change(self._dice, key, self.records.pop(key, Record()))
        leaving = "".join(f" while {each.name} leaves" for each in self._cluster.nodes if each.is_leaving)
        try:
            reply = pool.resp(node).call(*command)
        except OSError as failure:
            pool.close()
            if not node.is_leaving:
                self.failures.append(f"{command[0]!s} at {node.name}: {failure!r}")
            return
        if isinstance(reply, ErrorReply):
            self.failures.append(f"{command[0]!s} at {node.name}{leaving}: {reply.message}")
            return
        self.records[key] = record
        self.acknowledged_count += 1
        # Half of the keys are left alone from here on, so that they must survive every later step.
        if self._dice.randrange(2):
            self._resting.append((time.monotonic() + REST_SECONDS, key))

    def _next_key(self) -> str:
        if self._resting and self._resting[0][0] < time.monotonic():
            return self._resting.popleft()[1]
        self._serial += 1
        return f"key:{self._serial}"
