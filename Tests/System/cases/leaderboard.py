"""The case of a sorted set with a million members."""

import random
import tempfile
import time
import uuid
from collections import Counter
from collections.abc import Callable, Sequence
from contextlib import closing
from functools import partial

from Tests.System.cases.stage import Stage
from Tests.System.cases.traffic import Traffic
from Tests.System.rig.node import Node
from Tests.System.rig.resp import Argument, ErrorReply, Reply, RESPClient
from Tests.System.snapshots.site import save

PLAYER_COUNT, BATCH_SIZE, LONGEST_WAIT_SECONDS, MAXIMUM_JOIN_COUNT = 1_000_000, 1000, 0.1, 6


def _player(number: int) -> str:
    return str(uuid.UUID(int=number * 0x9E3779B97F4A7C15F39CC0605CEDC835 % 2**128))


def _fill(client: RESPClient, count: int) -> None:
    for start in range(0, count, BATCH_SIZE):
        parts: list[Argument] = []
        for number in range(start, min(count, start + BATCH_SIZE)):
            parts += [number * 31 % 9973, _player(number)]
        client.perform([("ZADD", "board", *parts)])


def _holds_board(node: Node) -> bool:
    with closing(node.resp()) as client:
        return int(client.info()["used_memory"]) > 50 << 20


def leaderboard(stage: Stage) -> None:
    """A sorted set takes a million UUIDs, and moves while it is in use; no other key waits over 100 ms."""
    flags = ["--snapshot-url", f"file://{stage.enter_context(tempfile.TemporaryDirectory())}"]
    cluster, count = stage.cluster(2, flags), stage.vary(PLAYER_COUNT)
    first = cluster.nodes[0]
    client, waits, points = stage.client(first), [0.0], Counter[int]()

    def use_other_keys(client: RESPClient, _: int, dice: random.Random) -> Sequence[Reply]:
        # Half of them share the lock of the leaderboard's shard.
        key = f"{dice.choice(['{board}', ''])}{dice.randrange(1000)}"
        start = time.monotonic()
        reply = client.call("INCR", key)
        waits.append(time.monotonic() - start)
        return [reply]

    def play(client: RESPClient, _: int, dice: random.Random) -> Sequence[Reply]:
        number = dice.randrange(count)
        replies = [client.call("ZINCRBY", "board", 1, _player(number)), client.call("ZCARD", "board")]
        points[number] += not isinstance(replies[0], ErrorReply)
        return [replies[0], replies[1] if replies[1] == count else ErrorReply(f"ZCARD is {replies[1]!r}")]

    def observe(name: str, change: Callable[[], object], *, is_played: bool = True) -> None:
        del waits[1:]
        with (
            Traffic([first], use_other_keys, stage.dice, pause=0.002) as others,
            Traffic([first], play if is_played else lambda *_: [], stage.dice, pause=0.002) as players,
        ):
            change()
            cluster.settle()
        stage.report(
            f"{name}: other keys waited up to {max(waits) * 1000:.0f} ms, with {others}; board: {players}",
            holds=max(waits) <= LONGEST_WAIT_SECONDS and not others.failures and not players.failures,
        )

    def move() -> None:
        """Adds nodes until one of them gets the board."""
        for number in range(MAXIMUM_JOIN_COUNT):
            joined = cluster.join(f"joined{number}", stage.binaries)
            cluster.settle()
            if _holds_board(joined):
                return

    observe("fill", lambda: _fill(client, count), is_played=False)
    observe("join", move)
    observe("save", lambda: save(first))
    # The first node thus has to take the board as its primary.
    for node in cluster.nodes[:0:-1]:
        observe(f"leave of {node.name}", partial(cluster.leave, node))

    def report_scores(name: str, client: RESPClient) -> None:
        numbers = [*points, *stage.dice.sample(range(count), 10_000)]
        scores = client.perform(("ZSCORE", "board", _player(number)) for number in numbers)
        wrong = sum(
            score != b"%d" % (number * 31 % 9973 + points[number])
            for number, score in zip(numbers, scores, strict=True)
        )
        found = client.number("ZCOUNT", "board", "-inf", "+inf")
        stage.report(
            f"{name}: {found} of {count} players, {wrong} wrong scores", holds=(found, wrong) == (count, 0)
        )

    report_scores("at the end", client)
    for command in [("RENAME", "board", "old"), ("COPY", "board", "old"), ("ZRANGE", "board", 0, -1)]:
        reply = client.call(*command)
        stage.report(f"{command[0]}: {reply!r}", holds=isinstance(reply, ErrorReply))
    cluster.leave(first)
    restored = cluster.join("restored", stage.binaries)
    report_scores("after a restore", stage.client(restored))
    last = cluster.join("last", stage.binaries)
    cluster.settle()
    cluster.kill(restored)
    client = stage.client(last)
    report_scores("after a crash, as soon as a new owner is synced", client)
    start = time.monotonic()
    client.expect(count - 1000, "ZREMRANGEBYRANK", "board", 0, -1001)
    seconds = time.monotonic() - start
    stage.report(f"a trim to 1,000 players takes {seconds * 1000:.0f} ms", holds=seconds < 0.5)
