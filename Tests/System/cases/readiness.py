"""Cases in which a node could call itself ready, safe to stop or fully replicated too early."""

import json
import socket
import tempfile
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace

from Tests.System.cases.stage import Stage
from Tests.System.rig.cluster import Cluster
from Tests.System.rig.network import PEER_PORT, Network
from Tests.System.rig.node import Node, wait_for

NAMES = ("a", "b", "c", "d")


class _Supervisor:
    """Receives what a node tells systemd."""

    def __init__(self, stage: Stage) -> None:
        self.path = stage.enter_context(tempfile.TemporaryDirectory(prefix="gridcache-")) + "/notify"
        self._socket = stage.enter_context(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        self._socket.bind(self.path)
        self._socket.setblocking(False)
        self._news = b""

    def has_heard(self, news: str) -> bool:
        with suppress(BlockingIOError):
            for _ in range(1000):
                self._news += self._socket.recv(4096)
        return news.encode() in self._news


def _hosts(stage: Stage, copies: int, transport: str) -> tuple[Network, Cluster]:
    """Nodes listen on all addresses of their hosts, as with the files of `gridctl init`."""
    network = stage.network(NAMES)
    flags = ["--network-bind-addr", f"0.0.0.0:{PEER_PORT}", "--network-type", transport]
    flags += ["--network-secret-file", stage.temporary_file(stage.dice.randbytes(32).hex())]
    flags += ["--insecure", "--io-threads", "1", "--handoff-mb-per-sec", "1"]
    return network, stage.enter_context(Cluster(copies, flags))


def _seeds(cluster: Cluster) -> list[str]:
    return ["--seed-addrs", ",".join(node.address for node in cluster.nodes)]


def late_network(stage: Stage) -> None:
    """A node finds its cluster after founding its own: no miss, and unready until it has synced."""
    network, cluster = _hosts(stage, 2, "tcp")
    for name in NAMES[:2]:
        cluster.join(name, stage.binaries, network.address(name), network.host(name))
    keys = [f"key:{number}" for number in range(stage.vary(10_000))]
    stage.client(cluster.nodes[0]).store(keys, stage.dice.randbytes(1000))
    for name, minimum in (("c", 2), ("d", 1)):
        network.partition([name])
        flags = ["--local-address", network.address(name), "--min-initial-members", str(minimum)]
        supervisor, host = _Supervisor(stage), network.host(name)
        host = replace(host, launcher=(*host.launcher, "/usr/bin/env", f"NOTIFY_SOCKET={supervisor.path}"))
        late = cluster.launch(name, stage.binaries, [*flags, *_seeds(cluster)], host)
        # A node that need not wait for others has told systemd already that it is ready.
        _merge(stage, network, cluster, late, keys, supervisor if minimum > 1 else None)


def _merge(
    stage: Stage,
    network: Network,
    cluster: Cluster,
    late: Node,
    keys: Sequence[str],
    supervisor: _Supervisor | None,
) -> None:
    wait_for("a cluster of its own", lambda: "node.alone" in late.log)
    client = stage.client(late)

    def signals() -> list[bool]:
        announced = [supervisor.has_heard("READY=1")] if supervisor else []
        return [*announced, late.metrics()["ready"] == 1, client.info()["ready"] == "1", late.is_ready()]

    owned = late.metrics()["owned_slots"]
    network.heal()
    wait_for("the merge", lambda: late.metrics()["owned_slots"] < owned)
    is_safe = _is_safe_to_stop(cluster.nodes[0])
    is_ready, found = any(signals()), client.count_present(keys[::20])
    figure = f"{late.name} at the merge: ready {is_ready}, another safe to stop {is_safe}, {found} keys found"
    stage.report(figure, holds=not is_ready and not is_safe and found == len(keys[::20]))
    wait_for(f"{late.name} to be ready", lambda: any(signals()))
    held = late.metrics()["entries"]
    cluster.nodes = [*cluster.nodes, late]
    cluster.settle()
    expected = late.metrics()["entries"]
    wait_for("every signal to say so", lambda: all(signals()))
    stage.report(f"{late.name} is ready with {held:.0f} of {expected:.0f} keys", holds=held == expected)


def wrong_addresses(stage: Stage) -> None:
    """A node with an address that no host has is reported; one with another node's address stays out."""
    for transport in stage.transports:
        _misaddress(stage, transport)
        stage.close()


def _misaddress(stage: Stage, transport: str) -> None:
    network, cluster = _hosts(stage, 2, transport)
    first, original = (
        cluster.join(name, stage.binaries, network.address(name), network.host(name)) for name in NAMES[:2]
    )
    flags = ["--local-address", network.address("c").replace(":", "3:"), *_seeds(cluster)]
    typo = cluster.launch("c", stage.binaries, flags, network.host("c"))
    flags = ["--local-address", original.address, "--seed-addrs", first.address]
    copy = cluster.launch(original.name, stage.binaries, flags, network.host("d"))
    wait_for("both to name the cause", lambda: all("node.wrong_address" in each.log for each in (typo, copy)))
    wait_for("the node with the typo to join", typo.is_ready)
    members = json.loads(first.get("/v1/load")[1])["members"]
    wrong = {member["name"]: member.get("is_address_wrong") for member in members}
    stage.report(f"{transport}: wrong addresses {wrong}", holds=wrong == {"a": False, "b": False, "c": True})
    answer = copy.get("/readyz")[1].strip()
    stage.report(f"{transport}: the copy says {answer!r}", holds="another process, 'b'," in answer)
    is_quiet = not any(event in original.log for event in ("link.refused", "node.wrong_address"))
    stage.report(f"{transport}: the original goes on", holds=original.is_ready() and is_quiet)


def missing_replicas(stage: Stage) -> None:
    """After a crash every member, a later one too, counts the missing replica until the node is forgotten."""
    cluster = stage.cluster(3, copies=4)
    first, crashed = cluster.nodes[0], cluster.nodes[2]
    stage.report("none is missing at first", holds=cluster.total("missing_replicas") == 0)
    cluster.kill(crashed)
    cluster.settle()
    later = cluster.join("later", stage.binaries)
    cluster.settle()
    for node in (first, later):
        sync = json.loads(node.get("/v1/load")[1])["sync"]
        holds = not sync["is_complete"] and sync["replicas"] == len(cluster.nodes)
        is_counted = node.metrics()["missing_replicas"] == 1
        stage.report(f"{node.name}: {sync['obstacles']}", holds=holds and is_counted)
    first.delete(f"/v1/members/{crashed.name}")
    wait_for("the end of the wait", lambda: cluster.total("missing_replicas") == 0)


def unfinished_restart(stage: Stage) -> None:
    """A node that has left for a restart counts as missing until it returns or is forgotten.

    That holds also at a process that has started since.
    """
    cluster = stage.cluster(3, copies=3)
    for returns in (True, False):
        first, restarting = cluster.nodes[0], cluster.nodes[2]
        wait_for("a safe stop", lambda: all(map(_is_safe_to_stop, cluster.nodes)))
        cluster.leave(restarting, for_restart=True)
        wait_for("both to count the missing replica", lambda: cluster.total("missing_replicas") == 2)
        cluster.leave(second := cluster.nodes[1])
        cluster.join(second.name, stage.binaries)
        cluster.settle()
        for node in cluster.nodes:
            sync = json.loads(node.get("/v1/load")[1])["sync"]
            holds = not sync["is_complete"] and sync["missing_replicas"] == 1
            stage.report(f"{node.name}: {sync['obstacles']}", holds=holds)
        if returns:
            cluster.join(restarting.name, stage.binaries)
        else:
            first.delete(f"/v1/members/{restarting.name}")
        wait_for("the end of the wait", lambda: cluster.total("missing_replicas") == 0)


def _is_safe_to_stop(node: Node) -> bool:
    return bool(json.loads(node.get("/v1/safe-to-stop")[1])["is_safe"])
