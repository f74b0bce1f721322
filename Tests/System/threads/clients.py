"""Client processes that only send prepared pipelines and time the replies, to keep the nodes busy."""

import multiprocessing
import time
from collections.abc import Sequence
from concurrent.futures import ProcessPoolExecutor
from contextlib import ExitStack, closing
from dataclasses import dataclass

from Tests.System.rig.memcached import MemcachedClient
from Tests.System.rig.resp import Endpoint, Reply, RESPClient

PROCESS_COUNT = 3
# The processes get their work and connect within this time, and then begin together.
PREPARATION_SECONDS = 0.015


@dataclass(frozen=True)
class Script:
    """What one connection sends."""

    endpoint: Endpoint
    is_memcached: bool
    # The bytes of each pipeline, and the number of its replies.
    pipelines: Sequence[tuple[bytes, int]]


@dataclass(frozen=True)
class Exchange:
    """One pipeline. All processes of a machine share the monotonic clock."""

    start: float
    end: float
    replies: Sequence[Reply]


class Clients(ProcessPoolExecutor):
    def __init__(self) -> None:
        super().__init__(PROCESS_COUNT, multiprocessing.get_context("spawn"))

    def play(self, scripts: Sequence[Script], process_count: int) -> list[list[Exchange]]:
        """Deals the scripts to so many processes, and returns the exchanges of each script."""
        begin = time.monotonic() + PREPARATION_SECONDS
        jobs = [self.submit(_play, scripts[number::process_count], begin) for number in range(process_count)]
        results = [job.result() for job in jobs]
        return [results[n % process_count][n // process_count] for n in range(len(scripts))]


def _play(scripts: Sequence[Script], begin: float) -> list[list[Exchange]]:
    """In each turn, sends a pipeline on every connection before it reads any reply."""
    exchanges: list[list[Exchange]] = [[] for _ in scripts]
    with ExitStack() as stack:
        clients = [MemcachedClient(s.endpoint) if s.is_memcached else RESPClient(s.endpoint) for s in scripts]
        for client in clients:
            stack.enter_context(closing(client))
        time.sleep(max(0, begin - time.monotonic()))
        for turn in zip(*(script.pipelines for script in scripts), strict=True):
            starts = []
            for client, (data, _) in zip(clients, turn, strict=True):
                starts.append(time.monotonic())
                client.socket.sendall(data)
            for client, (_, count), start, done in zip(clients, turn, starts, exchanges, strict=True):
                replies = [client.read() for _ in range(count)]
                done.append(Exchange(start, time.monotonic(), replies))
    return exchanges
