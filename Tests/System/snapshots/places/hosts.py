"""Nodes under systemd, and nodes that run as different users."""

import os
import shutil
import socket
import stat
import threading
from dataclasses import replace

from Tests.System.rig.node import wait_for
from Tests.System.snapshots import bucket
from Tests.System.snapshots.memory import Request
from Tests.System.snapshots.places.stage import Stage, reaching, require

GROUP = 61_000
MAXIMUM_NEWS_COUNT = 200


def news_until(supervisor: socket.socket, beginning: str) -> list[str]:
    lines: list[str] = []
    while not any(line.startswith(beginning) for line in lines):
        require(len(lines) < MAXIMUM_NEWS_COUNT, f"no {beginning} in {lines[-4:]}")
        lines += supervisor.recv(4_096).decode().split("\n")
    return lines


def extensions(lines: list[str]) -> list[float]:
    return [int(line.split("=")[1]) / 1e6 for line in lines if line.startswith("EXTEND_TIMEOUT_USEC=")]


def systemd(stage: Stage) -> None:
    """A node asks for time for as long as it restores, stays live meanwhile, and asks again for its end."""
    is_released = threading.Event()

    def hold(request: Request) -> None:
        if "/parts/" in request.target:
            is_released.wait(60)

    with bucket.in_memory() as proxy, socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as supervisor:
        supervisor.bind(path := str(stage.folder / "notify"))
        supervisor.settimeout(30)
        stage.save(reaching(proxy))
        proxy.intercept = hold
        with stage.cluster("--snapshot-shutdown-timeout", "10m") as cluster:
            node = stage.launch(cluster, reaching(proxy) | {"NOTIFY_SOCKET": path})
            for _ in range(3):
                lines = news_until(supervisor, "STATUS=restoring snapshot")
                require("READY=1" not in lines and min(extensions(lines), default=0) >= 60, f"{lines}")
            require(node.get("/livez")[0] == 200 and not node.is_ready(), "the probes are wrong")
            is_released.set()
            news_until(supervisor, "READY=1")
            stage.check(node)
            cluster.leave(node)
            asked = extensions(news_until(supervisor, "STOPPING=1"))
            require(len(asked) == 1 and asked[0] > 600, f"after it was ready, it has asked for {asked}")


def as_user(user: int, *groups: int) -> list[str]:
    """With the umask of the unit."""
    membership = f"--groups={','.join(map(str, groups))}" if groups else "--clear-groups"
    identity = ["/usr/bin/setpriv", f"--reuid={user}", f"--regid={user}", membership]
    return [*identity, "/bin/sh", "-c", 'umask 077; exec "$@"', "sh"]


def shared_folder(stage: Stage) -> None:
    """Users of one group share a folder, with or without setgid; an outsider is told why it cannot."""
    require(os.geteuid() == 0, "only root can run nodes as other users")
    # The checkout may be closed to other users.
    stage.folder.chmod(0o755)
    shutil.copy(stage.binaries / "gridcached", stage.folder)
    stage = replace(stage, binaries=stage.folder)
    for mode in (0o2770, 0o770):
        folder = stage.folder / f"{mode:o}"
        folder.mkdir()
        os.chown(folder, 0, GROUP)
        folder.chmod(mode)
        url = f"file://{folder}/cache"
        with stage.cluster("--min-initial-members", "2", url=url) as cluster:
            nodes = [stage.launch(cluster, {}, f"n{user}", as_user(user, GROUP)) for user in (61_001, 61_002)]
            cluster.settle()
            stage.fill(nodes[0])
            cluster.leave(*nodes)
            require(not any("snapshot.failed" in node.log for node in nodes), "a member was refused")
        with stage.cluster(url=url) as cluster:
            stage.check(stage.start(cluster, {}, "third", as_user(61_003, GROUP)))
        require(
            not any(path.stat().st_mode & stat.S_IRWXO for path in folder.rglob("*")), "others have access"
        )
    with stage.cluster(url=url) as cluster:
        node = stage.launch(cluster, {}, "outsider", as_user(61_004))
        wait_for("the refusal", lambda: "snapshot.failed" in node.log)
        for words in (f"group {GROUP} and mode 770", "user 61004", "common group"):
            require(words in node.log, f"the log lacks '{words}'")
