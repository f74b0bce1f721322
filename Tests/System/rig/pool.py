"""The connections of one thread to all nodes."""

import itertools
import random

from Tests.System.rig.memcached import MemcachedClient
from Tests.System.rig.node import Node
from Tests.System.rig.resp import RESPClient

# Connections are dealt to a node's I/O threads in turn, so several of them reach several threads.
CONNECTIONS_PER_NODE = 3


class Pool:
    def __init__(self, dice: random.Random) -> None:
        self._dice = dice
        self._resp: dict[tuple[Node, int], list[RESPClient]] = {}
        self._memcached: dict[Node, list[MemcachedClient]] = {}

    def resp(self, node: Node, database: int = 0) -> RESPClient:
        if (node, database) not in self._resp:
            self._resp[node, database] = [node.resp(database) for _ in range(CONNECTIONS_PER_NODE)]
        return self._dice.choice(self._resp[node, database])

    def memcached(self, node: Node) -> MemcachedClient:
        if node not in self._memcached:
            self._memcached[node] = [node.memcached() for _ in range(CONNECTIONS_PER_NODE)]
        return self._dice.choice(self._memcached[node])

    def close(self) -> None:
        """Closes all connections; later requests open new ones."""
        for client in itertools.chain(*self._resp.values(), *self._memcached.values()):
            client.close()
        self._resp.clear()
        self._memcached.clear()
