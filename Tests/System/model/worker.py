"""One client of the model check: the only writer of its keys, one request at a time, through any node."""

import random
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from functools import partial

from Tests.System.model import changes
from Tests.System.model.changes import Change, MemcachedRequest
from Tests.System.model.counters import SharedCounter
from Tests.System.model.key_model import Key, Read, State
from Tests.System.model.oracle import Oracle, has_ttl, has_value
from Tests.System.model.tally import Rule
from Tests.System.rig.cluster import Cluster
from Tests.System.rig.node import Node
from Tests.System.rig.pool import Pool
from Tests.System.rig.resp import CheckError, ErrorReply, Reply

PAIR_COUNT = 200
# The relative frequencies of what a worker does in one turn.
WEIGHTS = {"one key": 800, "many keys": 70, "one slot": 70, "cas": 40, "counter": 80, "scan": 1, "flush": 1}
SUFFIXES = [b"", b"", b"", b"-text" * 200]


class Worker:
    """A worker in a database other than 0 has it to itself and flushes it; the others also use memcached."""

    def __init__(self, number: int, database: int, seed: int, cluster: Cluster, oracle: Oracle) -> None:
        self.database = database
        self.pattern = f"w{number}:*"
        self.change_count = 0
        self._dice = random.Random(f"{seed}:{number}")
        self._cluster, self._oracle, self._pool = cluster, oracle, Pool(self._dice)
        self._pairs = [
            (Key(f"w{number}:{{{number}-{pair}}}a"), Key(f"w{number}:{{{number}-{pair}}}b"))
            for pair in range(PAIR_COUNT)
        ]
        self.keys = [key for pair in self._pairs for key in pair]
        self._serial = 0
        self._suffixes = SUFFIXES

    def run(self, change_count: int, counters: Sequence[SharedCounter], filler: bytes) -> None:
        """Makes at least so many changes; a `filler` is stored under other keys to keep memory full."""
        goal = self.change_count + change_count
        # Small values outlive the filler, so some have its size.
        self._suffixes = SUFFIXES + [b"-" + filler] * 3 if filler else SUFFIXES
        for turn in range(10 * change_count):
            if self.change_count >= goal:
                return
            if filler and turn % 8 == 0:
                self._fill(filler)
            match self._dice.choices(list(WEIGHTS), list(WEIGHTS.values()))[0]:
                case "one key":
                    self._change_one_key()
                case "many keys":
                    keys = self._dice.sample(self.keys, 3)
                    names = [key.name for key in keys]
                    self._change(changes.of_many_keys(self._dice, names, self._value()), keys)
                case "one slot":
                    pair = self._dice.sample(self._pair(), 2)
                    first, second = (key.name for key in pair)
                    self._change(changes.of_one_slot(self._dice, first, second, self._value()), pair)
                case "cas" if self.database == 0:
                    self._compare_and_store(self._dice.choice(self._pair()))
                case "counter" if counters:
                    self._increment(self._dice.choice(counters))
                case "scan":
                    self._scan()
                case "flush" if self.database != 0:
                    self._flush()

    def note_flush(self, node: Node) -> None:
        for key in self.keys:
            key.trail.append(f"flush at {node.name}")
            key.note_write(frozenset([None]), node.name)

    def close(self) -> None:
        self._pool.close()

    def _node(self) -> Node:
        return self._dice.choice(self._cluster.nodes)

    def _pair(self) -> tuple[Key, Key]:
        """Few pairs are hot; the others rest long enough to be evicted."""
        return self._pairs[int(PAIR_COUNT * self._dice.random() ** 3)]

    def _value(self) -> bytes:
        """A value that was never used: a number, text that is long enough to compress, or a filler."""
        self._serial += 1
        return b"%d" % (self._serial * 1000) + self._dice.choice(self._suffixes)

    @contextmanager
    def _request(self, node: Node, changed: Sequence[Key] = ()) -> Iterator[None]:
        """Counts whether a request is answered. If not, it may yet take effect, so its keys are retired."""
        tally = self._oracle.tally
        try:
            yield
            tally.holds(Rule.ANSWER)
        except (OSError, CheckError) as failure:
            if node.is_leaving and isinstance(failure, ConnectionError):
                tally.holds(Rule.ANSWER, "closed by the leaving node")
            else:
                tally.breaks(Rule.ANSWER, f"{node.name}: {failure!r}")
            self._pool.close()
            for key in changed:
                key.retire()

    def _change_one_key(self) -> None:
        """Changes follow each other closely, because ordering fails within the replication delay."""
        key = self._dice.choice(self._pair())
        for _ in range(self._dice.randint(1, 4)):
            make = changes.of_one_item if self._uses_memcached() else changes.of_one_key
            self._change(make(self._dice, key.name, self._value()), [key])

    def _uses_memcached(self) -> bool:
        return self.database == 0 and self._dice.randrange(3) == 0

    def _change(self, change: Change, keys: Sequence[Key]) -> None:
        node = self._node()
        with self._request(node, keys):
            if isinstance(change.request, MemcachedRequest):
                reply = self._pool.memcached(node).call(change.request.line, change.request.data)
            else:
                reply = self._pool.resp(node, self.database).pipeline(change.request)[-1]
            reply = changes.normalized(reply)
            if isinstance(reply, ErrorReply) and reply != changes.NOT_A_NUMBER:
                raise CheckError(f"{change} was answered with {reply.message}")
            self._oracle.check_change(change, keys, node.name, reply)
            self.change_count += 1
        for reader in self._dice.choice([[], [], [node], [self._node()], [node, self._node()]]):
            self._read(self._dice.choice(keys), reader)

    def _read(self, key: Key, node: Node) -> None:
        sent_at = time.monotonic()
        with self._request(node):
            reply: Reply
            if self._uses_memcached():
                verb, reply = "gets", self._pool.memcached(node).gets(key.name)[0]
            else:
                verb = self._dice.choice(["GET", "GET", "TTL"])
                reply = self._pool.resp(node, self.database).call(verb, key.name)
            if isinstance(reply, ErrorReply):
                raise CheckError(f"{verb} was answered with {reply.message}")
            fits = partial(has_ttl if verb == "TTL" else has_value, reply=reply)
            self._oracle.check_read(key, Read(node.name, sent_at, f"{verb} -> {reply!r:.40}", fits))

    def _compare_and_store(self, key: Key) -> None:
        """A token from the node that made the last change is current: it works once, through any node."""
        name, token = key.name, 0
        for node in [node for node in self._cluster.nodes if key.is_current_at(node.name)]:
            with self._request(node):
                token = self._pool.memcached(node).gets(name)[1]
        for is_current in (True, False):
            if token and key.name == name:
                change = changes.compare_and_store(name, self._value(), token, is_current=is_current)
                self._change(change, [key])

    def _increment(self, counter: SharedCounter) -> None:
        node = self._node()
        with self._request(node):
            if self._uses_memcached():
                counter.increment(partial(self._pool.memcached(node).call, f"incr {counter.name} 1"))
            else:
                counter.increment(partial(self._pool.resp(node).call, "INCR", counter.name))
            self.change_count += 1

    def _scan(self) -> None:
        node, sent_at = self._node(), time.monotonic()
        with self._request(node):
            listed = self._pool.resp(node, self.database).scan(self.pattern)
            for key in self.keys:
                fits = partial(_exists, expected=key.name in listed)
                self._oracle.check_read(key, Read(node.name, sent_at, f"SCAN -> {key.name in listed}", fits))

    def _flush(self) -> None:
        node = self._node()
        with self._request(node, self.keys):
            self._pool.resp(node, self.database).expect("OK", "FLUSHDB")
            self.note_flush(node)
            self.change_count += 1

    def _fill(self, filler: bytes) -> None:
        node = self._node()
        with self._request(node):
            self._pool.resp(node).store([f"filler:{self._dice.getrandbits(48)}" for _ in range(24)], filler)


def _exists(state: State, *, expected: bool) -> bool:
    return (state is not None) == expected
