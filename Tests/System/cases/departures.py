"""Cases of clients that end their connection while the node still has requests of theirs."""

import itertools
import time
from collections.abc import Sequence
from contextlib import AbstractContextManager

from Tests.System.cases.doors import META, PUT, SET, TEXT, Door, Ending, Link, open_doors
from Tests.System.cases.stage import Stage
from Tests.System.rig.node import Node
from Tests.System.rig.pause import paused
from Tests.System.rig.resp import RESPClient, encode

_NUMBERS = itertools.count()


def _new_keys(count: int) -> list[str]:
    return [f"key-{next(_NUMBERS)}" for _ in range(count)]


def _count_missing(reader: RESPClient, keys: Sequence[str], seconds: float = 3) -> int:
    """Waits for the keys as long as more of them appear within `seconds`."""
    missing, deadline = list(keys), time.monotonic() + seconds
    while missing and time.monotonic() < deadline:
        replies = reader.perform(("EXISTS", key) for key in missing)
        if 1 in replies:
            deadline = time.monotonic() + seconds
        missing = [key for key, reply in zip(missing, replies, strict=True) if reply != 1]
        time.sleep(0.02)
    return len(missing)


def _count_unanswered(door: Door, replies: bytes, count: int) -> int:
    return count - replies.count(door.dialect.success) if door.dialect.success else 0


def _stalled(doors: Sequence[Door]) -> AbstractContextManager[None]:
    return paused(*{door.node for door in doors})


def send_and_leave(stage: Stage) -> None:
    """Clients of every protocol send 10 writes and end at once, in every way: all are executed."""
    doors, other = open_doors(stage)
    reader, count = stage.client(other), stage.vary(10)
    for door in doors:
        sent: list[str] = []
        unanswered = 0
        for ending in [*Ending] * 5:
            keys, link = _new_keys(count), door.open()
            link.send(door.stores(keys, b"value") + (door.dialect.quit if ending is Ending.QUIT else b""))
            replies = link.end(ending)
            unanswered += _count_unanswered(door, replies, count) if ending.listens else 0
            sent += keys
        lost = _count_missing(reader, sent)
        stage.report(
            f"{door}: {lost} of {len(sent)} lost, {unanswered} unanswered", holds=not lost + unanswered
        )


def leave_behind_backlog(stage: Stage) -> None:
    """The same for 100,000 writes, for values of 5 MB, and for writes behind replies that nobody reads."""
    doors, other = open_doors(stage)
    reader = stage.client(other)
    page = stage.dice.randbytes(stage.vary(5_000_000))
    for door in doors:
        loads = [(3, page)]
        if door.dialect in (SET, TEXT):
            loads.append((stage.vary(100_000), b"value"))
        for count, value in loads:
            # A client that closes with unread replies resets, and so discards what it has not sent yet.
            is_silent = door.dialect is TEXT and door.transport == "TCP"
            keys, link = _new_keys(count), door.open()
            link.send(door.stores(keys, value))
            replies = link.end(Ending.CLOSE if is_silent else Ending.HALF_CLOSE)
            lost, unanswered = _count_missing(reader, keys), _count_unanswered(door, replies, count)
            figure = f"{door}, {count} writes: {lost} lost, {unanswered} unanswered"
            stage.report(figure, holds=not lost + unanswered)
            reader.perform(("DEL", key) for key in keys[:3])

    reader.expect("OK", "SET", "page", page)
    reads = {SET: b"GET page\r\n", META: b"get page\r\n", PUT: b"GET /v1/keys/page HTTP/1.1\r\n\r\n"}
    for door in (door for door in doors if door.dialect in reads):
        keys, link = _new_keys(stage.vary(500)), door.open()
        link.send(reads[door.dialect] * 10 + door.stores(keys, b"value"))
        time.sleep(0.3)
        link.end(Ending.CLOSE)
        lost = _count_missing(reader, keys)
        stage.report(f"{door}, behind unread replies: {lost} of {len(keys)} lost", holds=not lost)


def leave_while_blocked(stage: Stage) -> None:
    """Blocked clients leave: they take no element, and their other commands are executed."""
    cluster = stage.cluster(3)
    node = cluster.nodes[0]
    writer = stage.client(node)
    for ending in (Ending.CLOSE, Ending.RESET, Ending.HALF_CLOSE):
        # The node stops reading before the end of the longer pipeline, whose rest fits into its socket.
        for count in (1, 7_000):
            taken = lost = 0
            for _ in range(stage.vary(4)):
                (queue, *keys), link = _new_keys(1 + count), Link(node.port("resp"))
                link.send(encode(("BLPOP", queue, 0)) + encode(("BLMOVE", queue, "done", "LEFT", "LEFT", 0)))
                link.send(b"".join(SET.store(key.encode(), b"value") for key in keys))
                time.sleep(0.1)
                link.end(ending)
                writer.expect(1, "RPUSH", queue, "job")
                lost += _count_missing(writer, keys)
                taken += 1 - writer.number("LLEN", queue)
            figure = f"{ending.value} behind {count} writes: {taken} elements taken, {lost} writes lost"
            stage.report(figure, holds=not taken + lost)
        (first, second), link = _new_keys(2), Link(node.port("resp"))
        # No cluster of three has that many replicas.
        link.send(SET.store(first.encode(), b"1") + encode(("WAIT", 9, 0)) + SET.store(second.encode(), b"2"))
        time.sleep(0.1)
        link.end(ending)
        lost = _count_missing(writer, [first, second])
        stage.report(f"{ending.value} in WAIT: {lost} writes lost", holds=not lost)
    _report_clients(stage, node, 1)


def _report_clients(stage: Stage, node: Node, expected: int) -> None:
    time.sleep(0.5)
    count = node.metrics()["clients"]
    stage.report(f"{count:.0f} clients are connected", holds=count == expected)


def _write_in_stall(stage: Stage, door: Door, link: Link) -> list[str]:
    """Sends a few small writes or one that the node's receive buffer cannot hold."""
    is_large = door.transport != "a Unix socket" and stage.dice.random() < 0.3
    keys = _new_keys(1 if is_large else 5)
    link.send(door.stores(keys, stage.dice.randbytes(500_000 if is_large else 20)))
    return keys


def abandoned_writes(stage: Stage) -> None:
    """Nodes stall for 12 s: they drop the writes of clients that gave up, and execute those of the others."""
    doors, other = open_doors(stage)
    reader = stage.client(other)
    pooled = [(door, door.open()) for door in doors for _ in range(6)]
    time.sleep(0.5)
    with _stalled(doors):
        fresh = [(door, door.open()) for door in doors if door.transport != "TLS" for _ in range(4)]
        clients = [(door, link, _write_in_stall(stage, door, link)) for door, link in pooled + fresh]
        time.sleep(1)
        for _, link, _ in clients[::2]:
            link.end(Ending.CLOSE)
        # Longer than an HTTP client has for its first request.
        time.sleep(10 + stage.vary(1_000) / 1_000)
    time.sleep(5)
    for door in doors:
        abandoned = [key for one, _, keys in clients[::2] if one is door for key in keys]
        awaited = [key for one, _, keys in clients[1::2] if one is door for key in keys]
        replayed, lost = reader.count_present(abandoned), _count_missing(reader, awaited)
        figure = (
            f"{door}: {replayed} of {len(abandoned)} replayed, {lost} of {len(awaited)} awaited ones lost"
        )
        stage.report(figure, holds=not replayed + lost)
    for _, link, _ in clients[1::2]:
        link.end(Ending.CLOSE)


def leave_in_hiccup(stage: Stage) -> None:
    """Clients write and close while their nodes stall for half a second: the writes are executed."""
    doors, other = open_doors(stage)
    clients = [(door, door.open(), _new_keys(5)) for door in doors]
    time.sleep(2.5)
    with _stalled(doors):
        clients += [(door, door.open(), _new_keys(5)) for door in doors if door.transport != "TLS"]
        for door, link, keys in clients:
            link.send(door.stores(keys, b"value"))
            link.end(Ending.CLOSE)
        time.sleep(stage.vary(400) / 1_000)
    sent = [key for _, _, keys in clients for key in keys]
    lost = _count_missing(stage.client(other), sent)
    stage.report(f"{lost} of {len(sent)} writes lost", holds=not lost)
