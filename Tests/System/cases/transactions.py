"""Transactions and scripts are atomic, and happen at one instant."""

import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from itertools import pairwise

from Tests.System.cases.stage import Stage
from Tests.System.rig.pause import paused
from Tests.System.rig.resp import Command, RESPClient, encode

BESIDE_KEYS: list[Command] = [
    ("PUBLISH", "changed", "x"),
    ("SELECT", 0),
    ("KEYS", "none*"),
    ("CLIENT", "SETNAME", "app"),
    ("TIME",),
]
LIMITERS: dict[str, list[tuple[str | int, ...]]] = {
    "counter": [("SET", 0, "PX", 100, "NX"), ("INCR",)],
    "log": [("RPUSH", "a"), ("PEXPIRE", 100), ("RPUSH", "b")],
    "field": [("HSETEX", "PX", 100, "FIELDS", 1, "n", 0), ("HINCRBY", "n", 1)],
}
STAMP = """
local clock, key = redis.call('TIME'), 'stamps:' .. ARGV[1]
return redis.call('RPUSH', key, clock[1] .. string.format('%06d', clock[2]))
"""


def _take_tickets(keys: tuple[str, str], other: Command, client: RESPClient) -> list[int]:
    tickets = []
    for _ in range(40):
        value = client.perform([("WATCH", keys[0]), ("GET", keys[0])])[1]
        ticket = int(value) if isinstance(value, bytes) else 0
        commands: list[Command] = [("RPUSH", keys[1], ticket), other, ("SET", keys[0], ticket + 1)]
        if client.perform([("MULTI",), *commands, ("EXEC",)])[-1] is not None:
            tickets.append(ticket)
    return tickets


def watch_with_any_command(stage: Stage) -> None:
    """WATCH protects a transaction that also publishes, selects a database or lists keys."""
    clients = [stage.client(node) for node in stage.cluster().nodes * 2]
    threads = stage.enter_context(ThreadPoolExecutor(len(clients)))
    for other in BESIDE_KEYS:
        for prefix in (f"{{{other[0]!s}}}", f"{other[0]!s}:"):
            keys = (prefix + "next", prefix + "orders")
            tickets = sorted(
                t for part in threads.map(partial(_take_tickets, keys, other), clients) for t in part
            )
            orders = clients[0].number("LLEN", keys[1])
            stage.report(
                f"{prefix} {orders} orders, {len(tickets)} commits, {len(set(tickets))} different tickets",
                holds=orders > 0 and tickets == list(range(orders)),
            )


def late_expiry_in_transaction(stage: Stage) -> None:
    """A key whose TTL runs out while its transaction waits for a stalled primary still expires."""
    nodes = stage.cluster(3).nodes
    clients = {f"{kind}:{number}": stage.client(nodes[0]) for kind in LIMITERS for number in range(15)}
    for client in clients.values():
        client.expect("PONG", "PING")
    with paused(nodes[1]):
        for key, client in clients.items():
            steps = [(name, key, *rest) for name, *rest in LIMITERS[key.split(":")[0]]]
            client.socket.sendall(b"".join(map(encode, [("MULTI",), *steps, ("EXEC",)])))
        time.sleep(0.25)
    replies = [
        [client.read() for _ in range(len(LIMITERS[key.split(":")[0]]) + 2)][-1]
        for key, client in clients.items()
    ]
    time.sleep(1)
    done, left = (
        sum(isinstance(reply, list) for reply in replies),
        stage.client(nodes[0]).count_present(clients),
    )
    stage.report(
        f"{done} of {len(clients)} committed, {left} keys are left", holds=done == len(clients) and not left
    )


def script_time_order(stage: Stage) -> None:
    """Scripts that append their TIME to a list, which they do not declare, leave it sorted."""
    clients = [stage.client(node) for node in stage.cluster().nodes * 2]
    count = stage.vary(200)

    def stamp(client: RESPClient) -> None:
        for turn in range(count):
            client.number("EVAL", STAMP, 0, turn % 2)

    with ThreadPoolExecutor(len(clients)) as threads:
        list(threads.map(stamp, clients))
    for key in ("stamps:0", "stamps:1"):
        reply = clients[0].call("LRANGE", key, 0, -1)
        stamps = [int(each) for each in reply if isinstance(each, bytes)] if isinstance(reply, list) else []
        setbacks = sum(later < earlier for earlier, later in pairwise(stamps))
        stage.report(f"time went back {setbacks} times in {len(stamps)}", holds=bool(stamps) and not setbacks)


def loaded_script_stays(stage: Stage) -> None:
    """A loaded script outlasts 20,000 others, loaded or evaluated."""
    client = stage.client(stage.cluster(1).nodes[0])
    digest = client.call("SCRIPT", "LOAD", "return 'kept'")
    client.perform(("EVAL", f"return {number}", 0) for number in range(stage.vary(15_000)))
    client.perform(("SCRIPT", "LOAD", f"return -{number}") for number in range(stage.vary(5_000)))
    reply = client.call("EVALSHA", digest if isinstance(digest, bytes) else "", 0)
    stage.report(f"EVALSHA gives {reply!r}", holds=reply == b"kept")
