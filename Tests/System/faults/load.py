"""The light load of the fault suite: one client at each host, which reads, writes and deletes shared keys."""

import random
import threading
import time
from collections.abc import Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import closing
from dataclasses import dataclass

from Tests.System.faults.history import History
from Tests.System.faults.recorder import BALLAST, Recorder
from Tests.System.rig.cluster import Cluster
from Tests.System.rig.node import Node

MAXIMUM_SECONDS = 600
# A quarter of the requests go to so few keys. The others change rarely, so that damage to them stays visible.
HOT_KEY_COUNT = 50
BALLAST_SIZE = 4000


@dataclass(frozen=True)
class Mixture:
    key_count: int = 3000
    value_size: int = 100
    read_share: float = 0.5
    # Of each client, between two requests.
    pause_seconds: float = 0.01


class FaultLoad:
    def __init__(self, cluster: Cluster, history: History, dice: random.Random) -> None:
        self._cluster, self._history, self._dice = cluster, history, dice
        self._stop = threading.Event()
        self._threads = ThreadPoolExecutor(max_workers=16)
        self._clients: list[Future[None]] = []

    def start(self, names: Sequence[str], keys: Sequence[str], mixture: Mixture) -> None:
        for name in names:
            dice = random.Random(self._dice.random())
            self._clients.append(self._threads.submit(self._run, name, dice, keys, mixture))

    def close(self) -> None:
        """Waits for the open requests, and raises what a client has raised."""
        self._stop.set()
        self._threads.shutdown()
        for client in self._clients:
            client.result()

    def _run(self, name: str, dice: random.Random, keys: Sequence[str], mixture: Mixture) -> None:
        deadline = time.monotonic() + MAXIMUM_SECONDS
        with closing(Recorder(self._history, dice)) as recorder:
            while not self._stop.wait(mixture.pause_seconds) and time.monotonic() < deadline:
                if (node := self._node(name)) is None:
                    continue
                key = dice.choice(keys[:HOT_KEY_COUNT] if dice.random() < 0.25 else keys)
                if dice.random() < mixture.read_share:
                    recorder.read(node, [key])
                elif dice.random() < 0.25:
                    recorder.delete(node, [key])
                else:
                    recorder.write(node, [key], mixture.value_size)
                if self._history.evicts and dice.random() < 0.1:
                    recorder.write(node, [f"{BALLAST}{dice.random()}"], BALLAST_SIZE)

    def _node(self, name: str) -> Node | None:
        return next((node for node in self._cluster.nodes if node.name == name), None)
