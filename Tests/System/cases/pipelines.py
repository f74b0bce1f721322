"""Pipelines whose commands share a key."""

import itertools
import random
import signal
import threading
import time

from Tests.System.cases.stage import Stage
from Tests.System.rig.resp import Command, ErrorReply, Reply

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
