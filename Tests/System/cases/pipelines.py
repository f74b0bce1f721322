"""Pipelines whose commands share a key, or have to keep their order."""

import itertools
import random
import signal
import threading
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

from Tests.System.cases.stage import Stage
from Tests.System.rig.node import Node
from Tests.System.rig.resp import Command, ErrorReply, Reply, RESPClient

_COUNT = "return redis.call('INCR', KEYS[1])"


def _mixed_commands(dice: random.Random, prefix: str, count: int) -> list[Command]:
    text, number, members, items, fields = (f"{prefix}:{name}" for name in "tnmif")
    commands: list[Command] = []
    for index in range(count):
        value = str(index) * dice.choice((1, 1, 1, 40, 2000))
        choices: list[Command] = [
            ("APPEND", text, value[:200]),
            ("SETBIT", text, dice.randrange(1 << 16), 1),
            ("BITCOUNT", text),
            ("SET", text, value) if index % 9 == 0 else ("STRLEN", text),
            ("INCR", number),
            ("EVAL", _COUNT, 1, number),
            ("GET", number),
            ("SADD", members, index % 700),
            ("SREM", members, index % 300),
            ("EXPIRE", members, 1000),
            ("SCARD", members),
            ("RPUSH", items, value),
            ("LPOP", items) if index % 3 == 0 else ("LTRIM", items, -200, -1),
            ("LINDEX", items, -2),
            ("HSET", fields, index % 400, value),
            ("HGET", fields, (index - 1) % 400),
        ]
        commands.append(dice.choice(choices))
    return commands


def pipeline_on_few_keys(stage: Stage) -> None:
    """Every node answers a mixed pipeline as a lone node does."""
    commands = _mixed_commands(stage.dice, "{key}", stage.vary(6000))
    expected = stage.client(stage.cluster(1).nodes[0]).perform(commands)
    for node in stage.cluster(3).nodes:
        client = stage.client(node)
        client.call("DEL", *(f"{{key}}:{name}" for name in "tnmif"))
        wrong = sum(reply != right for reply, right in zip(client.perform(commands), expected, strict=True))
        stage.report(f"{node.name}: {wrong} of {len(commands)} replies differ", holds=wrong == 0)


def pipeline_with_paused_primary(stage: Stage) -> None:
    """While a primary pauses, the increments of a pipeline count once and in order."""
    cluster = stage.cluster(3)
    client, paused = stage.client(cluster.nodes[0]), cluster.nodes[1].process
    keys = [f"count:{number}" for number in range(12)]
    replies: dict[str, list[Reply]] = {key: [] for key in keys}
    for delay, action in ((0.3, signal.SIGSTOP), (1.8, signal.SIGCONT)):
        timer = threading.Timer(delay, paused.send_signal, (action,))
        timer.start()
        stage.callback(timer.join)
    end = time.monotonic() + 2.5
    while time.monotonic() < end:
        key = stage.dice.choice(keys)
        replies[key] += client.pipeline([("INCR", key)] * 100)
    for key in keys:
        counts = [reply for reply in replies[key] if isinstance(reply, int)]
        failed = sum(isinstance(reply, ErrorReply) for reply in replies[key])
        total = client.number("INCR", key) - 1
        # A stand-in may lack the latest acknowledged increments, and then gives their numbers again.
        setbacks = sum(later <= earlier for earlier, later in itertools.pairwise(counts))
        stage.report(
            f"{key} counts {total} of {len(counts)}, with {failed} errors and {setbacks} setbacks",
            holds=total <= len(counts) + failed and failed <= 100 and setbacks <= 2,
        )


def _sent_messages(client: RESPClient) -> int:
    return int(client.info()["sent_messages"])


def pipeline_beside_broadcast_client(stage: Stage) -> None:
    """A client that tracks a prefix does not split the chains of other keys."""
    cluster, count = stage.cluster(4), 2000
    for node in cluster.nodes:
        tracker, client = stage.client(node), stage.client(node)
        tracker.call("CLIENT", "TRACKING", "ON", "BCAST", "PREFIX", "cached:")
        client.call("INCR", "count")
        before = _sent_messages(client)
        client.pipeline([("INCR", "count")] * count)
        messages = _sent_messages(client) - before
        stage.report(f"{node.name}: {messages} messages for {count} increments", holds=messages < count / 2)


def _ask_memcached(node: Node, lines: Sequence[str]) -> list[str]:
    """Sends meta commands at once, and returns the lines of the replies."""
    with closing(node.memcached()) as client:
        client.socket.sendall("".join(f"{line}\r\n" for line in (*lines, "mn")).encode())
        return [line.decode() for line in iter(client.read_line, b"MN")]


def memcached_order_across_keys(stage: Stage) -> None:
    """Pipelined memcached stores of different keys take effect in order, which their tokens show."""
    for node in stage.cluster(3).nodes:
        lines = [f"ms item:{number} 1 c\r\nx" for number in range(stage.vary(1000))]
        tokens = [int(reply.removeprefix("HD c")) for reply in _ask_memcached(node, lines)]
        early = sum(later <= earlier for earlier, later in itertools.pairwise(tokens))
        stage.report(f"{node.name}: {early} of {len(tokens)} stores came too early", holds=early == 0)


def memcached_edits_of_one_key(stage: Stage) -> None:
    """Pipelined increments share writes; from all nodes at once, each counts once, with its own token."""
    cluster, count = stage.cluster(3), stage.vary(2000)
    for node in cluster.nodes:
        before = cluster.total("accepted_writes_total")
        _ask_memcached(node, ["ma own N0"] * count)
        writes = cluster.total("accepted_writes_total") - before
        stage.report(f"{node.name}: {writes} writes for {count} increments", holds=writes < count / 20)
    with ThreadPoolExecutor(6) as pool:
        lines = ["ma shared N0 J1 c v"] * count
        replies = list(pool.map(lambda node: _ask_memcached(node, lines), cluster.nodes * 2))
    counted = sorted(
        (int(number), int(head.rpartition("c")[2]))
        for own in replies
        for head, number in itertools.pairwise(own)
        if head.startswith("VA ")
    )
    numbers, tokens = [number for number, _ in counted], [token for _, token in counted]
    stage.report(
        f"{len(set(numbers))} numbers and {len(set(tokens))} tokens for {6 * count} increments",
        holds=numbers == list(range(1, 6 * count + 1)) and tokens == sorted(set(tokens)),
    )
