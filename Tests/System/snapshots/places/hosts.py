"""Nodes under systemd, and nodes that run as different users."""

import os
import shutil
import socket
import stat
import subprocess
import threading
from dataclasses import replace

from Tests.System.rig.node import wait_for
from Tests.System.snapshots import bucket
from Tests.System.snapshots.memory import Request
from Tests.System.snapshots.places.stage import Stage, reaching, require, save_now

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
                lines = news_until(supervisor, "STATUS=not ready: the node is restoring snapshot")
                require("READY=1" not in lines and min(extensions(lines), default=0) >= 60, f"{lines}")
            require(node.get("/livez")[0] == 200 and not node.is_ready(), "the probes are wrong")
            is_released.set()
            news_until(supervisor, "READY=1")
            stage.check(node)
            cluster.leave(node)
            asked = extensions(news_until(supervisor, "STOPPING=1"))
            require(len(asked) == 1 and asked[0] > 600, f"after it was ready, it has asked for {asked}")


def private_tmp(stage: Stage) -> None:
    """A save fails in a folder that systemd deletes with the service, unless the node is only its child."""
    require(os.geteuid() == 0, "only root can mount")
    (source := stage.folder / "systemd-private-1f-gridcached.service-x").mkdir()
    (folder := stage.folder / "temporary").mkdir()
    for main_process, is_saved in (("$$", False), ("1", True)):
        script = f'mount --bind {source} {folder} && SYSTEMD_EXEC_PID={main_process} exec "$@"'
        launcher = ["/usr/bin/unshare", "--mount", "/bin/sh", "-c", script, "sh"]
        with stage.cluster(url=f"file://{folder}/cache") as cluster:
            node = stage.start(cluster, {}, launcher=launcher)
            require(save_now(node) == is_saved, f"the save's success is not {is_saved}")
            require(("PrivateTmp=" in node.log) != is_saved, "the log does not match the result")


def as_user(user: int, *groups: int) -> list[str]:
    """With the umask of the unit."""
    membership = f"--groups={','.join(map(str, groups))}" if groups else "--clear-groups"
    identity = ["/usr/bin/setpriv", f"--reuid={user}", f"--regid={user}", membership]
    return [*identity, "/bin/sh", "-c", 'umask 077; exec "$@"', "sh"]


def open_to_all(stage: Stage) -> Stage:
    """A stage with a copy of the node, because the checkout may be closed to other users."""
    require(os.geteuid() == 0, "only root can run nodes as other users")
    stage.folder.chmod(0o755)
    shutil.copy(stage.binaries / "gridcached", stage.folder)
    return replace(stage, binaries=stage.folder)


def restore_as_root(stage: Stage) -> None:
    """The node's user can read the snapshot that root has gone back to."""
    gridctl, stage = stage.binaries / "gridctl", open_to_all(stage)
    (folder := stage.folder / "state").mkdir(mode=0o700)
    os.chown(folder, 61_001, 61_001)
    with stage.cluster(url=f"file://{folder}") as cluster:
        stage.fill(node := stage.start(cluster, {}, launcher=as_user(61_001)))
        cluster.leave(node)
    (saved,) = (folder / "manifests").iterdir()
    command = [str(gridctl), "snapshot", "restore", str(folder), "--id", saved.name]
    subprocess.run(command, check=True, capture_output=True, timeout=120)
    with stage.cluster(url=f"file://{folder}") as cluster:
        stage.check(node := stage.start(cluster, {}, launcher=as_user(61_001)))
        require("snapshot.failed" not in node.log, "the node could not use the folder")


def shared_folder(stage: Stage) -> None:
    """Users of one group share a folder, with or without setgid; an outsider is told why it cannot."""
    stage = open_to_all(stage)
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
