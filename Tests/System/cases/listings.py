"""Cases in which a command about all keys could overlook some."""

from collections.abc import Sequence
from functools import partial

from Tests.System.cases.stage import Stage
from Tests.System.rig.node import Node, wait_for
from Tests.System.rig.resp import Reply, RESPClient


def scan_with_old_slot_map(stage: Stage) -> None:
    """After joins and a leave, the masters of any slot map together list and count each key once."""
    cluster = stage.cluster(3, ("--resp-cluster", "true"))
    keys = [f"page:{number}" for number in range(stage.vary(1000))]
    stage.client(cluster.nodes[0]).perform(("SET", key, "v") for key in keys)
    stage.client(cluster.nodes[1]).perform([("CLUSTER", "SLOTS")])
    _list(stage, "at first", cluster.nodes, keys)
    for name in ("n3", "n4"):
        cluster.join(name, stage.binaries)
    cluster.settle()
    for count in (3, 4, 5):
        _list(stage, "after two joins", cluster.nodes[:count], keys)
    cluster.leave(cluster.nodes[0])
    cluster.settle()
    for count in (2, 4):
        _list(stage, "after a leave", cluster.nodes[:count], keys)


def _list(stage: Stage, when: str, masters: Sequence[Node], keys: Sequence[str]) -> None:
    clients = [stage.client(master) for master in masters]
    scanned = [key for client in clients for key in client.scan("page:*")]
    pages = [client.call("KEYS", "*") for client in clients]
    listed = sum(len(page) for page in pages if isinstance(page, list))
    counted = sum(client.number("DBSIZE") for client in clients)
    figure = f"{when}, {len(masters)} masters: SCAN {len(scanned)}, KEYS {listed}, DBSIZE {counted}"
    stage.report(figure, holds=sorted(scanned) == sorted(keys) and listed == counted == len(keys))


def random_key_of_small_database(stage: Stage) -> None:
    """RANDOMKEY is null only in an empty database, however large another one is."""
    for count in (1, 3):
        client = stage.client(stage.cluster(count).nodes[0])
        client.perform(("SET", f"page:{number}", "v") for number in range(stage.vary(10_000)))
        client.expect("OK", "SELECT", 1)
        keys: list[Reply] = [b"a", b"b", b"c"]
        client.perform(("SET", f"gone:{number}", "v", "PX", 1) for number in range(200))
        client.expect("OK", "MSET", "a", 1, "b", 1, "c", 1)
        wait_for("the expiries", partial(_has_size, client, len(keys)))
        drawn = client.perform([("RANDOMKEY",), ("EVAL", "return redis.call('RANDOMKEY')", 0)] * 10)
        queued = client.perform([("MULTI",), ("RANDOMKEY",), ("EXEC",)])[2]
        drawn += queued if isinstance(queued, list) else [None]
        client.expect(3, "DEL", "a", "b", "c")
        wrong, last = sum(key not in keys for key in drawn), client.call("RANDOMKEY")
        figure = f"{count} nodes: {wrong} of {len(drawn)} draws wrong, {last!r} when empty"
        stage.report(figure, holds=wrong == 0 and last is None)
        stage.close()


def _has_size(client: RESPClient, count: int) -> bool:
    return client.number("DBSIZE") == count
