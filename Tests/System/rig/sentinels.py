"""Nodes with Sentinel ports, and what a Sentinel client asks them."""

from collections.abc import Sequence
from contextlib import closing
from dataclasses import replace
from pathlib import Path

from Tests.System.rig.cluster import Cluster
from Tests.System.rig.node import ANY_PORT, LOOPBACK, Host, Node
from Tests.System.rig.ports import reserve_port
from Tests.System.rig.resp import CheckError, Command, Reply, RESPClient

LOCAL = "127.0.0.1"
NAME = "mymaster"


def connect(port: int, source: str = LOCAL) -> closing[RESPClient]:
    return closing(RESPClient((LOCAL, port), source=source))


def ask(port: int, command: Command, source: str = LOCAL) -> Reply:
    with connect(port, source) as client:
        return client.call(*command)


def master_port(sentinel: int, source: str = LOCAL) -> int:
    """0 while the Sentinel names no master."""
    match ask(sentinel, ("SENTINEL", "GET-MASTER-ADDR-BY-NAME", NAME), source):
        case [_, bytes() as port]:
            return int(port)
        case None:
            return 0
        case reply:
            raise CheckError(f"a Sentinel answered {reply!r}")


def says_master(port: int, source: str = LOCAL) -> bool:
    """Requires that ROLE, INFO and HELLO agree."""
    with connect(port, source) as client:
        role, info, hello = map(repr, client.pipeline([("ROLE",), ("INFO", "replication"), ("HELLO",)]))
    claims = {role.startswith("[b'master'"), "role:master" in info, "b'role', b'master'" in hello}
    if len(claims) > 1:
        raise CheckError(f"the roles differ: {role}, {info}, {hello}")
    return claims.pop()


class SentinelNodes:
    """Nodes that keep their ports when they restart. `port_name` is the port that their Sentinels name."""

    def __init__(self, cluster: Cluster, binaries: Path, *, has_data_port: bool = True) -> None:
        self.cluster = cluster
        self.port_name = "sentinel_data" if has_data_port else "resp"
        self._binaries = binaries
        self._ports: dict[str, tuple[int, int, int]] = {}

    def start(self, count: int) -> None:
        for number in range(count):
            self.join(f"n{number}")
        self.cluster.settle()

    def join(self, name: str, address: str = ANY_PORT, host: Host = LOOPBACK) -> Node:
        if name not in self._ports:
            self._ports[name] = reserve_port(), reserve_port(), reserve_port()
        resp, sentinel, data = self._ports[name]
        flags = ["--resp-sentinel-addr", f"{LOCAL}:{sentinel}"]
        if self.port_name != "resp":
            flags += ["--resp-sentinel-data-addr", f"{LOCAL}:{data}"]
        return self.cluster.join(name, self._binaries, address, replace(host, resp_port=resp), flags)

    def restart(self, node: Node) -> None:
        self.cluster.leave(node)
        self.join(node.name, node.address)
        self.cluster.settle()

    @property
    def sentinels(self) -> list[int]:
        return [node.port("sentinel") for node in self.cluster.nodes]

    def master(self, source: str = LOCAL, sentinels: Sequence[int] = ()) -> Node:
        """The node that all Sentinels name, or the given ones."""
        named = {master_port(port, source) for port in sentinels or self.sentinels}
        for node in self.cluster.nodes:
            if named == {node.port(self.port_name)}:
                return node
        raise CheckError(f"the Sentinels name the ports {sorted(named)} to {source}")

    def claimants(self, source: str = LOCAL) -> list[str]:
        """The nodes that call themselves the master."""
        return [node.name for node in self.cluster.nodes if says_master(node.port(self.port_name), source)]
