"""Cases of the masters that Sentinel clients are given. A client's host is its loopback address."""

import socket
import ssl
import tempfile
import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from pathlib import Path

from Tests.System.cases.stage import Stage
from Tests.System.deployment.clients import Client
from Tests.System.rig.cluster import Cluster
from Tests.System.rig.node import LOOPBACK, Node, wait_for
from Tests.System.rig.pause import paused
from Tests.System.rig.resp import CheckError, ErrorReply, RESPClient
from Tests.System.rig.sentinels import LOCAL, NAME, SentinelNodes, ask, connect, master_port, says_master
from Tests.System.rig.wall_clock import CACHE_SECONDS, WallClock
from Tests.System.snapshots.authority import Authority

FAILOVER = ("SENTINEL", "FAILOVER", NAME)


def _start(stage: Stage, *flags: str, count: int = 3, has_data_port: bool = True) -> SentinelNodes:
    cluster = stage.enter_context(Cluster(2, ["--http-drain-delay", "500ms", *flags]))
    nodes = SentinelNodes(cluster, stage.binaries, has_data_port=has_data_port)
    nodes.start(count)
    return nodes


def _hosts(count: int) -> list[str]:
    return [f"127.1.{number // 250}.{number % 250 + 1}" for number in range(count)]


def _masters(nodes: SentinelNodes, hosts: list[str]) -> list[str]:
    with ThreadPoolExecutor(8) as pool:
        return [node.name for node in pool.map(nodes.master, hosts)]


def _is_closed(client: RESPClient) -> bool:
    try:
        client.call("PING")
    except ConnectionError:
        return True
    return False


def sentinel_stickiness(stage: Stage) -> None:
    """In a rolling restart each of 1,000 hosts moves only when its node goes; a failover spreads them."""
    nodes, hosts = _start(stage), _hosts(stage.vary(1_000))
    first = masters = _masters(nodes, hosts)
    for node in nodes.cluster.nodes:
        nodes.restart(node)
        before, masters = masters, _masters(nodes, hosts)
        wrong = sum((old != new) != (old == node.name) for old, new in zip(before, masters, strict=True))
        stage.report(f"after {node.name}: {dict(Counter(masters))}, {wrong} wrong moves", holds=not wrong)
    wrong = sum(nodes.claimants(host) != [name] for host, name in zip(hosts[:50], masters, strict=False))
    stage.report(f"{wrong} of 50 hosts find another node than their master in that role", holds=not wrong)
    ask(nodes.sentinels[0], FAILOVER)
    time.sleep(1)
    masters = _masters(nodes, hosts)
    stage.report(f"after the failover: {dict(Counter(masters))}", holds=masters == first)


def sentinel_plain_port(stage: Stage) -> None:
    """Without a data port, a node is a replica only to the hosts that it has lost, and takes their writes."""
    nodes = _start(stage, has_data_port=False)
    host, plain_host = _hosts(2)
    former = nodes.master(host)
    moved = stage.enter_context(connect(former.port("resp"), host))
    plain = stage.enter_context(connect(former.port("resp"), plain_host))
    former.put("/v1/drain", b"")
    wait_for("another master", lambda: master_port(nodes.sentinels[0], host) != former.port("resp"), 5)
    closed = [_is_closed(moved), _is_closed(plain)]
    stage.report(f"closed for the Sentinel client and the plain one: {closed}", holds=closed == [True, False])
    nodes.restart(former)
    claimants = [nodes.claimants(host), nodes.claimants(plain_host)]
    holds = former.name not in claimants[0] and list(map(len, claimants)) == [2, 3]
    stage.report(f"{former.name} was the master; the two find {claimants}", holds=holds)
    reply = ask(former.port("resp"), ("SET", "key", "value"), host)
    stage.report(f"a write at the former master: {reply!r}", holds=reply == "OK")


class ResendingClient:
    """Like go-redis, it closes busy connections to a former master, and resends unanswered pipelines."""

    DEPTH = 3

    def __init__(self, sentinel: int) -> None:
        self.is_done = False
        self.switch_count = 0
        self._sentinel = sentinel
        self._connections: dict[str, RESPClient] = {}

    def listen(self, subscriber: RESPClient) -> None:
        with suppress(OSError):
            while isinstance(event := subscriber.read(), list) and isinstance(event[2], bytes):
                self.switch_count += 1
                for connection in list(self._connections.values()):
                    with suppress(OSError):
                        if connection.socket.getpeername()[1] != int(event[2].split()[-1]):
                            connection.socket.shutdown(socket.SHUT_RDWR)

    def count(self, key: str) -> tuple[int, int]:
        """Returns how many pipelines were answered, and how many of those found a wrong count."""
        answered, wrong, value = 0, 0, 0
        while not self.is_done:
            with suppress(OSError), connect(master_port(self._sentinel)) as connection:
                self._connections[key] = connection
                while not self.is_done:
                    last = connection.pipeline([("INCR", key)] * self.DEPTH)[-1]
                    answered, wrong = answered + 1, wrong + (last != value + self.DEPTH)
                    value = last if isinstance(last, int) else value
        return answered, wrong


def sentinel_handover(stage: Stage) -> None:
    """A client that resends its commands at a switch has none applied twice in ten drains."""
    nodes = _start(stage)
    client = ResendingClient(nodes.sentinels[0])
    subscriber = stage.enter_context(connect(nodes.sentinels[1]))
    subscriber.call("SUBSCRIBE", "+switch-master")
    threading.Thread(target=client.listen, args=[subscriber], daemon=True).start()
    stage.callback(subscriber.socket.shutdown, socket.SHUT_RDWR)
    with ThreadPoolExecutor(8) as pool:
        counters = [pool.submit(client.count, f"counter:{number}") for number in range(8)]
        try:
            for _ in range(10):
                _drain_master(nodes)
        finally:
            client.is_done = True
    answered, wrong = map(sum, zip(*(counter.result() for counter in counters), strict=True))
    stage.report(f"{wrong} of {answered} pipelines find a wrong count", holds=answered > 0 and not wrong)
    stage.report(f"{client.switch_count} switches", holds=client.switch_count == 10)


def sentinel_late_close(stage: Stage) -> None:
    """Jedis and subscribers, which resend nothing, learn of a switch before their connections close."""
    nodes = _start(stage)
    master = nodes.master()
    jedis, subscriber, other = (stage.enter_context(connect(master.port(nodes.port_name))) for _ in range(3))
    jedis.expect("OK", "CLIENT", "SETINFO", "LIB-NAME", "jedis")
    subscriber.call("SUBSCRIBE", "news")
    listener = stage.enter_context(connect(nodes.sentinels[0]))
    listener.call("SUBSCRIBE", "+switch-master")
    master.put("/v1/drain", b"")
    listener.read()
    # node-redis leaves such a command behind, and sends it to the next master.
    with connect(master.port(nodes.port_name)) as abandoned:
        abandoned.socket.sendall(b"INCR resent\r\n")
    closed = [_is_closed(client) for client in (jedis, subscriber, other)]
    stage.report(f"closed at the switch: {closed}", holds=closed == [False, False, True])
    wait_for("the end of their connections", lambda: _is_closed(jedis) and _is_closed(subscriber), 5)
    value = ask(master.port("resp"), ("GET", "resent"))
    stage.report(f"an abandoned INCR has left {value!r}", holds=value is None)


def _drain_master(nodes: SentinelNodes) -> None:
    """A blocked client has to be closed too, and one that has gone must not matter."""
    master = nodes.master()
    port = master.port(nodes.port_name)
    with connect(port) as blocked:
        blocked.socket.sendall(b"BLPOP queue 0\r\n")
        time.sleep(0.3)
        with connect(port) as gone:
            gone.socket.sendall(b"GET key\r\n*2\r\n$3\r\nGET")
            master.put("/v1/drain", b"")
        blocked.socket.settimeout(3)
        if blocked.socket.recv(1):
            raise CheckError("a blocked client got a reply")
    wait_for("another master", lambda: master_port(nodes.sentinels[0]) != port, 5)
    time.sleep(0.2)
    master.delete("/v1/drain")
    time.sleep(0.1)


def sentinel_busy_client(stage: Stage) -> None:
    """A client that never pauses is moved too, with a reply for each command that was executed."""
    nodes = _start(stage)
    master, replies, end = nodes.master(), 0, time.monotonic() + 10
    client = stage.enter_context(connect(master.port(nodes.port_name)))
    request = b"INCR counter\r\n"
    client.socket.sendall(request * 200)
    with suppress(ConnectionError):
        while time.monotonic() < end:
            replies += isinstance(client.read(), int)
            client.socket.sendall(request)
            if replies == 1_000:
                master.put("/v1/drain", b"")
    stage.report("the connection is closed", holds=time.monotonic() < end)
    time.sleep(0.5)
    count = ask(nodes.master().port(nodes.port_name), ("GET", "counter"))
    stage.report(f"{replies} replies, and the counter is {count!r}", holds=count == b"%d" % replies)


def sentinel_frozen_node(stage: Stage) -> None:
    """A node that was frozen, or whose clock steps, takes no host back and moves no other one."""
    clock = WallClock(Path(stage.enter_context(tempfile.TemporaryDirectory(prefix="gridcache-"))))
    nodes, hosts = _start(stage), _hosts(40)
    frozen = nodes.cluster.nodes[0]
    nodes.join("odd", host=clock.install(LOOPBACK))
    nodes.cluster.settle()
    first = _masters(nodes, hosts)
    for host in hosts:
        stage.enter_context(connect(frozen.port("sentinel"), host)).call("SUBSCRIBE", "+switch-master")
    lost = hosts[first.index(frozen.name)]
    connection = stage.enter_context(connect(frozen.port(nodes.port_name), lost))
    connection.call("PING")
    others = nodes.sentinels[1:]
    with paused(frozen):
        ports = {frozen.port(nodes.port_name), 0}
        wait_for("another master", lambda: all(master_port(each, lost) not in ports for each in others), 15)
        time.sleep(5)
        moved = [nodes.master(host, others).name for host in hosts]
    nodes.cluster.settle()
    wrong = sum((old != new) != (old == frozen.name) for old, new in zip(first, moved, strict=True))
    wrong += sum(old != new for old, new in zip(moved, _masters(nodes, hosts), strict=True))
    stage.report(f"{wrong} wrong moves; masters: {nodes.claimants(lost)}", holds=not wrong)
    stage.report("the frozen master closes its client", holds=_is_closed(connection))
    for offset in (7_200, -7_200, 0):
        clock.set_offset(offset)
        time.sleep(CACHE_SECONDS + 1)
        stage.report(f"the clock is off by {offset} s", holds=_masters(nodes, hosts) == moved)


def sentinel_behind_proxy(stage: Stage) -> None:
    """A master that sees only the address of a mesh's proxy does not call itself a replica."""
    nodes, proxies = _start(stage), ("127.0.0.6", LOCAL)
    for proxy in proxies:
        nodes.master(proxy)
    ports = {nodes.master(host).port(nodes.port_name) for host in _hosts(30)}
    wrong = sum(not says_master(port, proxy) for port in ports for proxy in proxies)
    stage.report(f"{len(ports)} masters deny their role {wrong} times", holds=len(ports) == 3 and not wrong)


def sentinel_with_tls(stage: Stage) -> None:
    """With TLS and users a drain moves the client, and only an administrator may ask for a failover."""
    folder = Path(stage.enter_context(tempfile.TemporaryDirectory(prefix="gridcache-"))) / "tls"
    context = ssl.create_default_context(cafile=Authority(folder).file)
    users = stage.temporary_file("user app on >app ~* +@all -@admin +role\nuser admin on >admin ~* +@all\n")
    certificate = ("--resp-tls-certificate-file", f"{folder}/server.pem")
    nodes = _start(
        stage,
        *certificate,
        "--resp-tls-key-file",
        f"{folder}/server.key",
        "--resp-users-file",
        users,
        "--insecure",
        "true",
    )

    def log_in(node: Node, port_name: str, user: str = "app") -> RESPClient:
        client = stage.enter_context(closing(Client((LOCAL, node.port(port_name)), (context, LOCAL))))
        client.expect("OK", "AUTH", user, user)
        return client

    sentinel = log_in(nodes.cluster.nodes[0], "sentinel")
    named = sentinel.call("SENTINEL", "GET-MASTER-ADDR-BY-NAME", NAME)
    master = next(node for node in nodes.cluster.nodes if str(node.port(nodes.port_name)) in repr(named))
    replies = [sentinel.call(*FAILOVER), log_in(master, "sentinel", "admin").call(*FAILOVER)]
    stage.report(f"failovers: {replies}", holds=isinstance(replies[0], ErrorReply) and replies[1] == "OK")
    connection = log_in(master, nodes.port_name)
    sentinel.call("SUBSCRIBE", "+switch-master")
    master.put("/v1/drain", b"")
    stage.report(f"{sentinel.read()!r}", holds=_is_closed(connection))
    role = repr(log_in(master, nodes.port_name).call("ROLE"))
    stage.report(f"the former master: {role}", holds="slave" in role)


def drained_slot_map(stage: Stage) -> None:
    """A drained node leaves the slot maps and redirects only cluster clients, until it resumes."""
    cluster = stage.cluster(3, ("--resp-cluster", "true"))
    drained, other = cluster.nodes[0], stage.client(cluster.nodes[1])
    plain, follower = stage.client(drained), stage.client(drained)
    follower.call("CLUSTER", "SLOTS")

    def is_listed() -> bool:
        return f":{drained.port('resp')}@" in repr(other.call("CLUSTER", "NODES"))

    def error_count(client: RESPClient) -> int:
        return sum(isinstance(client.call("GET", f"key:{number}"), ErrorReply) for number in range(50))

    for _ in range(2):
        drained.put("/v1/drain", b"")
        wait_for("a map without the drained node", lambda: not is_listed(), 5)
        time.sleep(0.3)
        counts = [error_count(plain), error_count(follower)]
        stage.report(f"redirections of a plain and a cluster client: {counts}", holds=counts == [0, 1])
        drained.delete("/v1/drain")
        wait_for("a map with the node", is_listed, 5)
