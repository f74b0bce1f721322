"""Checks on four nodes with two copies what Redis clients rely on beyond single commands."""

import socket
import stat
import tempfile
import time
from pathlib import Path

from Tests.System.rig import program
from Tests.System.rig.cluster import Cluster
from Tests.System.rig.node import ANY_PORT, LOOPBACK, Node, wait_for
from Tests.System.rig.pause import pause
from Tests.System.rig.resp import CheckError, ErrorReply, Reply, RESPClient, encode

KEYS = [f"key:{number}" for number in range(200)]
# After so long without a message no more is expected.
QUIET_SECONDS = 0.5


def require(what: str, found: object, expected: object) -> None:
    if found != expected:
        raise CheckError(f"{what}: {found!r:.300}, not {expected!r:.300}")


def listen(node: Node, channel: str) -> RESPClient:
    client = node.resp()
    client.call("SUBSCRIBE", channel)
    return client


def take_messages(listener: RESPClient) -> list[Reply]:
    """The contents of the messages that have come so far."""
    listener.socket.sendall(encode(["PING"]))
    contents: list[Reply] = []
    for _ in range(100_000):
        match listener.read():
            case [b"message", _, content]:
                contents.append(content)
            case _:
                break
    return contents


def hear(listeners: list[RESPClient], count: int) -> list[list[str]]:
    """Waits for `count` messages in all, and a while for any that are too many."""
    heard: list[list[str]] = [[] for _ in listeners]

    def has_all() -> bool:
        for keys, listener in zip(heard, listeners, strict=True):
            keys += [key.decode() for key in take_messages(listener) if isinstance(key, bytes)]
        return sum(map(len, heard)) >= count

    wait_for(f"{count} messages", has_all, 20)
    time.sleep(QUIET_SECONDS)
    has_all()
    return [sorted(keys) for keys in heard]


def check_cluster_mode(binaries: Path) -> None:
    """Each master lists, counts and announces its own keys, and a silent member delays no slot map."""
    with Cluster(2, ["--resp-cluster", "true", "--resp-announce-addr", "localhost:0"]) as cluster:
        cluster.start(binaries, 4)
        clients = [node.resp() for node in cluster.nodes]
        listeners = [listen(node, "__keyevent@0__:set") for node in cluster.nodes]
        clients[1].expect("OK", "CONFIG", "SET", "notify-keyspace-events", "E$")
        for number, key in enumerate(KEYS):
            clients[number % 4].expect("OK", "SET", key, 1)
        shares = [sorted(client.scan("*")) for client in clients]
        require("the masters' keys", sorted(key for share in shares for key in share), sorted(KEYS))
        require("DBSIZE", [client.call("DBSIZE") for client in clients], list(map(len, shares)))
        require("the masters' events", hear(listeners, len(KEYS)), shares)
        slots = clients[0].call("CLUSTER", "SLOTS")
        require("the slot maps", [client.call("CLUSTER", "SLOTS") for client in clients], [slots] * 4)
        require("an announced host", "b'localhost'" in repr(slots) and "127.0.0.1" not in repr(slots), True)
        clients[2].expect("OK", "FLUSHALL")
        require("DBSIZE after a flush", [client.call("DBSIZE") for client in clients], [0] * 4)

        for node in cluster.nodes[2:]:
            pause(node)
        began = time.monotonic()
        clients[0].call("CLUSTER", "INFO")
        require("an answer within the read timeout", time.monotonic() - began < QUIET_SECONDS, True)


def check_shared_events(binaries: Path) -> None:
    """One CONFIG SET brings the expiries of all members, also of one that joins later."""
    with Cluster(2) as cluster:
        cluster.start(binaries, 3)
        cluster.nodes[1].resp().expect("OK", "CONFIG", "SET", "notify-keyspace-events", "Ex")
        cluster.join("late", binaries)
        cluster.settle()
        listeners = [listen(node, "__keyevent@0__:expired") for node in cluster.nodes[::3]]
        cluster.nodes[2].resp().pipeline(("SET", key, 1, "PX", 500) for key in KEYS)
        require("expiries", hear(listeners, 2 * len(KEYS)), [sorted(KEYS)] * 2)

        cluster.nodes[3].resp().expect("OK", "CONFIG", "SET", "notify-keyspace-events", "")
        for node in cluster.nodes:
            node.resp().expect([b"notify-keyspace-events", b""], "CONFIG", "GET", "notify-keyspace-events")


def check_tracking(binaries: Path) -> None:
    """With NOLOOP a client hears of the changes through any node, and not of its own."""
    with Cluster(2) as cluster:
        cluster.start(binaries, 4)
        listener, reader = cluster.nodes[0].resp(), cluster.nodes[0].resp()
        number = str(listener.call("CLIENT", "ID"))
        listener.call("SUBSCRIBE", "__redis__:invalidate")
        told: list[Reply] = []

        def is_told_of_all() -> bool:
            told.extend(key for keys in take_messages(listener) if isinstance(keys, list) for key in keys)
            return set(map(repr, told)) == {repr(key.encode()) for key in KEYS}

        for mode in ([], ["BCAST"]):
            reader.expect("OK", "CLIENT", "TRACKING", "ON", "REDIRECT", number, "NOLOOP", *mode)
            for writer in cluster.nodes[:2]:
                reader.pipeline((command, key) for key in KEYS for command in ("GET", "INCR", "GET"))
                time.sleep(QUIET_SECONDS)
                require(f"own changes {mode}", take_messages(listener), [])
                writer.resp().pipeline(("SET", key, 0) for key in KEYS)
                # Keys of other owners are invalidated after ten seconds in any case.
                wait_for(f"the changes through {writer.name}", is_told_of_all, 5)
                told.clear()
                time.sleep(QUIET_SECONDS)
                take_messages(listener)
            reader.expect("OK", "CLIENT", "TRACKING", "OFF")


def check_local_clients(binaries: Path) -> None:
    """A Unix socket survives a crash and goes with its node; guesses wait, and lock nobody out."""
    with tempfile.TemporaryDirectory() as folder, Cluster(1) as cluster:
        path, users = Path(folder, "redis.sock"), Path(folder, "users")
        users.touch(0o600)
        users.write_text("user default on sanitize-payload >right ~* &* +@all -debug\n")
        flags = [
            "--local-address",
            ANY_PORT,
            "--resp-unix-socket",
            str(path),
            "--resp-users-file",
            str(users),
        ]
        for name in ("crashing", "successor"):
            node = cluster.launch(name, binaries, flags, LOOPBACK)
            wait_for("a ready node", node.is_ready)
            with socket.socket(socket.AF_UNIX) as client:
                client.settimeout(10)
                client.connect(str(path))
                client.sendall(encode(["AUTH", "right"]))
                require("AUTH at the socket", client.recv(100), b"+OK\r\n")
            if name == "crashing":
                cluster.kill(node)
        require("the socket's mode", stat.S_IMODE(path.stat().st_mode), 0o660)
        require(
            "the status of a rival", cluster.launch("rival", binaries, flags, LOOPBACK).process.wait(30), 1
        )

        began = time.monotonic()
        replies = [node.resp().call("AUTH", f"guess{number}") for number in range(21)]
        require("refusals", all(isinstance(reply, ErrorReply) for reply in replies), True)
        require("delayed guesses", time.monotonic() - began > 1.9, True)
        node.resp().expect("OK", "AUTH", "right")
        node.leave()
        require("a socket after the end", path.exists(), False)


def check() -> list[str]:
    parser = program.bare_parser(__doc__)
    parser.add_argument("--binaries", type=Path, required=True, help="the folder of the gridcached to check")
    binaries = parser.parse_args().binaries
    findings = []
    for part in (check_cluster_mode, check_shared_events, check_tracking, check_local_clients):
        try:
            part(binaries)
        except CheckError as failure:
            findings.append(f"{part.__name__}: {failure}")
    return findings


if __name__ == "__main__":
    program.run(check)
