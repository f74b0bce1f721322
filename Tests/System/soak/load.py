"""The load of the soak: every feature in every turn, over connections that stay and ones that come and go."""

import random
from collections.abc import Sequence
from contextlib import closing

from Tests.System.rig.listener import Listener
from Tests.System.rig.node import Node
from Tests.System.rig.pool import Pool
from Tests.System.rig.resp import CheckError, Command, ErrorReply, encode
from Tests.System.soak import churn

# Far more than fits into memory, so eviction never stops.
COLD_KEY_COUNT = 200_000
HOT_KEY_COUNT = 200
LOADED_KEY_COUNT, TAG_COUNT = 300, 7
SCRIPT = "redis.call('SET', KEYS[1], ARGV[1], 'EX', 5) return redis.call('INCR', KEYS[2])"


class SoakLoad:
    def __init__(self, nodes: Sequence[Node], seed: int) -> None:
        self.operation_count = 0
        # How often a loader won a lease, found it taken, or found a value.
        self.loads = dict.fromkeys(("leases", "waits", "hits"), 0)
        self._nodes, self._dice = nodes, random.Random(seed)
        self._pool = Pool(self._dice)
        self._turn = 0
        # Half of it compresses.
        self._large = self._dice.randbytes(1500) + b"compressible" * 125
        tracking: list[Command] = [("HELLO", 3), ("CLIENT", "TRACKING", "on", "BCAST", "PREFIX", "hot:")]
        self.listeners = [
            listener
            for node in nodes
            for listener in (
                Listener(node, tracking, b"invalidate"),
                Listener(node, [("SUBSCRIBE", "news")], b"message"),
                Listener(node, [("PSUBSCRIBE", "__keyevent@0__:e*")], b"evicted"),
            )
        ]
        for turn in range(churn.FILLING_TURN_COUNT):
            self._send(nodes[0], churn.commands(turn))

    def run(self, operation_count: int) -> None:
        goal = self.operation_count + operation_count
        while self.operation_count < goal:
            self._turn += 1
            node = self._nodes[self._turn % len(self._nodes)]
            self._send(node, [command for _ in range(10) for command in self._mixture()])
            self._send(node, self._programs())
            self._send(node, churn.commands(churn.FILLING_TURN_COUNT + self._turn - 1))
            self._use_memcached(node)
            self._load(node)
            self._visit(node)
            if self._turn % 50 == 0:
                self._scrape(node)

    def close(self) -> None:
        self._pool.close()
        for listener in self.listeners:
            listener.close()

    def _hot(self) -> str:
        return f"hot:{self._dice.randrange(HOT_KEY_COUNT)}"

    def _cold(self) -> str:
        return f"cold:{self._dice.randrange(COLD_KEY_COUNT)}"

    def _mixture(self) -> list[Command]:
        hot, cold = self._hot, self._cold
        return [
            *(("GET", hot()) for _ in range(10)),
            *(("SET", cold(), self._large) for _ in range(3)),
            ("SET", hot(), self._turn),
            ("SET", cold(), "brief", "PX", 200),
            ("MGET", hot(), cold(), cold()),
            ("MSET", cold(), "a", cold(), "b"),
            ("EXPIRE", hot(), 60),
            ("INCR", f"count:{self._dice.randrange(100)}"),
            ("DEL", cold(), hot()),
            ("PUBLISH", "news", self._turn),
        ]

    def _programs(self) -> list[Command]:
        first, second = (f"{{{self._turn % 500}}}{name}" for name in ("value", "count"))
        return [
            ("EVAL", SCRIPT, 2, first, second, self._turn),
            # A script that no node has seen before.
            ("EVAL", f"return {self._turn}", 0),
            ("WATCH", first),
            ("MULTI",),
            ("SET", first, "x"),
            ("INCR", second),
            ("EXEC",),
            ("TAG.SET", self._cold(), "tagged", "TAGS", f"tag:{self._turn % TAG_COUNT}"),
        ]

    def _send(self, node: Node, commands: Sequence[Command]) -> None:
        for command, reply in zip(commands, self._pool.resp(node).pipeline(commands), strict=True):
            if isinstance(reply, ErrorReply):
                raise CheckError(f"{command[0]!s} at {node.name}: {reply.message}")
        self.operation_count += len(commands)

    def _use_memcached(self, node: Node) -> None:
        key = self._cold()
        with closing(node.memcached()) as client:
            replies = [client.call(f"set {key} 5 60 1", b"1"), client.call(f"incr {key} 1")]
            client.gets(key)
        if any(isinstance(reply, ErrorReply) for reply in replies):
            raise CheckError(f"memcached at {node.name}: {replies}")
        self.operation_count += 3

    def _load(self, node: Node) -> None:
        """Gets a value or its lease. Some loaders never store a value, and some values are marked stale."""
        client, key = self._pool.memcached(node), f"loaded:{self._dice.randrange(LOADED_KEY_COUNT)}"
        replies = [client.call(f"mg {key} c N2")]
        flags = {word[0]: word[1:] for word in str(replies[0]).split()[1:]}
        self.loads["leases" if "W" in flags else "waits" if "Z" in flags else "hits"] += 1
        if "W" in flags and self._dice.random() < 0.8:
            replies.append(client.call(f"ms {key} {len(self._large)} T20 C{flags['c']}", self._large))
        elif self._dice.random() < 0.3:
            replies.append(client.call(f"md {key}{self._dice.choice(['', ' I T5'])}"))
        if any(isinstance(reply, ErrorReply) for reply in replies):
            raise CheckError(f"a loader at {node.name}: {replies}")
        self.operation_count += len(replies)

    def _visit(self, node: Node) -> None:
        """A client registers for something under names of its own, and goes away without cleaning up."""
        name = f"visitor:{self._turn}"
        visits: list[list[Command]] = [
            [("HELLO", 3), ("CLIENT", "TRACKING", "on"), ("GET", name), ("GET", self._hot())],
            [("HELLO", 3), ("CLIENT", "TRACKING", "on", "BCAST", "PREFIX", name)],
            [("SUBSCRIBE", name, "news"), ("PSUBSCRIBE", f"{name}:*")],
            [("CLIENT", "SETNAME", name), ("WATCH", name), ("MULTI",), ("SET", name, self._large)],
            [("MONITOR",)],
        ]
        commands = self._dice.choice(visits)
        with closing(node.resp()) as client:
            client.socket.sendall(b"".join(map(encode, commands)))
            if (line := client.read_line()).startswith(b"-"):
                raise CheckError(f"{commands[0][0]!s} at {node.name}: {line.decode()}")
        self.operation_count += len(commands)

    def _scrape(self, node: Node) -> None:
        node.metrics()
        if not node.is_ready():
            raise CheckError(f"{node.name} is not ready")
        self._send(node, [("INFO", "all"), ("SCAN", 0, "COUNT", 100), ("CLIENT", "LIST")])
        self._send(node, [("TAG.INVALIDATE", f"tag:{self._turn % TAG_COUNT}")])
