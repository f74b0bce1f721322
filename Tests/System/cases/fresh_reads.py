"""By default, every kind of read sees a write through another node, also while members change."""

import random
import threading
import time
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from dataclasses import dataclass, field
from http import HTTPStatus

from Tests.System.cases.stage import Stage
from Tests.System.rig.cluster import Cluster
from Tests.System.rig.memcached import MemcachedClient
from Tests.System.rig.node import Node
from Tests.System.rig.resp import Argument, CheckError, Reply, RESPClient

VISITOR_COUNT, MAXIMUM_SECONDS = 4, 600
# Of each kind and visitor, so that each node is the primary of some.
SESSION_COUNT = 8
GET = "return redis.call('GET', KEYS[1])"


@dataclass(frozen=True)
class Server:
    """A web server's connections to its node."""

    node: Node
    resp: RESPClient
    memcached: MemcachedClient

    def call(self, *command: Argument) -> Reply:
        return self.resp.perform([command])[0]


@dataclass(frozen=True)
class Kind:
    """A way to store a number in a session, and to tell whether a read shows that number."""

    write: Callable[[Server, str, int], object]
    shows: Callable[[Server, str, int], bool]


def _set(server: Server, key: str, number: int) -> None:
    server.call("SETEX", key, 1440, number)


def _string(read: Callable[[Server, str], Reply]) -> Kind:
    return Kind(_set, lambda server, key, number: read(server, key) == b"%d" % number)


def _last(reply: Reply) -> Reply:
    return _last(reply[-1]) if isinstance(reply, list) and reply else reply


def _by_http(server: Server, key: str) -> Reply:
    status, body = server.node.get(f"/v1/keys/{key}")
    if status not in (HTTPStatus.OK, HTTPStatus.NOT_FOUND):
        raise CheckError(f"HTTP answered {status} {body}")
    return body.encode()


def _toggle(server: Server, key: str, number: int) -> None:
    server.call(*(("SET", key, number) if number % 2 else ("DEL", key)))


KINDS = {
    "GET": _string(lambda server, key: server.call("GET", key)),
    "MGET": _string(lambda server, key: _last(server.call("MGET", "other", key))),
    "GETRANGE": _string(lambda server, key: server.call("GETRANGE", key, 0, 20)),
    "pipeline": _string(lambda server, key: server.resp.perform([("GET", key)] * 3)[-1]),
    "EVAL": _string(lambda server, key: server.call("EVAL", GET, 1, key)),
    "EVAL_RO": _string(lambda server, key: server.call("EVAL_RO", GET, 2, key, "other")),
    "MULTI": _string(lambda server, key: _last(server.resp.perform([("MULTI",), ("GET", key), ("EXEC",)]))),
    "memcached": _string(lambda server, key: server.memcached.gets(key)[0]),
    "HTTP": _string(_by_http),
    "EXISTS": Kind(_toggle, lambda server, key, n: server.call("EXISTS", key) == n % 2),
    "TYPE": Kind(_toggle, lambda server, key, n: server.call("TYPE", key) == ("none", "string")[n % 2]),
    "TTL": Kind(
        lambda server, key, n: server.call("SETEX", key, n * 10_000, n),
        lambda server, key, n: round(server.resp.number("TTL", key) / 10_000) == n,
    ),
    "HGETALL": Kind(
        lambda server, key, n: server.call("HSET", key, "count", n),
        lambda server, key, n: server.call("HGETALL", key) == [b"count", b"%d" % n],
    ),
    "SUNION": Kind(
        lambda server, key, n: server.call("SADD", key, n),
        lambda server, key, n: (
            isinstance(union := server.call("SUNION", key, "other"), list) and len(union) == n
        ),
    ),
    "ZSCORE": Kind(
        lambda server, key, n: server.call("ZADD", key, n, "count"),
        lambda server, key, n: server.call("ZSCORE", key, "count") == b"%d" % n,
    ),
    "LLEN": Kind(
        lambda server, key, n: server.call("RPUSH", key, n),
        lambda server, key, n: server.call("LLEN", key) == n,
    ),
}


@dataclass
class Visitor:
    """Each request locks a session at some node, and reads there what the one before has stored."""

    name: str
    cluster: Cluster
    dice: random.Random
    reads: Counter[str] = field(default_factory=Counter)
    stale: Counter[str] = field(default_factory=Counter)
    errors: list[str] = field(default_factory=list)

    def run(self, is_over: threading.Event) -> None:
        servers: dict[Node, Server] = {}
        counts, generation, deadline = Counter[str](), 0, time.monotonic() + MAXIMUM_SECONDS
        with ExitStack() as stack:
            while not is_over.is_set() and time.monotonic() < deadline:
                kind = self.dice.choice(list(KINDS))
                key = f"{self.name}.{generation}.{kind}.{self.dice.randrange(SESSION_COUNT)}"
                for node in self.dice.choices(self.cluster.nodes, k=3):
                    try:
                        if node not in servers:
                            resp = stack.enter_context(closing(node.resp()))
                            servers[node] = Server(node, resp, stack.enter_context(closing(node.memcached())))
                        self._request(servers[node], kind, key, counts[key])
                        counts[key] += 1
                    except (CheckError, OSError) as error:
                        if not node.is_leaving:
                            self.errors.append(f"{kind} at {node.name}: {error}")
                        # The outcome is unknown, so the visitor begins new sessions.
                        generation += 1
                        break

    def _request(self, server: Server, kind: str, key: str, count: int) -> None:
        server.resp.expect("OK", "SET", f"{key}.lock", 1, "NX", "PX", 30_000)
        if count > 0:
            self.reads[kind] += 1
            self.stale[kind] += not KINDS[kind].shows(server, key, count)
        KINDS[kind].write(server, key, count + 1)
        server.resp.expect(1, "DEL", f"{key}.lock")


def sessions_in_rolling_restart(stage: Stage) -> None:
    """A node joins and all are replaced: no kind of read under a lock is stale."""
    cluster, is_over = stage.cluster(3), threading.Event()
    visitors = [Visitor(f"v{n}", cluster, random.Random(stage.dice.random())) for n in range(VISITOR_COUNT)]
    with ThreadPoolExecutor(len(visitors)) as threads:
        jobs = [threads.submit(visitor.run, is_over) for visitor in visitors]
        try:
            cluster.join("n3", stage.binaries)
            for node in list(cluster.nodes):
                cluster.leave(node)
                cluster.join(node.name, stage.binaries)
            cluster.settle()
        finally:
            is_over.set()
        for job in jobs:
            job.result()
    reads = sum((visitor.reads for visitor in visitors), Counter[str]())
    stale = sum((visitor.stale for visitor in visitors), Counter[str]())
    errors = [error for visitor in visitors for error in visitor.errors]
    stage.report(f"{reads.total()} reads of {len(reads)} kinds", holds=len(reads) == len(KINDS))
    stage.report(f"{stale.total()} stale {dict(stale)}", holds=not stale)
    stage.report(f"{len(errors)} errors {errors[:3]}", holds=not errors)
