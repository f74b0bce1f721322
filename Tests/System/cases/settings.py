"""Settings that change while a node runs."""

import signal
import time
from contextlib import closing

from Tests.System.cases.stage import Stage
from Tests.System.rig.node import Node, wait_for
from Tests.System.rig.resp import Reply

MEBIBYTE = 1 << 20


def limits_in_order(stage: Stage) -> None:
    """A pipeline lowers maxmemory and restores it: the node is trimmed, and has its former limit."""
    client = stage.client(stage.cluster(1).nodes[0])
    former = client.call("CONFIG", "GET", "maxmemory")
    changes = [("CONFIG", "SET", "maxmemory", limit) for limit in ("128mb", "1024mb")]
    client.perform(("SET", number, stage.dice.randbytes(MEBIBYTE // 16)) for number in range(4000))
    client.perform(changes)
    kept = client.number("DBSIZE") // 16
    stage.report(f"{kept} of 250 MiB were kept", holds=kept <= 128)
    turns = stage.vary(1000)
    replies = client.perform([*changes, ("CONFIG", "GET", "maxmemory")] * turns)
    wrong = sum(reply != former for reply in replies[2::3])
    stage.report(f"the lower limit stayed in {wrong} of {turns} turns", holds=wrong == 0)


def policy_for_all_members(stage: Stage) -> None:
    """CONFIG SET maxmemory-policy applies to every member, also to one that joins and after a reload."""
    cluster = stage.cluster(3)
    stage.client(cluster.nodes[0]).call("CONFIG", "SET", "maxmemory-policy", "noeviction")

    def policies() -> list[Reply]:
        return [stage.client(node).call("CONFIG", "GET", "maxmemory-policy") for node in cluster.nodes]

    expected: Reply = [b"maxmemory-policy", b"noeviction"]
    stage.report(f"at once: {policies()}", holds=policies() == [expected] * 3)
    cluster.join("late", stage.binaries)
    _reload(cluster.nodes[1])
    stage.report(f"later: {policies()}", holds=policies() == [expected] * 4)


def reload_keeps_limit(stage: Stage) -> None:
    """A reload of an unchanged configuration keeps the limit that CONFIG SET has raised."""
    node = stage.cluster(1, ["--storage-max-memory-mb", "64"]).nodes[0]
    client = stage.client(node)
    client.call("CONFIG", "SET", "maxmemory", "128mb")
    _reload(node)
    limit = client.call("CONFIG", "GET", "maxmemory")
    stage.report(f"{limit!r}", holds=limit == [b"maxmemory", b"%d" % (128 * MEBIBYTE)])


def delayed_flush(stage: Stage) -> None:
    """A delayed flush_all happens once and on time, although its node has crashed."""
    cluster = stage.cluster(3)
    client = stage.client(cluster.nodes[1])
    client.call("SET", "early", 1)
    with closing(cluster.nodes[0].memcached()) as asking:
        asking.call("flush_all 4")
    due = time.monotonic() + 4
    cluster.kill(cluster.nodes[0])
    before = client.call("GET", "early") if time.monotonic() < due - 1 else b"1"
    time.sleep(max(0, due + 1 - time.monotonic()))
    client.call("SET", "late", 1)
    cluster.join("late", stage.binaries)
    found = [before, client.call("GET", "early"), client.call("GET", "late")]
    stage.report(f"before, after, and stored afterwards: {found}", holds=found == [b"1", None, b"1"])


def _reload(node: Node) -> None:
    node.process.send_signal(signal.SIGHUP)
    wait_for("the reload", lambda: "configuration.reloaded" in node.log)
