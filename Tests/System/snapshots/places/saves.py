"""What callers are told of a save."""

import subprocess
import threading
import time
from contextlib import closing

from Tests.System.rig.node import wait_for
from Tests.System.snapshots import bucket
from Tests.System.snapshots.memory import Request
from Tests.System.snapshots.places.stage import URL, Stage, reaching, require

# Longer than the HTTP port allows for a transfer.
SLOW_SECONDS = 65


def slow_save(stage: Stage) -> None:
    """gridctl waits for a save of more than a minute."""
    with bucket.in_memory() as proxy, stage.cluster() as cluster:
        stage.fill(node := stage.start(cluster, reaching(proxy)))
        end = time.monotonic() + SLOW_SECONDS

        def delay(request: Request) -> None:
            if "/parts/" in request.target and time.monotonic() < end:
                time.sleep(5)

        proxy.intercept = delay
        address = f"127.0.0.1:{node.port('http')}"
        command = [str(stage.binaries / "gridctl"), "snapshot", "save", "--address", address]
        result = subprocess.run(command, capture_output=True, text=True, check=False, timeout=300)
        require(result.returncode == 0 and "saved snapshot" in result.stdout, result.stdout + result.stderr)
        require(time.monotonic() >= end, "the save was not slow")


def last_save(stage: Stage) -> None:
    """After BGSAVE, a save that another member had begun before does not advance LASTSAVE."""
    is_reached, is_released = [threading.Event(), threading.Event()], [threading.Event(), threading.Event()]
    manifests: list[str] = []

    def hold(request: Request) -> None:
        if request.method == "PUT" and "/manifests/" in request.target:
            if request.target not in manifests:
                manifests.append(request.target)
            is_reached[number := min(manifests.index(request.target), 1)].set()
            is_released[number].wait(60)

    with bucket.in_memory() as proxy, stage.cluster() as cluster:
        first, second = (stage.start(cluster, reaching(proxy), name) for name in "ab")
        cluster.settle()
        proxy.intercept = hold
        with closing(first.resp()) as earlier, closing(second.resp()) as client:
            earlier.expect("Background saving started", "BGSAVE")
            wait_for("the first manifest", is_reached[0].is_set)
            before = client.number("LASTSAVE")
            require(int(client.info()["rdb_last_save_time"]) == before, "INFO and LASTSAVE differ")
            client.expect("Background saving started", "BGSAVE")
            is_released[0].set()
            wait_for("the second manifest", is_reached[1].is_set)
            require(client.number("LASTSAVE") == before, "the earlier save has advanced LASTSAVE")
            is_released[1].set()
            wait_for("a later LASTSAVE", lambda: client.number("LASTSAVE") > before)


def only_a_source(stage: Stage) -> None:
    """A node that can only restore does not claim to start a save."""
    with bucket.in_memory() as proxy, stage.cluster("--snapshot-source-url", URL, url="") as cluster:
        with closing(stage.start(cluster, reaching(proxy)).resp()) as client:
            reply = client.call("BGSAVE")
        require("no snapshot.url" in str(reply), f"BGSAVE replied {reply!r}")
