"""What the applications connect to: the nodes of a cluster, or one Redis and one memcached."""

from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager
from dataclasses import dataclass
from pathlib import Path

from Tests.System.clients import references
from Tests.System.clients.references import HOST
from Tests.System.rig.cluster import Cluster
from Tests.System.rig.memcached import MemcachedClient
from Tests.System.rig.resp import CheckError, RESPClient

# For each key there is a primary, two other owners, and a node without a copy.
NODE_COUNT = 4
COPY_COUNT = 3


@dataclass(frozen=True)
class Backend:
    name: str
    redis_ports: Sequence[int]
    memcached_ports: Sequence[int]

    def ports(self, client: str) -> Sequence[int]:
        """The ports for a PHP driver, whose name starts with that of its protocol."""
        return self.redis_ports if client.startswith("redis") else self.memcached_ports

    def flush(self) -> None:
        with closing(MemcachedClient((HOST, self.memcached_ports[0]))) as memcached:
            if (reply := memcached.call("flush_all")) != "OK":
                raise CheckError(f"flush_all was answered with {reply!r}")
        with closing(self._redis()) as redis:
            redis.expect("OK", "FLUSHALL")

    def await_replication(self) -> None:
        """Stands for the pause between two actions of a person, however slow the machine is.

        A published message arrives once every write acknowledged before it is visible at every node.
        """
        with closing(self._redis()) as subscriber, closing(self._redis()) as publisher:
            subscriber.expect([b"subscribe", b"barrier", 1], "SUBSCRIBE", "barrier")
            publisher.number("PUBLISH", "barrier", "")
            if (message := subscriber.read()) != [b"message", b"barrier", b""]:
                raise CheckError(f"a subscriber received {message!r}")

    def _redis(self) -> RESPClient:
        return RESPClient((HOST, self.redis_ports[0]))


@contextmanager
def reference() -> Iterator[Backend]:
    with references.redis_server() as redis, references.memcached() as memcached:
        yield Backend("the reference", [redis] * NODE_COUNT, [memcached] * NODE_COUNT)


@contextmanager
def cluster(binaries: Path) -> Iterator[Backend]:
    with Cluster(COPY_COUNT) as running:
        running.start(binaries, NODE_COUNT)
        yield Backend(
            "gridcached",
            [node.port("resp") for node in running.nodes],
            [node.port("memcached") for node in running.nodes],
        )
        for node in running.nodes:
            node.require_alive()
