"""Fields of hashes that expire: many at once, under a wrong clock, and beside TTLs and transactions."""

import tempfile
import time
from pathlib import Path

from Tests.System.cases.stage import Stage
from Tests.System.rig.cluster import LOCAL_READS
from Tests.System.rig.node import LOOPBACK, wait_for
from Tests.System.rig.resp import Command, RESPClient
from Tests.System.rig.wall_clock import WallClock

LONGEST_WAIT_SECONDS = 0.05


def _in_milliseconds(seconds: float) -> int:
    return round(seconds * 1000)


def _fill(client: RESPClient, key: str, count: int, value: bytes, due: float) -> None:
    """Adds the field `stays`, and `count` fields that expire at `due`."""
    step = max(1, min(1000, 400_000 // len(value)))
    client.call("HSET", key, "stays", 1)
    for start in range(0, count, step):
        names = range(start, min(start + step, count))
        pairs = [part for name in names for part in (f"f{name}", value)]
        client.expect(1, "HSETEX", key, "PXAT", _in_milliseconds(due), "FIELDS", len(names), *pairs)


def large_fields_expire(stage: Stage) -> None:
    """Hashes of 100 bytes to 8 MB lose their fields while nobody reads them; every node goes on."""
    cluster = stage.cluster(flags=LOCAL_READS)
    client, due = stage.client(cluster.nodes[0]), time.time() + 5
    shapes = {f"hash:{size}": (count, size) for count, size in ((3, 30), (40, 900), (99, 5000), (1000, 8000))}
    for key, (count, size) in shapes.items():
        _fill(client, key, stage.vary(count), b"v" * size, due)
    time.sleep(max(0, due + 4 - time.time()))
    for node in cluster.nodes:
        node.require_alive()
        lengths = stage.client(node).perform(("HLEN", key) for key in shapes)
        stage.report(f"fields left at {node.name}: {lengths}", holds=set(lengths) == {1})


def many_fields_expire(stage: Stage) -> None:
    """400,000 fields expire at one instant; no read or write of their hash waits more than 50 ms."""
    cluster = stage.cluster(2)
    clients, due = [stage.client(node) for node in cluster.nodes], time.time() + 10
    _fill(clients[0], "h", stage.vary(400_000), b"v", due)
    time.sleep(max(0, due + 0.001 - time.time()))
    exchanges: list[tuple[Command, int | bytes]] = [
        (("HGET", "h", "stays"), b"1"),
        (("HLEN", "h"), 1),
        (("HSET", "h", "stays", 1), 0),
        (("HRANDFIELD", "h"), b"stays"),
        (("EXISTS", "h"), 1),
    ]
    longest = 0.0
    while time.time() < due + 15:
        (command, reply), began = stage.dice.choice(exchanges), time.monotonic()
        stage.dice.choice(clients).expect(reply, *command)
        longest = max(longest, time.monotonic() - began)
        time.sleep(0.001)
    stage.report(f"longest wait: {longest * 1000:.0f} ms", holds=longest <= LONGEST_WAIT_SECONDS)
    size = clients[0].number("MEMORY", "USAGE", "h")
    stage.report(f"the hash then takes {size} bytes", holds=size < 10_000)


def _step(clock: WallClock, client: RESPClient, seconds: int) -> None:
    def has_stepped() -> bool:
        match client.call("TIME"):
            case [bytes() as now, _]:
                return abs(int(now) - time.time() - seconds) < 5
        return False

    clock.set_offset(seconds)
    wait_for("the step of the clock", has_stepped)


def fields_under_clock_step(stage: Stage) -> None:
    """One node's clock is an hour ahead while it serves reads and writes; no node loses a field."""
    clock = WallClock(Path(stage.enter_context(tempfile.TemporaryDirectory(prefix="gridcache-"))))
    cluster = stage.cluster(3, LOCAL_READS)
    odd = stage.client(cluster.join("odd", stage.binaries, host=clock.install(LOOPBACK)))
    cluster.settle()
    client, due = stage.client(cluster.nodes[0]), time.time() + 1800
    keys = [f"session:{number}" for number in range(stage.vary(300))]
    for number, key in enumerate(keys):
        _fill(client, key, 1 if number % 4 else 100, b"token" * 4, due)
    # By the wrong clock, a third of the hashes has no field left, and another third has expired as a whole.
    client.perform(("HDEL", key, "stays") for key in keys[::3])
    client.perform(("EXPIRE", key, 1900) for key in keys[1::3])
    time.sleep(1)
    _step(clock, odd, 3600)
    hidden = odd.pipeline(("HGET", key, "f0") for key in keys).count(None)
    odd.pipeline((command, key) for key in keys for command in ("EXISTS", "HGETALL", "TTL"))
    client.pipeline(("HSET", key, "stays", 2) for key in keys[2::3])
    time.sleep(2)
    _step(clock, odd, 0)
    client.perform(("HSET", key, "seen", 1) for key in keys)
    time.sleep(2)
    stage.report(f"{hidden} of {len(keys)} fields looked expired", holds=hidden > 0)
    for node in cluster.nodes:
        lost = stage.client(node).perform(("HGET", key, "f0") for key in keys).count(None)
        stage.report(f"lost at {node.name}: {lost}", holds=lost == 0)


def hash_after_its_fields(stage: Stage) -> None:
    """A hash is gone with its last field, through every node, and the next one does not get its TTL."""
    clients = [stage.client(node) for node in stage.cluster(flags=LOCAL_READS).nodes]
    keys, start = [f"cart:{number}" for number in range(stage.vary(100))], time.time() + 2
    for number, key in enumerate(keys):
        _fill(clients[0], key, 1 if number % 2 else 100, b"offer" * 4, start + 0.02 * number)
        clients[0].perform([("HDEL", key, "stays"), ("EXPIRE", key, 60)])
    wrong = 0
    for number, key in enumerate(keys):
        time.sleep(max(0, start + 0.02 * number + 0.005 - time.time()))
        commands: list[Command] = [("EXISTS", key), ("TYPE", key), ("HSET", key, "item", 1), ("TTL", key)]
        wrong += stage.dice.choice(clients).pipeline(commands, depth=1) != [0, "none", 1, -1]
    stage.report(f"{wrong} of {len(keys)} hashes outlived their fields", holds=wrong == 0)


def watch_expiring_field(stage: Stage) -> None:
    """EXEC is refused if a field of a watched hash has expired since WATCH, and runs otherwise."""
    nodes = stage.cluster().nodes
    clients = [stage.client(nodes[number % len(nodes)]) for number in range(stage.vary(48))]
    due = time.time() + 2
    for number, client in enumerate(clients):
        _fill(client, f"stock:{number}", 1 if number % 3 else 100, b"5" * 18, due)
    for moment, runs in ((due - 0.7, True), (due + 0.01, False), (due + 2, True)):
        for number, client in enumerate(clients):
            client.expect("OK", "WATCH", f"stock:{number}")
        time.sleep(max(0, moment - time.time()))
        # Every other transaction has a key at a second primary.
        replies = [
            client.pipeline([("MULTI",), ("HINCRBY", f"stock:{number // 2 * 2}:n", "n", 1), ("EXEC",)])[-1]
            if number % 2
            else client.pipeline([("MULTI",), ("HINCRBY", f"stock:{number}", "stays", 1), ("EXEC",)])[-1]
            for number, client in enumerate(clients)
        ]
        ran = sum(isinstance(reply, list) for reply in replies)
        stage.report(
            f"{ran} of {len(clients)} ran at {moment - due:+.2f} s", holds=ran == runs * len(clients)
        )
