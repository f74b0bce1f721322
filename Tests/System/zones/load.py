"""Clients that know the right reply to each of their requests, and note how long it took."""

import math
import random
import threading
import time
from collections.abc import Iterable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from dataclasses import dataclass
from typing import Self

from Tests.System.rig.node import Node
from Tests.System.rig.resp import CheckError, Command, ErrorReply, Reply

# Each client of a background load sends at most 100 requests a second, and so many in all.
BACKGROUND_PAUSE_SECONDS, BACKGROUND_REQUESTS = 0.01, 30_000
BACKGROUND_CLIENTS_PER_NODE, BACKGROUND_KEYS_PER_CLIENT = 4, 200


@dataclass(frozen=True)
class Request:
    command: Command
    expected: Reply
    # Whether it reads what the request before it wrote.
    reads_back: bool = False

    @property
    def is_read(self) -> bool:
        return self.command[0] in ("GET", "MGET", "HGET", "HGETALL")


@dataclass(frozen=True)
class Outcome:
    request: Request
    node: str
    start: float
    seconds: float
    reply: Reply

    @property
    def has_failed(self) -> bool:
        return isinstance(self.reply, ErrorReply)

    @property
    def is_right(self) -> bool:
        return self.reply == self.request.expected

    def __str__(self) -> str:
        reply = self.reply.message if isinstance(self.reply, ErrorReply) else repr(self.reply)
        return (
            f"{self.request.command[0]!s} at {self.node}, answered after {self.seconds * 1000:.0f} ms "
            f"with {reply:.160}"
        ) + ("" if self.has_failed else f" instead of {self.request.expected!r:.40}")


def milliseconds(outcomes: Sequence[Outcome], percentile: int) -> float:
    if not outcomes:
        raise CheckError("no request was answered")
    return 1000 * sorted(each.seconds for each in outcomes)[math.ceil(len(outcomes) * percentile / 100) - 1]


def random_key(dice: random.Random, length: int) -> bytes:
    """It cannot be compressed, and has no hash tag."""
    return dice.randbytes(length).replace(b"{", b"(").replace(b"}", b")")


def mixture(dice: random.Random, keys: Sequence[bytes], count: int, write_share: float) -> Iterator[Request]:
    """Reads and writes of new keys that nobody else uses. Each write is read back at once.

    Every third key is a hash.
    """
    values: dict[bytes, bytes] = {}
    written = None
    for _ in range(count):
        index = dice.randrange(len(keys)) if written is None else written
        key, is_hash = keys[index], index % 3 == 0
        if written is not None or dice.random() >= write_share / (1 - write_share):
            command: Command = ("HGET", key, "field") if is_hash else ("GET", key)
            yield Request(command, values.get(key), reads_back=written is not None)
            written = None
            continue
        written, existed = index, key in values
        if dice.random() < 0.25:
            values.pop(key, None)
            yield Request(("DEL", key), int(existed))
        else:
            value = values[key] = dice.randbytes(16).hex().encode()
            yield (
                Request(("HSET", key, "field", value), int(not existed))
                if is_hash
                else Request(("SET", key, value), "OK")
            )


def converse(node: Node, requests: Iterable[Request], seconds: float = math.inf) -> list[Outcome]:
    """Sends one request at a time over one connection, until the requests or the seconds are used up."""
    outcomes = []
    deadline = time.monotonic() + seconds
    with closing(node.resp()) as client:
        for request in requests:
            if (start := time.monotonic()) > deadline:
                break
            reply = client.call(*request.command)
            outcomes.append(Outcome(request, node.name, start, time.monotonic() - start, reply))
    return outcomes


def converse_together(
    nodes: Sequence[Node], scripts: Sequence[Iterable[Request]], seconds: float = math.inf
) -> list[Outcome]:
    """Gives each script a client of its own, at the nodes in turn."""
    with ThreadPoolExecutor(len(scripts)) as pool:
        futures = [
            pool.submit(converse, nodes[number % len(nodes)], script, seconds)
            for number, script in enumerate(scripts)
        ]
    return [outcome for future in futures for outcome in future.result()]


class BackgroundLoad:
    """Clients of one node that read and write within the `with` block. `outcomes` is set after it."""

    def __init__(self, node: Node, dice: random.Random) -> None:
        self.outcomes: list[Outcome] = []
        self._node = node
        self._seeds = [dice.random() for _ in range(BACKGROUND_CLIENTS_PER_NODE)]
        self._stop = threading.Event()
        self._pool = ThreadPoolExecutor(1)

    def __enter__(self) -> Self:
        scripts = [self._script(random.Random(seed)) for seed in self._seeds]
        self._future = self._pool.submit(converse_together, [self._node], scripts)
        return self

    def __exit__(self, failure: type[BaseException] | None, *_: object) -> None:
        self._stop.set()
        self._pool.shutdown()
        if failure is None:
            self.outcomes = self._future.result()

    def _script(self, dice: random.Random) -> Iterator[Request]:
        keys = [random_key(dice, 16) for _ in range(BACKGROUND_KEYS_PER_CLIENT)]
        for request in mixture(dice, keys, BACKGROUND_REQUESTS, write_share=0.3):
            if self._stop.wait(BACKGROUND_PAUSE_SECONDS):
                return
            yield request
