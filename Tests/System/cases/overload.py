"""Cases of more work than the nodes can do at once, and of small questions about large values."""

import random
import signal
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor

from Tests.System.cases.stage import Stage
from Tests.System.cases.traffic import Traffic
from Tests.System.rig.meter import sent_bytes
from Tests.System.rig.resp import Command, ErrorReply, Reply, RESPClient

MEBIBYTE = 1 << 20


def _flood(stage: Stage, clients: Sequence[RESPClient], commands: Sequence[Sequence[Command]]) -> None:
    with ThreadPoolExecutor(len(clients)) as threads:
        replies = threads.map(RESPClient.pipeline, clients, commands)
        errors = [reply.message for part in replies for reply in part if isinstance(reply, ErrorReply)]
    stage.report(f"{len(errors)} errors {errors[:1]}", holds=not errors)


def many_large_writers(stage: Stage) -> None:
    """40 clients pipeline values of 250 KB into one full node: none fails, and its memory stays bounded."""
    limit = 64
    flags = ("--storage-max-memory-mb", str(limit), "--storage-max-value-mb", "2")
    node, page = stage.cluster(3, flags).nodes[0], stage.dice.randbytes(stage.vary(250_000))
    clients = [stage.client(node) for _ in range(40)]
    _flood(stage, clients, [[("SET", f"{one}:{key}", page) for key in range(40)] for one in range(40)])
    peak, allowed = node.peak_resident_bytes() / MEBIBYTE, 1.1 * limit + 48
    stage.report(f"{peak:.0f} MiB resident at most, of {allowed:.0f}", holds=peak <= allowed)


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
                node.process.send_signal(signal.SIGSTOP)
                time.sleep(0.2)
                node.process.send_signal(signal.SIGCONT)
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
