"""Cases in which a node that has just started could answer without its keys."""

import tempfile
import time
from http import HTTPStatus

from Tests.System.cases.stage import Stage
from Tests.System.rig.cluster import Cluster
from Tests.System.rig.node import ANY_PORT, LOOPBACK, wait_for
from Tests.System.rig.ports import reserve_port
from Tests.System.rig.resp import ErrorReply, Reply, RESPClient


def _is_loading(reply: Reply) -> bool:
    return isinstance(reply, ErrorReply) and reply.message.startswith("LOADING")


def first_node_restart(stage: Stage) -> None:
    """The node without seeds returns after a leave and a crash, and keeps the locks and counters."""
    cluster, address = stage.enter_context(Cluster(2)), f"127.0.0.1:{reserve_port()}"
    first = cluster.join("first", stage.binaries, address)
    other = stage.client(cluster.join("second", stage.binaries))
    cluster.join("third", stage.binaries)
    cluster.settle()
    names = range(stage.vary(100))
    other.perform(("SET", f"lock:{name}", "holder") for name in names)
    other.perform(("SET", f"count:{name}", 1000) for name in names)
    for count, end in ((1001, cluster.leave), (1002, cluster.kill)):
        end(first)
        time.sleep(3)
        first = cluster.launch("first", stage.binaries, ["--local-address", address], LOOPBACK)
        client = stage.client(first)
        _wait_until_answered(client, "GET", "other")
        granted = client.perform(("SET", f"lock:{name}", "rival", "NX") for name in names).count("OK")
        reset = len(names) - client.perform(("INCR", f"count:{name}") for name in names).count(count)
        figure = f"after a {end.__name__}: {granted} locks granted again, {reset} counters reset"
        stage.report(figure, holds=granted == reset == 0)
        cluster.nodes = [*cluster.nodes, first]
        cluster.settle()


def _wait_until_answered(client: RESPClient, *command: str) -> None:
    wait_for(f"an answer to {command[0]}", lambda: not _is_loading(client.call(*command)))


def ping_while_loading(stage: Stage) -> None:
    """A node that awaits its initial members, with a snapshot or not, fails reads and health checks alike."""
    folder = stage.enter_context(tempfile.TemporaryDirectory(prefix="gridcache-"))
    saving = ["--snapshot-url", f"file://{folder}"]
    saver = stage.cluster(1, saving)
    stage.client(saver.nodes[0]).expect("OK", "SET", "page", "saved")
    saver.leave(*saver.nodes)
    for flags, expected in ((saving, b"saved"), ([], None)):
        cluster = stage.enter_context(Cluster(2, flags))
        awaiting = ["--local-address", ANY_PORT, "--min-initial-members", "2"]
        node = cluster.launch("n0", stage.binaries, awaiting, LOOPBACK)
        client, items = stage.client(node), node.memcached()
        stage.callback(items.close)
        replies = client.pipeline([("PING",), ("GET", "page"), ("SET", "page", "lone")])
        refused = [*map(_is_loading, replies), isinstance(items.call("version"), ErrorReply)]
        refused += [node.put("/v1/keys/page", b"lone") == HTTPStatus.SERVICE_UNAVAILABLE]
        stage.report(f"alone, PING, GET, SET, version and PUT are refused: {refused}", holds=all(refused))
        cluster.nodes = [node]
        cluster.join("n1", stage.binaries)
        _wait_until_answered(client, "PING")
        value = client.call("GET", "page")
        stage.report(f"after PONG the value is {value!r}", holds=value == expected)
