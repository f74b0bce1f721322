"""A cluster in zones, on which one or more cases run."""

import binascii
import json
import random
import secrets
import tempfile
from collections.abc import Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from dataclasses import dataclass
from pathlib import Path
from typing import Self

from Tests.System.rig.cluster import LOCAL_READS, SLOT_COUNT, Cluster
from Tests.System.rig.network import Sandbox
from Tests.System.rig.node import Node, wait_for
from Tests.System.rig.resp import CheckError, Command
from Tests.System.rig.zoned_network import ZonedNetwork
from Tests.System.zones.load import Request, converse_together, random_key

COPIES = 3
# From this one-way delay on, the nodes get the profile `wan`.
WAN_MILLISECONDS = 75
# From this one on, a request that has crossed is slower than one that had to wait for a processor.
AUDIBLE_MILLISECONDS = 10
# The zone of the clients, and the host there that is left free for a join.
HOME, NEWCOMER = "a", "a9"


@dataclass(frozen=True)
class Variant:
    transport: str
    one_way_milliseconds: int

    def __str__(self) -> str:
        return f"{self.transport} {self.one_way_milliseconds} ms"

    @property
    def round_trip_seconds(self) -> float:
        return 2 * self.one_way_milliseconds / 1000

    @property
    def is_wan(self) -> bool:
        return self.one_way_milliseconds >= WAN_MILLISECONDS

    @property
    def is_audible(self) -> bool:
        """Whether the latency of a request tells that it has crossed."""
        return self.one_way_milliseconds >= AUDIBLE_MILLISECONDS

    @property
    def write_timeout_seconds(self) -> float:
        """The documented default."""
        return 2 if self.is_wan else 1


@dataclass(frozen=True)
class Layout:
    # The first letter of a name is its zone.
    names: tuple[str, ...]
    flags: tuple[str, ...] = ()


class Site:
    """Its nodes are launched together at the start of the `with` block, and are not waited for."""

    def __init__(self, sandbox: Sandbox, binaries: Path, variant: Variant, layout: Layout, seed: int) -> None:
        self.variant, self.layout = variant, layout
        self.dice = random.Random(seed)
        zones = {name: name[0] for name in (*layout.names, NEWCOMER)}
        self.network = ZonedNetwork(sandbox, zones, variant.one_way_milliseconds)
        self._binaries = binaries
        self._is_warm = False

    def __enter__(self) -> Self:
        with ExitStack() as stack:
            secret = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="gridcache-"))) / "secret"
            secret.touch(0o600)
            secret.write_text(secrets.token_hex(32))
            # The ports for clients are not on loopback, and ask for no password.
            flags = [*LOCAL_READS, "--insecure", "--network-type", self.variant.transport]
            flags += ["--network-secret-file", str(secret), *self.layout.flags]
            flags += ["--membership-profile", "wan"] if self.variant.is_wan else []
            stack.enter_context(self.network)
            self.cluster = stack.enter_context(Cluster(COPIES, flags))
            for name in self.layout.names:
                self.launch(name)
            self._stack = stack.pop_all()
        return self

    def __exit__(self, *_: object) -> None:
        self._stack.close()

    def launch(self, name: str) -> Node:
        address = self.network.address
        flags = ["--zone", name[0], "--local-address", address(name)]
        flags += ["--seed-addrs", ",".join(map(address, self.layout.names))]
        node = self.cluster.launch(name, self._binaries, flags, self.network.host(name))
        self.cluster.nodes = [*self.cluster.nodes, node]
        return node

    def settle(self) -> None:
        self.cluster.settle()
        wait_for("all nodes to be ready", lambda: all(node.is_ready() for node in self.cluster.nodes))

    def warm_up(self) -> None:
        """Once, settles the cluster and has its threads connect to their peers, which they do on demand."""
        if self._is_warm:
            return
        self.settle()
        scripts = [
            [Request(("DEL", random_key(self.dice, 16)), 0) for _ in range(8)]
            for _ in range(6 * len(self.cluster.nodes))
        ]
        converse_together(self.cluster.nodes, scripts)
        self.await_replication()
        self._is_warm = True

    def nodes_in(self, zone: str) -> list[Node]:
        return [node for node in self.cluster.nodes if node.name[0] == zone]

    def primaries(self) -> list[Node]:
        """The primary of each slot. Every slot must have an owner in every zone."""
        ring = json.loads(self.cluster.nodes[0].get("/v1/ring")[1])
        nodes = {node.name: node for node in self.cluster.nodes}
        primaries = []
        for first, last, indexes in ring["sections"]:
            owners = [ring["members"][index] for index in indexes]
            if {name[0] for name in owners} != {name[0] for name in nodes}:
                raise CheckError(f"slot {first} has no copy in some zone: its owners are {owners}")
            primaries += [nodes[owners[0]]] * (last - first + 1)
        return primaries

    def store(self, values: Mapping[bytes, bytes], command: Command = ("SET",)) -> None:
        """Writes new keys at their primaries, and waits for all copies. The key follows the first word."""
        primaries = self.primaries()
        shares: dict[Node, list[Command]] = {}
        for key, value in values.items():
            shares.setdefault(primaries[slot_of(key)], []).append((command[0], key, *command[1:], value))
        entry_count = self.cluster.total("entries") + COPIES * len(values)
        with ThreadPoolExecutor(len(shares)) as pool:
            list(pool.map(perform, shares, shares.values()))
        self.await_entries(entry_count)

    def await_entries(self, count: int) -> None:
        wait_for(f"{count} copies in the cluster", lambda: self.cluster.total("entries") >= count, 30)

    def await_replication(self) -> None:
        def is_idle(node: Node) -> bool:
            queues = (v for name, v in node.metrics().items() if name.startswith("replication_queue_length"))
            return not any(queues)

        wait_for("empty replication queues", lambda: all(map(is_idle, self.cluster.nodes)), 30)

    def save_logs(self, folder: Path) -> None:
        folder.mkdir(parents=True, exist_ok=True)
        for node in self.cluster.started:
            (folder / f"{node.name}.log").write_text(node.log)


def slot_of(key: bytes) -> int:
    """For a key without a hash tag."""
    return binascii.crc_hqx(key, 0) % SLOT_COUNT


def perform(node: Node, commands: Sequence[Command]) -> None:
    with closing(node.resp()) as client:
        client.perform(commands)
