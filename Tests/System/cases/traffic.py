"""Clients that repeat a request in the background, and keep what went wrong."""

import random
import threading
import time
from collections import Counter
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from typing import Self, TypeAlias

from Tests.System.faults.history import Failure
from Tests.System.rig.node import Node
from Tests.System.rig.resp import ErrorReply, Reply, RESPClient

MAXIMUM_SECONDS = 900

# Gets the client's connection, its number and its dice. An error among the replies is a failure.
Request: TypeAlias = Callable[[RESPClient, int, random.Random], Sequence[Reply]]


class Traffic:
    """One client for each item of `nodes`, within the `with` block."""

    def __init__(self, nodes: Sequence[Node], request: Request, dice: random.Random, pause: float) -> None:
        self.failures: list[Failure] = []
        self._nodes, self._request, self._dice, self._pause = nodes, request, dice, pause
        self._counts = [0] * len(nodes)
        self._is_over = threading.Event()
        self._threads = ThreadPoolExecutor(len(nodes))

    def __enter__(self) -> Self:
        seeds = [self._dice.random() for _ in self._nodes]
        self._jobs = [self._threads.submit(self._work, number, seed) for number, seed in enumerate(seeds)]
        return self

    def __exit__(self, *_: object) -> None:
        self._is_over.set()
        self._threads.shutdown()
        for job in self._jobs:
            job.result()

    @property
    def count(self) -> int:
        """Of the replies so far."""
        return sum(self._counts)

    def __str__(self) -> str:
        kinds = Counter(failure.message[:70] for failure in self.failures).most_common(3)
        return f"{len(self.failures)} errors in {self.count} requests" + (f" {dict(kinds)}" if kinds else "")

    def _work(self, number: int, seed: float) -> None:
        node, dice = self._nodes[number], random.Random(seed)
        deadline = time.monotonic() + MAXIMUM_SECONDS
        with closing(node.resp()) as client:
            while not self._is_over.wait(self._pause) and (start := time.monotonic()) < deadline:
                for reply in self._request(client, number, dice):
                    self._counts[number] += 1
                    if isinstance(reply, ErrorReply):
                        self.failures.append(Failure(reply.message, node.name, start))
