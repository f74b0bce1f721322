"""Cases in which members join, leave or cannot hear each other."""

import itertools
import random
import secrets
import tempfile
import time
from collections import Counter
from collections.abc import Sequence
from contextlib import closing

from Tests.System.cases.stage import Stage
from Tests.System.cases.traffic import Traffic
from Tests.System.faults.cases import DETOUR_SECONDS
from Tests.System.rig.cluster import Cluster
from Tests.System.rig.listener import Listener
from Tests.System.rig.node import ANY_PORT, LOOPBACK, Node, wait_for
from Tests.System.rig.resp import Command, ErrorReply, Reply, RESPClient

LONGEST_TTL_MILLISECONDS = 6000
# An event follows its expiry within about a second; the rest is for a busy machine.
EVENT_SECONDS = 10


def expired_events(stage: Stage) -> None:
    """Keys expire all through a join and a graceful leave; every subscriber hears of each."""
    cluster = stage.cluster(flags=["--resp-key-events", "Ex"])
    staying, leaving = cluster.nodes[:3], cluster.nodes[3]
    subscribe = [("SUBSCRIBE", "__keyevent@0__:expired")]
    listeners = [Listener(node, subscribe, b"expired", keeps=True) for node in staying[:2]]
    for listener in listeners:
        stage.callback(listener.close)
    time.sleep(0.5)
    numbers, written = itertools.count(), set[bytes]()

    def write(client: RESPClient, _: int, dice: random.Random) -> Sequence[Reply]:
        keys = [b"brief:%d" % next(numbers) for _ in range(8)]
        written.update(keys)
        return client.pipeline(command for key in keys for command in _expiring(key, dice))

    with Traffic(staying, write, stage.dice, pause=0.02) as traffic:
        time.sleep(3)
        cluster.join("joined", stage.binaries)
        cluster.settle()
        time.sleep(stage.vary(2))
        cluster.leave(leaving)
        cluster.settle()
    stage.report(str(traffic), holds=not traffic.failures)
    time.sleep(LONGEST_TTL_MILLISECONDS / 1000)
    for _ in range(EVENT_SECONDS):
        time.sleep(1)
        heard = [Counter(listener.received.split(b"\r\n")) for listener in listeners]
        if all(written <= each.keys() for each in heard):
            break
    for node, each in zip(staying, heard, strict=False):
        missing, repeated = len(written - each.keys()), sum(each[key] > 1 for key in written)
        figure = f"at {node.name}, {missing} of {len(written)} events never came and {repeated} came again"
        stage.report(figure, holds=missing == 0)


def _expiring(key: bytes, dice: random.Random) -> Sequence[Command]:
    # The shortest ones run out on the way to the primary.
    ttl = dice.randint(1, dice.choice([3, LONGEST_TTL_MILLISECONDS, LONGEST_TTL_MILLISECONDS]))
    ways: list[list[Command]] = [
        [("SET", key, "v", "PX", ttl)],
        [("PSETEX", key, ttl, dice.randbytes(2000))],
        [("INCR", key), ("PEXPIRE", key, ttl)],
        [("HSET", key, "field", "v"), ("PEXPIRE", key, ttl)],
        [("ZADD", key, 1, "member"), ("PEXPIRE", key, ttl)],
    ]
    return dice.choice(ways)


def one_way_cut(stage: Stage) -> None:
    """Of five nodes one cannot hear one other, while clients count at all; nothing fails after 5 s."""
    for transport in stage.transports:
        with stage.trial(transport) as trial:
            trial.start(copies=stage.dice.choice([2, 3]))
            sender, receiver = trial.pick(2)[0]
            with Traffic(trial.cluster.nodes * 2, _count, stage.dice, pause=0.01) as traffic:
                time.sleep(2)
                began = time.monotonic()
                trial.network.cut([sender.name], [receiver.name])
                time.sleep(stage.cut_seconds)
            delays = [(each.start - began, each.node) for each in traffic.failures]
            late = [f"{node} at {delay:.1f} s" for delay, node in delays if not -1 < delay < DETOUR_SECONDS]
            figure = f"{transport}, {receiver.name} does not hear {sender.name}: {traffic}"
            stage.report(f"{figure}; {len(late)} after {DETOUR_SECONDS} s {late[-6:]}", holds=not late)


def _count(client: RESPClient, _: int, dice: random.Random) -> Sequence[Reply]:
    number = dice.randrange(500)
    counts: list[Command] = [
        ("INCR", f"count:{number}"),
        ("INCR", f"count:{number}"),
        ("DECRBY", f"count:{number}", 3),
        ("HINCRBY", f"counts:{number}", "field", 1),
    ]
    return [client.call(*dice.choice(counts))]


def _leaving_flags(stage: Stage, transport: str) -> Sequence[str]:
    secret = stage.enter_context(tempfile.NamedTemporaryFile("w", prefix="gridcache-"))  # noqa: SIM115
    print(secrets.token_hex(32), file=secret, flush=True)
    return ["--network-type", transport, "--network-secret-file", secret.name, "--http-drain-delay", "200ms"]


def leave_together(stage: Stage) -> None:
    """Three of five nodes leave together, with up to 60 MB of data; nothing fails at the other two."""
    for transport, megabytes in itertools.product(stage.transports, (0, 20, 40, 60)):
        with Cluster(2, _leaving_flags(stage, transport)) as cluster:
            cluster.start(stage.binaries, 5)
            first, second, *leaving = stage.dice.sample(cluster.nodes, 5)
            with closing(first.resp()) as client:
                client.store([f"ballast:{n}" for n in range(megabytes * 1000)], stage.dice.randbytes(1000))
            with Traffic([first, second] * 3, _mixture, stage.dice, pause=0.001) as traffic:
                time.sleep(1)
                cluster.leave(*leaving, seconds_apart=stage.dice.choice([0, 0, 0.02, 0.2]))
                time.sleep(1.5)
        stage.report(f"{transport}, {megabytes} MB: {traffic}", holds=not traffic.failures)


def _mixture(client: RESPClient, number: int, dice: random.Random) -> Sequence[Reply]:
    key, other = (f"value:{dice.randrange(2000)}" for _ in range(2))
    commands: list[Command] = [
        ("GET", key),
        ("MGET", key, other),
        ("SET", key, dice.randbytes(dice.choice([10, 3000]))),
        ("SET", key, "v", "NX"),
        ("DEL", key),
        ("EXPIRE", key, 1000),
    ]
    if dice.random() < 0.3:
        return _count(client, number, dice)
    return client.pipeline(dice.sample(commands, dice.choice([1, 1, 4])))


def leave_with_large_values(stage: Stage) -> None:
    """Three of five leave up to 0.3 s apart, with growing values of 1 to 8 MB; nothing fails or is lost."""
    for transport in stage.transports:
        with Cluster(2, _leaving_flags(stage, transport)) as cluster:
            cluster.start(stage.binaries, 5)
            _leave_while_growing(stage, cluster, transport)


def _leave_while_growing(stage: Stage, cluster: Cluster, title: str) -> None:
    first, second, *leaving = stage.dice.sample(cluster.nodes, 5)
    loader, prefix = stage.client(first), stage.dice.randrange(10**6)
    # For each key, the command that adds 1 to what it answers.
    steps: dict[str, Command] = {f"count:{n}": ("INCR", f"count:{n}") for n in range(40)}
    for number in range(20):
        key, megabytes = f"{prefix}:{number}", [1, 2, 3, 5, 8][number % 5]
        steps[key] = (verb := "APPEND" if number % 2 else "RPUSH", key, "x")
        loader.perform((verb, key, stage.dice.randbytes(100_000)) for _ in range(megabytes * 10))
    keys, acknowledged, unknown = list(steps), list[str](), list[str]()
    before = {key: loader.number(*step) for key, step in steps.items()}

    def grow(client: RESPClient, _: int, dice: random.Random) -> Sequence[Reply]:
        reply = client.call(*steps[key := dice.choice(keys)])
        (unknown if isinstance(reply, ErrorReply) else acknowledged).append(key)
        return [reply]

    with Traffic([first, second] * 3, grow, stage.dice, pause=0.003) as traffic:
        time.sleep(1)
        cluster.leave(*leaving, seconds_apart=stage.dice.choice([0, 0.1, 0.3]))
        time.sleep(1.5)
    stage.report(f"{title}: {traffic}", holds=not traffic.failures)
    surplus = {key: loader.number(*steps[key]) - before[key] - 1 - acknowledged.count(key) for key in keys}
    wrong = {key: count for key, count in surplus.items() if not 0 <= count <= unknown.count(key)}
    stage.report(f"{title}: {len(wrong)} keys with lost or repeated changes {wrong}", holds=not wrong)


def overlapping_joins(stage: Stage) -> None:
    """Under writes, a fifth node joins while the fourth is syncing, with three copies; no miss, no error."""
    cluster = stage.enter_context(Cluster(3))
    cluster.start(stage.binaries, 3)
    keys, first = [f"old:{n}" for n in range(stage.vary(16_000))], cluster.nodes[0]
    stage.client(first).store(keys, stage.dice.randbytes(8000))
    clients = [stage.client(node) for node in cluster.nodes]
    wait_for("all copies", lambda: all(client.count_present(keys) == len(keys) for client in clients))

    def join(name: str, megabytes_per_second: int) -> Node:
        flags = ["--local-address", ANY_PORT, "--seed-addrs", first.address]
        flags += ["--io-threads", "2", "--handoff-mb-per-sec", str(megabytes_per_second)]
        node = cluster.launch(name, stage.binaries, flags, LOOPBACK)
        wait_for(f"{name} to join", lambda: "node.ready" in node.log)
        return node

    def write(client: RESPClient, _: int, dice: random.Random) -> Sequence[Reply]:
        return client.pipeline(("SET", f"new:{dice.randrange(50_000)}", "v") for _ in range(200))

    hits, misses, errors = 0, 0, Counter[str]()
    with Traffic([first], write, stage.dice, pause=0.005) as traffic:
        # With these rates the fourth node becomes synced in the middle of its handoff to the fifth.
        join("fourth", 16)
        time.sleep(1)
        reader, deadline = stage.client(join("fifth", 4)), time.monotonic() + 8
        while time.monotonic() < deadline:
            # Only a sample, because read repair would otherwise overtake the handoff.
            replies = reader.pipeline(("GET", key) for key in stage.dice.sample(keys, 50))
            hits += sum(isinstance(reply, bytes) for reply in replies)
            misses += replies.count(None)
            errors.update(reply.message[:70] for reply in replies if isinstance(reply, ErrorReply))
            time.sleep(0.01)
    stage.report(f"{hits} hits, {misses} misses", holds=hits > 0 and not misses)
    stage.report(f"reads: {errors.total()} errors {dict(errors.most_common(3))}", holds=not errors)
    stage.report(f"writes: {traffic}", holds=not traffic.failures)
