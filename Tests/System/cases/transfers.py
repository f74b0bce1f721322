"""Transactions over several primaries: in a burst, on hot keys, on many keys, and while members change."""

import random
import resource
import time
from collections import Counter
from collections.abc import Sequence

from Tests.System.cases.stage import Stage
from Tests.System.cases.traffic import Traffic
from Tests.System.rig.resp import Command, ErrorReply, Reply, RESPClient, encode

MOVE_ONE = "redis.call('DECR', KEYS[1]) return redis.call('INCR', KEYS[2])"
COUNT_ALL = "for _, key in ipairs(KEYS) do redis.call('INCR', key) end return #KEYS"


def _transfer(number: int, source: str, target: str) -> list[Command]:
    """Moves one unit, in a way that `number` selects."""
    if number % 2:
        return [("EVAL", MOVE_ONE, 2, source, target)]
    return [("MULTI",), ("DECR", source), ("INCR", target), ("EXEC",)]


def _connect(stage: Stage, count: int, node_count: int) -> tuple[RESPClient, list[RESPClient]]:
    """A client for set-up, and `count` more at the first nodes of a cluster that a member has just joined."""
    _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    cluster = stage.cluster(3, ("--io-threads", "8"))
    clients = [stage.client(cluster.nodes[number % node_count]) for number in range(count)]
    cluster.join("late", stage.binaries)
    return stage.client(cluster.nodes[0]), clients


def _burst(stage: Stage, clients: Sequence[RESPClient], commands: Sequence[Sequence[Command]]) -> None:
    requests = [b"".join(map(encode, own)) for own in commands]
    start = time.monotonic()
    for client, request in zip(clients, requests, strict=True):
        client.socket.sendall(request)
    replies = [client.read() for client, own in zip(clients, commands, strict=True) for _ in own]
    errors = Counter(reply.message[:60] for reply in replies if isinstance(reply, ErrorReply))
    seconds = time.monotonic() - start
    stage.report(f"{len(clients)} clients in {seconds:.1f} s, errors: {dict(errors)}", holds=not errors)


def _balances(client: RESPClient, keys: Sequence[str]) -> list[Reply]:
    return client.perform(("INCRBY", key, 0) for key in keys)


def transfer_burst(stage: Stage) -> None:
    """5,000 connections each send two transfers and a RENAME at once: none fails, or is half applied."""
    count = stage.vary(5_000)
    client, clients = _connect(stage, count, 1)
    commands = [
        [
            *_transfer(n, f"from:{n}", f"to:{n}"),
            *_transfer(n + 1, f"from:{n}", f"to:{n}"),
            ("RENAME", f"to:{n}", n),
        ]
        for n in range(count)
    ]
    _burst(stage, clients, commands)
    sides = (_balances(client, [f"{stem}{n}" for n in range(count)]) for stem in ("from:", "to:", ""))
    wrong = sum(state != (-2, 0, 2) for state in zip(*sides, strict=True))
    stage.report(f"{wrong} clients have wrong balances", holds=wrong == 0)


def transfers_on_hot_keys(stage: Stage) -> None:
    """3,000 connections at three nodes each send a transfer among six accounts at once: none fails."""
    count, accounts = stage.vary(3_000), [f"account:{n}" for n in range(6)]
    client, clients = _connect(stage, count, 3)
    pairs = [stage.dice.sample(accounts, 2) for _ in clients]
    _burst(stage, clients, [_transfer(n, source, target) for n, (source, target) in enumerate(pairs)])
    expected = [sum((target == key) - (source == key) for source, target in pairs) for key in accounts]
    balances = _balances(client, accounts)
    stage.report(f"the balances are {balances}, of {expected}", holds=balances == expected)


def transfers_while_members_change(stage: Stage) -> None:
    """Transactions at a settled node do not fail while other members join and leave."""
    cluster = stage.cluster(2)
    accounts = [f"account:{n}" for n in range(40)]

    def transfer(client: RESPClient, number: int, dice: random.Random) -> Sequence[Reply]:
        return client.pipeline(
            command for _ in range(8) for command in _transfer(number, *dice.sample(accounts, 2))
        )

    with Traffic(cluster.nodes[:1] * 32, transfer, stage.dice, pause=0) as traffic:
        for number in range(6):
            node = cluster.join(f"extra{number}", stage.binaries)
            time.sleep(0.5)
            cluster.leave(node)
    total = sum(stage.client(cluster.nodes[0]).number("INCRBY", key, 0) for key in accounts)
    stage.report(f"{traffic}; the balances sum to {total}", holds=not traffic.failures and total == 0)


def large_script_is_isolated(stage: Stage) -> None:
    """A script counts in 100,000 keys that others use meanwhile: they wait, and see all of it or nothing."""
    nodes = stage.cluster().nodes
    keys = [f"count:{n}" for n in range(min(stage.vary(100_000), 130_000))]
    mixtures: list[Reply] = []

    def look(client: RESPClient, number: int, dice: random.Random) -> Sequence[Reply]:
        if number % 2:
            return [client.call("INCRBY", dice.choice(keys), 0)]
        counts = client.pipeline([("MULTI",), *(("GET", key) for key in dice.sample(keys, 8)), ("EXEC",)])[-1]
        if isinstance(counts, list) and len({count or b"0" for count in counts}) > 1:
            mixtures.append(counts)
        return [counts]

    with Traffic(nodes, look, stage.dice, pause=0.005) as beside:
        start = time.monotonic()
        replies = [stage.client(node).call("EVAL", COUNT_ALL, len(keys), *keys) for node in nodes[:2]]
        seconds = time.monotonic() - start
    counts = set(_balances(stage.client(nodes[0]), keys[::50]))
    stage.report(
        f"{replies} in {seconds:.1f} s, counts {counts}", holds=replies == [len(keys)] * 2 and counts == {2}
    )
    stage.report(f"{len(mixtures)} mixtures; {beside}", holds=not mixtures and not beside.failures)
