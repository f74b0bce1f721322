"""Cases of more work than the nodes can do at once, and of small questions about large values."""

import random
import time
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from http import HTTPStatus

from Tests.System.cases.stage import Stage
from Tests.System.cases.traffic import Traffic
from Tests.System.rig.meter import sent_bytes
from Tests.System.rig.node import Node
from Tests.System.rig.pause import paused
from Tests.System.rig.resp import Command, ErrorReply, Reply, RESPClient, encode

MEBIBYTE = 1 << 20
MEMORY_LIMIT = 64


def _flood(stage: Stage, clients: Sequence[RESPClient], commands: Sequence[Sequence[Command]]) -> None:
    with ThreadPoolExecutor(len(clients)) as threads:
        replies = threads.map(RESPClient.pipeline, clients, commands)
        errors = [reply.message for part in replies for reply in part if isinstance(reply, ErrorReply)]
    stage.report(f"{len(errors)} errors {errors[:1]}", holds=not errors)


def _full_node(stage: Stage) -> Node:
    flags = ("--storage-max-memory-mb", str(MEMORY_LIMIT), "--storage-max-value-mb", "2")
    return stage.cluster(3, flags).nodes[0]


def _report_memory(stage: Stage, node: Node, value_bytes: int = 0) -> None:
    peak, allowed = node.peak_resident_bytes() / MEBIBYTE, 1.1 * MEMORY_LIMIT + 48 + value_bytes / MEBIBYTE
    stage.report(f"{peak:.0f} MiB resident at most, of {allowed:.0f}", holds=peak <= allowed)


def _write(stage: Stage, client_count: int, commands: Callable[[int], Sequence[Command]]) -> None:
    node = _full_node(stage)
    clients = [stage.client(node) for _ in range(client_count)]
    _flood(stage, clients, [commands(one) for one in range(client_count)])
    _report_memory(stage, node)


def many_large_writers(stage: Stage) -> None:
    """40 clients pipeline values of 250 KB into one full node: none fails, and its memory stays bounded."""
    page = stage.dice.randbytes(stage.vary(250_000))
    _write(stage, 40, lambda one: [("SET", f"{one}:{key}", page) for key in range(40)])


def many_small_writers(stage: Stage) -> None:
    """The same for 500 clients and values of 2 KB."""
    page = stage.dice.randbytes(stage.vary(2_000))
    _write(stage, 500, lambda one: [("SET", f"{one}:{key}", page) for key in range(200)])


def many_costly_writers(stage: Stage) -> None:
    """The same for 20 clients whose short requests each make a value of 500 KB."""
    offset = stage.vary(500_000)
    _write(stage, 20, lambda one: [("SETRANGE", f"{one}:{key}", offset, "x") for key in range(200)])


def costly_scripts(stage: Stage) -> None:
    """The same for scripts that take milliseconds each and move few bytes."""
    script = f"for i = 1, {stage.vary(300_000)} do end return redis.call('INCR', KEYS[1])"
    _write(stage, 40, lambda one: [("EVAL", script, 1, f"{one}:{key}") for key in range(100)])


def many_large_transactions(stage: Stage) -> None:
    """The same for transactions that fill a hash."""
    page = stage.dice.randbytes(stage.vary(250_000))

    def commands(one: int) -> list[Command]:
        groups: list[list[Command]] = [
            [("MULTI",), ("HSET", f"{one}:{key}", "page", page), ("EXEC",)] for key in range(20)
        ]
        return [command for group in groups for command in group]

    _write(stage, 40, commands)


def many_large_uploads(stage: Stage) -> None:
    """The same for 30 clients that put values of 1 MB over HTTP, and for 200, of which most must wait."""
    node, page = _full_node(stage), stage.dice.randbytes(stage.vary(1_000_000))

    def upload(client_count: int) -> None:
        with ThreadPoolExecutor(client_count) as pool:
            statuses = set(pool.map(lambda key: node.put(f"/v1/keys/{client_count}-{key}", page), range(600)))
        stage.report(f"{client_count} clients: {sorted(statuses)}", holds=statuses == {HTTPStatus.NO_CONTENT})

    upload(30)
    _report_memory(stage, node)
    upload(200)
    # The manual allows more: eight values for each I/O thread.
    _report_memory(stage, node, 12 * len(page))


def many_large_readers(stage: Stage) -> None:
    """100 clients pipeline reads of 1 MB: none fails, and the node holds only a few replies at a time."""
    node, page = _full_node(stage), stage.dice.randbytes(stage.vary(1_000_000))
    keys = [f"page:{number}" for number in range(30)]
    stage.client(node).perform(("SET", key, page) for key in keys)
    time.sleep(1)
    clients = [stage.client(node) for _ in range(100)]
    _flood(stage, clients, [[("GET", key) for key in stage.dice.sample(keys, 10)] for _ in clients])
    _report_memory(stage, node, 16 * len(page))


def late_readers(stage: Stage) -> None:
    """10 clients ask for 100 MB each and read only seconds later: the replies are not buffered meanwhile."""
    node, page = _full_node(stage), stage.dice.randbytes(stage.vary(100_000))
    stage.client(node).expect("OK", "SET", "page", page)
    clients = [stage.client(node) for _ in range(10)]
    for client in clients:
        client.socket.sendall(encode(("GET", "page")) * 1_000)
    time.sleep(4)
    wrong = sum(client.read() != page for client in clients for _ in range(1_000))
    stage.report(f"{wrong} wrong replies", holds=not wrong)
    _report_memory(stage, node)


def writers_beside_idle_clients(stage: Stage) -> None:
    """Clients that stop within a request, or read no replies, use up the buffers: others still get on."""
    node, page = _full_node(stage), stage.dice.randbytes(stage.vary(500_000))
    stage.client(node).expect("OK", "SET", "page", page)
    for _ in range(10):
        for request in (encode(("SET", "half", page))[:-100], encode(("GET", "page")) * 20):
            stage.client(node).socket.sendall(request)
    clients = [stage.client(node) for _ in range(10)]
    _flood(stage, clients, [[("SET", f"{one}:{key}", page) for key in range(40)] for one in range(10)])


def bits_after_stall(stage: Stage) -> None:
    """GETBIT on 4 MB, with the read levels one and quorum, while each node stalls: little is sent."""
    for level in ("one", "quorum"):
        cluster = stage.cluster(3, ("--read-level", level))
        byte_count = stage.vary(4_000_000)
        stage.client(cluster.nodes[0]).expect("OK", "SET", "bits", stage.dice.randbytes(byte_count))
        time.sleep(1)
        before = sent_bytes(cluster.nodes[0].process.pid)
        with Traffic(cluster.nodes * 4, _read_bit, stage.dice, pause=0.02) as traffic:
            for node in cluster.nodes:
                with paused(node):
                    time.sleep(0.2)
                time.sleep(1)
        sent = sent_bytes(cluster.nodes[0].process.pid) - before
        stage.report(f"{level}: {traffic}", holds=not traffic.failures)
        stage.report(f"{level}: {sent} bytes sent", holds=sent < byte_count)


def _read_bit(client: RESPClient, _: int, dice: random.Random) -> Sequence[Reply]:
    return [client.call("GETBIT", "bits", dice.randrange(20_000_000))]


def restart_without_eviction(stage: Stage) -> None:
    """Nodes with noeviction are two thirds full, and one crashes and returns: writes succeed again."""
    flags = ("--storage-max-memory-mb", "16", "--storage-max-value-mb", "1")
    cluster = stage.cluster(4, (*flags, "--storage-eviction-policy", "noeviction"))
    client, crashed = stage.client(cluster.nodes[0]), cluster.nodes[3]
    keys = [f"session:{number}" for number in range(5200)]
    client.store(keys, stage.dice.randbytes(4000))
    time.sleep(1)
    cluster.kill(crashed)
    cluster.settle()
    cluster.join(crashed.name, stage.binaries, crashed.address)
    cluster.settle()
    time.sleep(1)
    _flood(stage, [client], [[("SET", f"probe:{number}", "x" * 50) for number in range(200)]])
    count = client.count_present(keys)
    stage.report(f"{count} of {len(keys)} keys are there", holds=count == len(keys))
