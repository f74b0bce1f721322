"""Cases in which owners lack writes: what WAIT reports, and whether repair brings them."""

import json
import time
from collections import Counter
from collections.abc import Sequence
from urllib.parse import quote

from Tests.System.cases.stage import Stage
from Tests.System.rig.cluster import Cluster
from Tests.System.rig.node import Node, wait_for
from Tests.System.rig.pause import paused
from Tests.System.rig.resp import Reply, RESPClient

CONVERGENCE_SECONDS = 60
# A node asks the primaries about its clients' writes every 250 ms.
AUDIT_SECONDS = 1


def _start(stage: Stage, count: int, copies: int, flags: Sequence[str] = ()) -> Cluster:
    cluster = stage.enter_context(Cluster(copies, flags))
    cluster.start(stage.binaries, count)
    return cluster


def _owners(cluster: Cluster, key: str) -> list[Node]:
    """The primary comes first."""
    by_name = {node.name: node for node in cluster.nodes}
    owners = json.loads(cluster.nodes[0].get(f"/v1/owners/{quote(key)}")[1])["owners"]
    return [by_name[owner["name"]] for owner in owners]


def _confirmed(client: RESPClient, key: str, wanted: int, value: bytes = b"v", timeout: int = 5000) -> int:
    client.expect("OK", "SET", key, value)
    return client.number("WAIT", wanted, timeout)


def large_tag(stage: Stage) -> None:
    """300,000 keys of one tag change on full nodes while a follower is paused; then the primary crashes."""
    memory = ["--storage-max-memory-mb", "64", "--storage-max-value-mb", "1"]
    # The load is only the preparation, and must not fail on a busy machine.
    cluster = _start(stage, 3, 3, [*memory, "--write-timeout", "5s"])
    primary = _owners(cluster, "{tenant}")[0]
    survivors = [node for node in cluster.nodes if node is not primary]
    writer, readers = stage.client(primary), [stage.client(node) for node in survivors]
    keys = [f"{{tenant}}:{n}" for n in range(stage.vary(300_000))]
    writer.store([f"{{tenant}}:cold:{n}" for n in range(40_000)], stage.dice.randbytes(2000))
    for start in range(0, len(keys), 2000):
        writer.store(part := keys[start : start + 2000], b"old")
        writer.call("WAIT", 2, 1000)
        # Read at every node, so that all keep them.
        for client in (writer, *readers):
            client.call("MGET", *part)
    with paused(survivors[0]):
        writer.store(keys, b"new")
        deleted = set(keys[::1000])
        writer.call("DEL", *deleted)
        time.sleep(1)
        cluster.kill(primary)
    sample, began = keys[::100], time.monotonic()

    def count_outdated() -> int:
        replies = [
            zip(sample, each.pipeline(("GET", key) for key in sample), strict=True) for each in readers
        ]
        return sum(
            not _is_current(reply, is_deleted=key in deleted) for each in replies for key, reply in each
        )

    while (outdated := count_outdated()) and time.monotonic() < began + CONVERGENCE_SECONDS:
        time.sleep(2)
    seconds = time.monotonic() - began
    stage.report(f"{outdated} of {2 * len(sample)} reads outdated after {seconds:.0f} s", holds=not outdated)
    hits = [reader.count_present(sample) for reader in readers]
    stage.report(f"{hits} of {len(sample)} keys are still there", holds=min(hits) > len(sample) / 2)


def _is_current(reply: Reply, *, is_deleted: bool) -> bool:
    return reply is None or (reply == b"new" and not is_deleted)


def wait_with_full_owner(stage: Stage) -> None:
    """One of three owners is full and may not evict; WAIT does not count it, and WAIT 1 still succeeds."""
    flags = ["--storage-eviction-policy", "noeviction", "--storage-shard-count", "4"]
    cluster = _start(stage, 3, 3, [*flags, "--storage-max-memory-mb", "32", "--storage-max-value-mb", "1"])
    client, full, value = stage.client(cluster.nodes[0]), cluster.nodes[2], stage.dice.randbytes(1000)
    client.store([f"old:{n}" for n in range(14_000)], value)
    client.expect(2, "WAIT", 2, 10_000)
    stage.client(full).expect("OK", "CONFIG", "SET", "maxmemory", "12mb")
    time.sleep(1)
    # As a primary the full node refuses the write itself.
    keys = [key for n in range(40) if _owners(cluster, key := f"order:{n}")[0] is not full]
    counts = Counter(_confirmed(client, key, stage.dice.choice([1, 2]), value) for key in keys)
    stage.report(f"WAIT returned {dict(counts)}", holds=counts.keys() == {1})
    repeated = client.number("WAIT", 2, 5000)
    stage.report(f"without another write it returned {repeated}", holds=repeated == 1)


def wait_with_paused_owner(stage: Stage) -> None:
    """One of two followers is paused; WAIT counts the other one, and both afterwards."""
    cluster = _start(stage, 4, 3)
    primary, follower, _ = owners = _owners(cluster, "key")
    outsider = next(node for node in cluster.nodes if node not in owners)
    clients = [stage.client(primary), stage.client(outsider)]
    with paused(follower):
        counts = [_confirmed(client, "key", wanted, timeout=100) for client in clients for wanted in (1, 2)]
    stage.report(f"during the pause WAIT returned {counts}", holds=counts == [1] * 4)
    cluster.settle()
    counts = [client.number("WAIT", 2, 10_000) for client in clients]
    stage.report(f"afterwards it returned {counts}", holds=counts == [2] * 2)


def wait_after_crash(stage: Stage) -> None:
    """One of four nodes crashes; once the cluster is whole, WAIT counts all replicas for old connections."""
    cluster = _start(stage, 4, 3)
    waiting, loading = stage.client(cluster.nodes[0]), stage.client(cluster.nodes[0])
    loading.store([f"loaded:{n}" for n in range(200)], b"v")
    time.sleep(AUDIT_SECONDS)
    before = Counter(_confirmed(waiting, f"before:{n}", 1) for n in range(40))
    stage.report(f"before the crash WAIT 1 returned {dict(before)}", holds=0 not in before)
    cluster.kill(cluster.nodes[3])
    cluster.settle()
    counts = Counter(_confirmed(client, f"order:{n}", 2) for client in (waiting, loading) for n in range(50))
    stage.report(f"afterwards WAIT 2 returned {dict(counts)}", holds=counts.keys() == {2})


def wait_for_lost_write(stage: Stage) -> None:
    """A primary crashes before it has replicated a write; WAIT returns 0 for it, and 1 for later ones."""
    _lose_write(stage, is_replaced=False)


def wait_after_replacement(stage: Stage) -> None:
    """The same when a node with another name takes the address of the primary at once."""
    _lose_write(stage, is_replaced=True)


def _lose_write(stage: Stage, *, is_replaced: bool) -> None:
    cluster = _start(stage, 3, 2, ["--batch-window", "1s", "--write-timeout", "2s"])
    owners = _owners(cluster, "key")
    client = stage.client(next(node for node in cluster.nodes if node not in owners))
    _confirmed(client, "key", 1, b"first")
    # A batch has just been sent, so this write waits for the window.
    client.expect("OK", "SET", "key", "lost")
    address = owners[0].address
    cluster.kill(owners[0])
    if is_replaced:
        cluster.join("replacement", stage.binaries, address)
    cluster.settle()
    wait_for("the key", lambda: isinstance(client.call("GET", "key"), bytes))
    value, count = client.call("GET", "key"), client.number("WAIT", 1, 5000)
    stage.report(f"the key is {value!r}, and WAIT returned {count}", holds=(value, count) == (b"first", 0))
    count = _confirmed(client, "key", 1)
    stage.report(f"after the next write it returned {count}", holds=count == 1)


def wait_after_two_crashes(stage: Stage) -> None:
    """Both owners of a key crash; WAIT counts a replica if they did so in turn, and none if together."""
    for is_together in False, True:
        cluster = _start(stage, 5, 2)
        owners = _owners(cluster, "key")
        client = stage.client(next(node for node in cluster.nodes if node not in owners))
        _confirmed(client, "key", 1)
        cluster.kill(owners[0])
        if not is_together:
            cluster.settle()
            time.sleep(3 * AUDIT_SECONDS)
        cluster.kill(owners[1])
        cluster.settle()
        found = client.number("WAIT", 1, 10_000), client.call("GET", "key")
        stage.report(
            f"{'together' if is_together else 'in turn'}: WAIT and GET returned {found}",
            holds=found == ((0, None) if is_together else (1, b"v")),
        )


def wait_after_leave(stage: Stage) -> None:
    """A primary leaves gracefully just after a write; WAIT counts the replica of its new owners."""
    cluster = _start(stage, 3, 2, ["--batch-window", "1s", "--write-timeout", "2s"])
    owners = _owners(cluster, "key")
    client = stage.client(next(node for node in cluster.nodes if node not in owners))
    client.store(["key", "key"], b"v")
    cluster.leave(owners[0])
    cluster.settle()
    count = client.number("WAIT", 1, 5000)
    stage.report(f"WAIT returned {count}", holds=count == 1)
