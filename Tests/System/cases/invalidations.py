"""Many invalidations, which must reach their own entries and no others."""

import struct
import tempfile
import time
from contextlib import closing

from Tests.System.cases.stage import Stage
from Tests.System.rig.cluster import Cluster
from Tests.System.rig.node import Node
from Tests.System.snapshots.mishaps import FENCE_DELAY
from Tests.System.snapshots.site import save

_ENTRY_COUNT = 2000
_WORD = 2**64


def _store(node: Node, kind: str) -> None:
    with closing(node.resp()) as client:
        client.pipeline(("TAG.SET", f"{kind}:{n}", n, "TAGS", f"{kind}:{n}") for n in range(_ENTRY_COUNT))


def _check(stage: Stage, node: Node, when: str) -> None:
    with closing(node.resp()) as client:
        kept, gone = (
            sum(
                reply is not None
                for reply in client.pipeline(("GET", f"{kind}:{n}") for n in range(_ENTRY_COUNT))
            )
            for kind in ("kept", "gone")
        )
    stage.report(
        f"{when}: {kept} of {_ENTRY_COUNT} other entries and {gone} invalidated ones are served",
        holds=(kept, gone) == (_ENTRY_COUNT, 0),
    )


def many_invalidated_tags(stage: Stage) -> None:
    """100,000 invalidated tags spare other entries, also after a join, and after a crash of all nodes."""
    folder = stage.enter_context(tempfile.TemporaryDirectory(prefix="gridcache-"))
    flags = ["--snapshot-url", f"file://{folder}"]
    with Cluster(2, flags) as cluster:
        cluster.start(stage.binaries, 2)
        first = cluster.nodes[0]
        _store(first, "kept")
        _store(first, "gone")
        save(first)
        with closing(first.resp()) as client:
            for start in range(0, 100_000, 1000):
                client.call("TAG.INVALIDATE", *(f"gone:{n}" for n in range(start, start + 1000)))
        _check(stage, cluster.nodes[1], "at once")
        time.sleep(2 * FENCE_DELAY)
        joiner = cluster.join("n2", stage.binaries)
        cluster.settle()
        _check(stage, joiner, "after a join")
    with Cluster(1, flags) as cluster:
        _check(stage, cluster.join("n0", stage.binaries), "after a crash")


def _label(namespace: str) -> bytes:
    """The label that the library gives a value of the namespace; no command makes one."""
    word = 0xCBF29CE484222325
    for byte in namespace.encode():
        word = (word ^ byte) * 0x100000001B3 % _WORD
    for shift, factor in ((30, 0xBF58476D1CE4E5B9), (27, 0x94D049BB133111EB), (31, 1)):
        word = (word ^ word >> shift) * factor % _WORD
    return struct.pack("<B15xQ", 1, word | 1)


def many_cleared_namespaces(stage: Stage) -> None:
    """2,000 cleared namespaces are empty and all others are not, also after a join."""
    cluster = stage.cluster(2)
    client = stage.client(cluster.nodes[0])
    client.call("SET", "model", "value")
    payload = client.call("DUMP", "model")
    assert isinstance(payload, bytes)
    names = [f"{kind}:{n}" for kind in ("kept", "gone") for n in range(_ENTRY_COUNT)]
    client.perform([("RESTORE", name, 0, payload, "TAGS", _label(name)) for name in names])
    for number in range(_ENTRY_COUNT):
        cluster.nodes[number % 2].delete(f"/v1/namespaces/gone:{number}")
    _check(stage, cluster.nodes[1], "at once")
    joiner = cluster.join("n2", stage.binaries)
    cluster.settle()
    _check(stage, joiner, "after a join")
