"""Cases of who may do what: users on open connections, and ports beside a password."""

import hashlib
import http.client
import signal
import socket
import subprocess
from contextlib import closing, suppress
from http import HTTPStatus
from pathlib import Path

from Tests.System.cases.stage import Stage
from Tests.System.rig.cluster import Cluster
from Tests.System.rig.node import ANY_PORT, LOOPBACK, Node, wait_for
from Tests.System.rig.resp import CheckError, ErrorReply, Reply, RESPClient

ADMIN = "user admin on >admin ~* &* +@all\n"
CLOSED = "closed"


def _log_in(stage: Stage, node: Node, user: str) -> RESPClient:
    client = stage.client(node)
    client.expect("OK", "AUTH", user, user)
    return client


def _outcome(client: RESPClient, *command: str) -> Reply:
    with suppress(OSError, CheckError):
        reply = client.call(*command)
        return reply.message.split()[0] if isinstance(reply, ErrorReply) else reply
    return CLOSED


def _status(node: Node, method: str, path: str, token: str) -> int:
    with closing(http.client.HTTPConnection(LOOPBACK.client_ip, node.port("http"), timeout=10)) as connection:
        connection.request(method, path, headers={"Authorization": f"Bearer {token}"})
        return connection.getresponse().status


def reloaded_users(stage: Stage) -> None:
    """A reload closes the connections of a removed user, and narrows those of a changed one."""
    names = ("removed", "narrowed", "listener", "same")
    users = stage.temporary_file(ADMIN + "".join(f"user {name} on >{name} ~* &* +@all\n" for name in names))
    node = stage.cluster(1, ["--resp-users-file", users, "--io-threads", "4"]).nodes[0]
    clients = {name: [_log_in(stage, node, name) for _ in range(stage.vary(8))] for name in names}
    for listener in clients["listener"]:
        listener.call("SUBSCRIBE", "news")
    Path(users).write_text(
        f"{ADMIN}user narrowed on >narrowed %R~* +@all\nuser listener on >listener ~* &other +@all\n"
        "user same on >rotated ~* &* +@all\n"
    )
    node.process.send_signal(signal.SIGHUP)
    wait_for("the reload", lambda: "configuration.reloaded" in node.log)
    for name, expected in zip(names, (CLOSED, "NOPERM", CLOSED, "OK"), strict=True):
        outcomes = [_outcome(client, "SET", "key", "1") for client in clients[name]]
        stage.report(f"{name}: {outcomes[0]!r}", holds=outcomes == [expected] * len(outcomes))


def ports_beside_password(stage: Stage) -> None:
    """With users, neither HTTP nor a second node gets at the keys; memcached text clients log in."""
    cluster = stage.cluster(1, ["--resp-users-file", stage.temporary_file(ADMIN)])
    node = cluster.nodes[0]
    _log_in(stage, node, "admin").expect("OK", "SET", "session", "secret")
    statuses = [
        node.get("/v1/keys/session")[0],
        node.put("/v1/keys/session", b"x"),
        node.put("/v1/leave", b""),
    ]
    stage.report(f"HTTP: {statuses}", holds=set(statuses) == {HTTPStatus.FORBIDDEN})
    with closing(node.memcached()) as text:
        replies = [text.call(f"set auth 0 0 {len(data)}", data) for data in (b"admin wrong", b"admin admin")]
        replies.append(text.gets("session")[0])
    stage.report(
        f"memcached: {replies}", holds=replies[0] != "STORED" and replies[1:] == ["STORED", b"secret"]
    )
    stranger = stage.enter_context(Cluster(2)).join(
        "stranger", stage.binaries, ANY_PORT, flags=["--seed-addrs", node.address]
    )
    found = stage.client(stranger).call("GET", "session")
    stage.report(f"a second node finds {found!r}", holds=found is None)
    flags = ["--resp-users-file", stage.temporary_file(ADMIN), "--seed-addrs", node.address]
    checked = subprocess.run(
        [stage.binaries / "gridcached", "check", *flags],
        capture_output=True,
        text=True,
        timeout=30,
        check=False,
    )
    stage.report(
        f"seeds without a secret: status {checked.returncode}",
        holds=checked.returncode != 0 and "network.secret_file" in checked.stderr + checked.stdout,
    )


def password_in_process_list(stage: Stage) -> None:
    """The password in a URL that gridctl is given does not stay in the process list."""
    listener = stage.enter_context(socket.create_server((LOOPBACK.client_ip, 0)))
    listener.settimeout(30)
    url = f"redis://app:hunter2@{LOOPBACK.client_ip}:{listener.getsockname()[1]}"
    target = f"{LOOPBACK.client_ip}:{stage.cluster(1).nodes[0].port('resp')}"
    command = [str(stage.binaries / "gridctl"), "import", url, "--target", target]
    process = stage.enter_context(subprocess.Popen(command, stderr=subprocess.DEVNULL))
    stage.callback(process.kill)
    stage.enter_context(listener.accept()[0])
    shown = Path(f"/proc/{process.pid}/cmdline").read_text()
    stage.report(f"{shown.split(chr(0))[1:-1]}", holds="redis://" in shown and "hunter2" not in shown)


def metrics_token(stage: Stage) -> None:
    """The token of a scraper reads the metrics, but no key, and cannot stop the node."""
    token = "t" * 32
    cluster = stage.enter_context(Cluster(1, ["--http-token-file", stage.temporary_file(token)]))
    node, digest = cluster.join("n0", stage.binaries), hashlib.sha256(token.encode()).hexdigest()
    requests = (("GET", "/metrics"), ("GET", "/v1/keys/a"), ("PUT", "/v1/leave"))
    statuses = [_status(node, method, path, digest) for method, path in requests]
    stage.report(f"{statuses}", holds=statuses == [HTTPStatus.OK, *[HTTPStatus.UNAUTHORIZED] * 2])


def memcached_database(stage: Stage) -> None:
    """Memcached clients use the database that is set for them, and flush_all spares the others."""
    nodes = stage.cluster(3, ["--resp-memcached-database", "2"]).nodes
    clients = [stage.enter_context(closing(nodes[1].resp(database))) for database in range(3)]
    for client in clients[:2]:
        client.expect("OK", "SET", "key", "redis")
    with closing(nodes[0].memcached()) as memcached:
        memcached.call("set key 0 0 4", b"item")
        before = [client.call("GET", "key") for client in clients]
        memcached.call("flush_all")
    after = [client.call("GET", "key") for client in clients]
    stage.report(
        f"{before}, then {after}",
        holds=(before, after) == ([b"redis", b"redis", b"item"], [b"redis", b"redis", None]),
    )
