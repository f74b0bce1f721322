"""Cases of clients that would make a node buffer more than its process may hold."""

import socket
import time
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import closing, suppress
from functools import partial
from http import HTTPStatus
from pathlib import Path

from Tests.System.cases.doors import PUT, SET, TEXT, Link
from Tests.System.cases.stage import Stage
from Tests.System.rig.container import container
from Tests.System.rig.node import Node, wait_for
from Tests.System.rig.pause import paused
from Tests.System.rig.resp import TIMEOUT_SECONDS, Command, ErrorReply, Reply, RESPClient, encode

MEBIBYTE = 1 << 20
CONTAINER = 256
MEMORY_LIMIT = 128
# What the manual allows a node with that limit.
ALLOWANCE = 1.1 * MEMORY_LIMIT + 48


def _full_nodes(
    stage: Stage,
    count: int = 1,
    *,
    has_default_limit: bool = False,
    copies: int = 2,
    timeouts: Sequence[str] = (),
) -> list[Node]:
    """Nodes that believe to be in a container of 256 MiB."""
    flags = ["--io-threads", "2", *timeouts] + (
        [] if has_default_limit else ["--storage-max-memory-mb", str(MEMORY_LIMIT)]
    )
    cluster = stage.cluster(0, copies=copies)
    host = stage.enter_context(container(CONTAINER * MEBIBYTE))
    for number in range(count):
        cluster.join(f"n{number}", stage.binaries, host=host, flags=flags)
    cluster.settle()
    page = stage.dice.randbytes(10_000)
    stage.client(cluster.nodes[0]).store([f"filler:{number}" for number in range(15_000 * count)], page)
    return cluster.nodes


def _report_peak(stage: Stage, what: str, nodes: Sequence[Node], allowed: float = ALLOWANCE) -> None:
    peak = max(node.peak_resident_bytes() for node in nodes) / MEBIBYTE
    stage.report(f"{what}: {peak:.0f} MiB resident at most, of {allowed:.0f}", holds=peak <= allowed)


def _report_disconnected(stage: Stage, node: Node, least: int, most: int) -> None:
    count = node.metrics()["client_backlog_overflows_total"]
    is_logged = "backlog_overflow" in node.log
    holds = least <= count <= most and is_logged == (count > 0)
    stage.report(f"{count:.0f} clients disconnected, {'' if is_logged else 'not '}logged", holds=holds)


def _listeners(stage: Stage, node: Node, count: int, *commands: Command) -> list[RESPClient]:
    clients = [stage.client(node) for _ in range(count)]
    for client in clients:
        client.perform(commands)
    return clients


def stalled_subscriber(stage: Stage) -> None:
    """A subscriber of a full node stops reading: it is disconnected, and one that reads loses nothing."""
    (node,) = _full_nodes(stage)
    _, reading = _listeners(stage, node, 2, ("SUBSCRIBE", "news"))
    publisher, message = stage.client(node), stage.dice.randbytes(stage.vary(10_000))
    wrong = 0
    for _ in range(300):
        publisher.perform([("PUBLISH", "news", message)] * 100)
        wrong += sum(reading.read() != [b"message", b"news", message] for _ in range(100))
    stage.report(f"{wrong} wrong messages", holds=not wrong)
    _report_disconnected(stage, node, 1, 1)
    _report_peak(stage, "one subscriber", [node])


def stuck_subscribers(stage: Stage) -> None:
    """12 subscribers of an empty node with the default limit stop reading, while 240 MiB are published."""
    node = stage.cluster(3).nodes[0]
    subscribers = _listeners(stage, node, stage.vary(12), ("SUBSCRIBE", "news"))
    publisher, message = stage.client(node), stage.dice.randbytes(20 << 10)
    for _ in range(240):
        publisher.perform([("PUBLISH", "news", message)] * 51)
    least = len(subscribers) - 2
    # Messages are delivered after PUBLISH has replied.
    wait_for("disconnections", lambda: node.metrics()["client_backlog_overflows_total"] >= least)
    _report_disconnected(stage, node, least, len(subscribers))
    _report_peak(stage, "subscribers", [node], 1.1 * 1_024 + 48)


def stuck_listeners(stage: Stage) -> None:
    """100 pattern subscribers, monitors or tracking clients of a full node stop reading."""
    (node,) = _full_nodes(stage)
    writer, text, count = stage.client(node), "t" * stage.vary(30_000), stage.vary(100)
    _listeners(stage, node, count, ("PSUBSCRIBE", "*"))
    writer.perform([("PUBLISH", "news", text)] * 1_000)
    _report_peak(stage, "patterns", [node])
    _listeners(stage, node, count, ("MONITOR",))
    writer.perform([("EXISTS", text)] * 1_000)
    _report_peak(stage, "monitors", [node])
    for _ in range(count):
        stage.client(node).socket.sendall(b"HELLO 3\r\nCLIENT TRACKING on BCAST\r\n")
    for _ in range(1_000):
        writer.expect("OK", "SET", text, "value")
    _report_peak(stage, "tracking", [node])
    _report_disconnected(stage, node, 2 * count, 3 * count)


def _hoard(stage: Stage, port: int, count: int, parts: Sequence[bytes]) -> None:
    """Clients send until the node disconnects them or stops reading, read nothing, and leave later."""
    links = [Link(port) for _ in range(count)]

    def send(link: Link) -> None:
        stage.enter_context(link.socket).settimeout(3)
        with suppress(ConnectionError, TimeoutError):
            for part in parts:
                link.send(part)

    with ThreadPoolExecutor(count) as threads:
        list(threads.map(send, links))
    time.sleep(2)
    for link in links:
        link.socket.close()


def hoarding_clients(stage: Stage) -> None:
    """Clients of a full node leave replies unread, or requests and transactions unfinished."""
    (node,) = _full_nodes(stage)
    resp, memcached, http = (node.port(protocol) for protocol in ("resp", "memcached", "http"))
    page, writer = stage.dice.randbytes(stage.vary(3_000_000)), stage.client(node)
    loads: dict[str, tuple[int, int, Sequence[bytes]]] = {
        "unread replies": (resp, 100, [b"GET page\r\n" * 10]),
        "unread memcached replies": (memcached, 100, [b"get page\r\n" * 10]),
        "unread HTTP responses": (http, 50, [b"GET /v1/keys/page HTTP/1.1\r\n\r\n" * 10]),
        "requests behind unread replies": (resp, 4, [b"GET page\r\n" * 10, *[b"PING\r\n" * 200_000] * 100]),
        "half requests": (resp, 100, [SET.store(b"half", page)[:-10]]),
        "half memcached requests": (memcached, 100, [TEXT.store(b"half", page)[:-10]]),
        "half uploads": (http, 50, [PUT.store(b"half", page)[:-10]]),
        "endless requests": (resp, 4, [b"*1000\r\n", *[b"$%d\r\n%b\r\n" % (len(page), page)] * 60]),
        "transactions": (resp, 20, [b"MULTI\r\n", *[encode(("SET", "queued", page[:100_000]))] * 1_000]),
        "transactions of short commands": (resp, 4, [b"MULTI\r\n", *[b"PING\r\n" * 100_000] * 20]),
    }
    for name, (port, count, parts) in loads.items():
        writer.expect("OK", "SET", "page", page)
        _hoard(stage, port, count, parts)
        # The manual allows eight values in transit for each of the two threads.
        _report_peak(stage, name, [node], ALLOWANCE + 2 * 8 * len(page) / MEBIBYTE)
    reply = writer.call("MGET", *["page"] * 200)
    stage.report("a reply of 200 values is refused", holds=isinstance(reply, ErrorReply))
    _report_peak(stage, "that reply", [node], CONTAINER)


def long_replies(stage: Stage) -> None:
    """Transactions and scripts would return 600 MB from nodes in containers of 256 MiB: they get errors."""
    page = stage.dice.randbytes(stage.vary(3_000_000))
    doubling = "local s = redis.call('get', KEYS[1]) for i = 1, 8 do s = s .. s end return s"
    for count in (1, 3):
        nodes = _full_nodes(stage, count, has_default_limit=True)
        keys = [f"page:{number}" for number in range(8)]
        loads: dict[str, list[Command]] = {
            "reads of one key": [("GET", keys[0])] * 200,
            "reads of several keys": [("GET", key) for key in keys * 25],
            "reads beside a script": [("EVAL", "return 1", 0), *[("GET", keys[0])] * 200],
            "reads of a hash": [("HGETALL", "hash")] * 200,
            "SORT with GET": [("SORT", "list", "GET", "page:*")],
            "SORT with BY": [("SORT", "list", "BY", "page:*", "ALPHA", "LIMIT", 0, 1)],
            "a greedy script": [("EVAL", doubling, 1, keys[0])],
        }
        for name, commands in loads.items():
            client = stage.client(stage.dice.choice(nodes))
            client.perform([("DEL", "list"), ("RPUSH", "list", *[0] * 200)])
            client.perform([("HSET", "hash", "page", page), *(("SET", key, page) for key in keys)])
            reply = client.pipeline([("MULTI",), *commands, ("EXEC",)])[-1]
            parts = reply if isinstance(reply, list) else [reply]
            is_refused = any(isinstance(part, ErrorReply) for part in parts)
            stage.report(f"{name}: {'' if is_refused else 'not '}refused", holds=is_refused)
            _report_peak(stage, name, nodes, CONTAINER)


def _in_parallel(stage: Stage, what: str, count: int, transfer: Callable[[int], Reply], right: Reply) -> None:
    with ThreadPoolExecutor(count) as threads:
        wrong = [reply for reply in threads.map(transfer, range(count)) if reply != right]
    stage.report(f"{what}: {len(wrong)} of {count} clients failed {wrong[:1]!s:.200}", holds=not wrong)


def largest_values(stage: Stage) -> None:
    """16 clients write and read values of 15 MB at full nodes in containers of 256 MiB: they wait."""
    page, count = stage.dice.randbytes(15_000_000), stage.vary(16)
    for node_count in (1, 3):
        _transfer_largest_values(stage, _full_nodes(stage, node_count, has_default_limit=True), page, count)


def _transfer_largest_values(stage: Stage, nodes: Sequence[Node], page: bytes, count: int) -> None:
    def call(number: int, *command: str | bytes) -> Reply:
        return stage.client(nodes[number % len(nodes)]).call(*command)

    def write(number: int) -> Reply:
        return call(number, "SET", f"page:{number}", page)

    def write_slowly(number: int) -> Reply:
        client, request = stage.client(nodes[0]), encode(("SET", f"slow:{number}", page))
        client.socket.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 1 << 16)
        for start in range(0, len(request), MEBIBYTE):
            client.socket.sendall(request[start : start + MEBIBYTE])
            time.sleep(0.06)
        return client.read()

    def upload(number: int) -> Reply:
        return nodes[0].put(f"/v1/keys/put-{number}", page)

    _in_parallel(stage, "writes", count, write, "OK")
    _report_peak(stage, f"writes at {len(nodes)} nodes", nodes, CONTAINER)
    _in_parallel(stage, "slow writes", count, write_slowly, "OK")
    _in_parallel(stage, "uploads", count, upload, HTTPStatus.NO_CONTENT)
    call(0, "SET", "page", page)
    time.sleep(1)
    _in_parallel(stage, "reads", count, lambda number: call(number, "GET", "page"), page)
    _report_peak(stage, f"all transfers at {len(nodes)} nodes", nodes, CONTAINER)


def crowd_of_large_values(stage: Stage) -> None:
    """300 clients write and read values of 2 MB at a full node: all wait, and none is disconnected."""
    (node,) = _full_nodes(stage)
    page, clients = stage.dice.randbytes(stage.vary(2_000_000)), [stage.client(node) for _ in range(300)]
    _in_parallel(stage, "writes", len(clients), lambda one: clients[one].call("SET", "page", page), "OK")
    _in_parallel(stage, "reads", len(clients), lambda one: clients[one].call("GET", "page"), page)
    _report_peak(stage, "the crowd", [node], ALLOWANCE + 2 * 8 * len(page) / MEBIBYTE)


def _socket_bytes(port: int) -> int:
    """What the kernel holds for the connections of a listener, unread or unsent."""
    rows = (line.split() for line in Path("/proc/net/tcp").read_text().splitlines()[1:])
    queues = (row[4].split(":") for row in rows if int(row[1].split(":")[1], 16) == port)
    return sum(int(unsent, 16) + int(unread, 16) for unsent, unread in queues)


def socket_buffers(stage: Stage) -> None:
    """60 clients move values of 15 MB in a container of 256 MiB, which is also charged for their sockets."""
    (node,) = _full_nodes(stage, has_default_limit=True)
    page, count = stage.dice.randbytes(15_000_000), stage.vary(60)
    stage.client(node).expect("OK", "SET", "page", page)
    loads = {
        "resp": SET.store(b"page", page) * 2 + b"GET page\r\n",
        "memcached": TEXT.store(b"page", page) * 2 + b"get page\r\n",
        "http": PUT.store(b"page", page) * 2 + b"GET /v1/keys/page HTTP/1.1\r\n\r\n",
    }
    for protocol, request in loads.items():
        port, peak = node.port(protocol), 0
        with ThreadPoolExecutor(1) as thread:
            loading = thread.submit(_hoard, stage, port, count, [request])
            for _ in range(10_000):
                if wait([loading], 0.05).done:
                    break
                peak = max(peak, _socket_bytes(port))
            loading.result()
        stage.report(
            f"{protocol}: {peak / count / 1024:.0f} KiB for each client", holds=0 < peak < count << 19
        )


def long_pipeline(stage: Stage) -> None:
    """A client writes 100 MB of requests before it reads, at a node that has the room: all are answered."""
    node = stage.cluster(1).nodes[0]
    client, key, count = stage.client(node), "k" * 500, stage.vary(200_000)
    client.expect("OK", "SET", key, "v" * 100)
    client.socket.sendall(encode(("GET", key)) * count)
    wrong = sum(client.read() != b"v" * 100 for _ in range(count))
    stage.report(f"{wrong} wrong replies", holds=not wrong)
    _report_disconnected(stage, node, 0, 0)


def many_keys_at_once(stage: Stage) -> None:
    """Many clients each read megabytes that other members hold, in containers of 256 MiB: they wait."""
    nodes = _full_nodes(stage, 3, has_default_limit=True)
    page, keys = stage.dice.randbytes(stage.vary(50_000)), [f"page:{number}" for number in range(100)]
    stage.client(nodes[0]).perform([("SET", key, page) for key in keys])
    stage.client(nodes[0]).perform([("MGET", *keys)])
    right: Reply = [page for _ in keys]
    _in_parallel(stage, "MGET", 100, lambda _: stage.client(nodes[0]).call("MGET", *keys), right)
    _report_peak(stage, "MGET", nodes, CONTAINER)
    repeated: Reply = [page for _ in keys * 3]
    _in_parallel(stage, "long MGET", 60, lambda _: stage.client(nodes[0]).call("MGET", *keys * 3), repeated)
    _report_peak(stage, "long MGET", nodes, CONTAINER)


def _burst(
    stage: Stage, what: str, nodes: Sequence[Node], count: int, commands: Callable[[int], list[Command]]
) -> None:
    """Clients at these nodes send their commands at once; they may time out, but most must succeed."""

    def is_served(number: int) -> bool:
        with closing(nodes[number % len(nodes)].resp()) as client:
            # The commands take turns, and one may take seconds.
            client.socket.settimeout(4 * TIMEOUT_SECONDS)
            return not any(isinstance(reply, ErrorReply) for reply in client.pipeline(commands(number)))

    with ThreadPoolExecutor(count) as threads:
        served = sum(threads.map(is_served, range(count)))
    stage.report(f"{what}: {served} of {count} clients served", holds=served > count / 2)


def commands_on_large_values(stage: Stage) -> None:
    """30 clients copy and combine values of 8 MB at full nodes in containers of 256 MiB: they wait."""
    nodes, size = _full_nodes(stage, 3, has_default_limit=True), min(stage.vary(8_000_000), 10_000_000)
    writer, members = stage.client(nodes[0]), [stage.dice.randbytes(10_000) for _ in range(size // 10_000)]
    script = "return #redis.call('get', KEYS[1]) + redis.call('incr', KEYS[2])"
    loads: dict[str, Callable[[int], list[Command]]] = {
        "COPY": lambda one: [("COPY", "string", f"copy:{one}")],
        "BITOP": lambda one: [("BITOP", "NOT", f"bits:{one}", "string")],
        "a script": lambda one: [("EVAL", script, 2, "string", f"counter:{one}")],
        "a transaction": lambda one: [("MULTI",), ("GET", "string"), ("INCR", f"counter:{one}"), ("EXEC",)],
        "WATCH": lambda _: [("WATCH", "string")],
        "COPY of a set": lambda one: [("COPY", "set", f"twin:{one}")],
        "SUNIONSTORE": lambda one: [("SUNIONSTORE", f"union:{one}", "set")],
    }
    for name, commands in loads.items():
        for entry in nodes:
            writer.expect("OK", "SET", "string", b"".join(members))
            writer.perform([("SADD", "set", *members)])
            _burst(stage, f"{name} at {entry.name}", [entry], 30, commands)
        _report_peak(stage, name, nodes, CONTAINER)


def compressible_values(stage: Stage) -> None:
    """Many clients read values of 8 MB and of 200 kB that compress well, in containers of 256 MiB."""
    nodes = _full_nodes(stage, 4, has_default_limit=True)
    keys = [f"page:{number}" for number in range(8)]
    for size, count, depth in ((stage.vary(8_000_000), 64, 1), (stage.vary(200_000), 32, 200)):
        stage.client(nodes[0]).perform([("SET", key, b"c" * size) for key in keys])
        reads: list[Command] = [("GET", key) for key in keys * 30]
        for entry in nodes[:2]:
            _burst(stage, f"GET at {entry.name}", [entry], count, partial(_window, reads, depth))
        _report_peak(stage, f"values of {size} bytes", nodes, CONTAINER)
    client = stage.client(nodes[0])
    for size, count, name in (
        (15_000_000, 30, "STRLEN"),
        (15_000_000, 30, "GETDEL"),
        (200_000, 2_000, "GET"),
    ):
        keys = [f"value:{number}" for number in range(count)]
        for key in keys:
            client.expect("OK", "SET", key, b"c" * size)
        reply = client.pipeline([("MULTI",), *((name, key) for key in keys), ("EXEC",)])[-1]
        # STRLEN moves no values, so it stays below the reply limit.
        is_right = reply == [size] * count if name == "STRLEN" else isinstance(reply, ErrorReply)
        is_right = is_right and client.count_present(keys) == count
        stage.report(f"a transaction of {name}: {reply!s:.100}", holds=is_right)
        _report_peak(stage, f"a transaction of {name}", nodes, CONTAINER)
    reply = client.pipeline([("MULTI",), *(("GET", key) for key in keys), ("INCR", "runs"), ("EXEC",)])[-1]
    is_told = isinstance(reply, list) and reply[-1] == 1 and isinstance(reply[-2], bytes | ErrorReply)
    stage.report(f"many GET and a change: {reply[-1] if isinstance(reply, list) else reply!r}", holds=is_told)
    reply = client.pipeline([("MULTI",), *(("GETDEL", key) for key in keys), ("EXEC",)])[-1]
    is_told = isinstance(reply, ErrorReply) and "may have been applied" in reply.message
    stage.report(f"many GETDEL: {reply!s:.150}", holds=is_told and client.count_present(keys) == 0)
    _report_peak(stage, "many GETDEL", nodes, CONTAINER)


def _window(commands: Sequence[Command], count: int, start: int) -> list[Command]:
    return list(commands[start : start + count])


def many_members(stage: Stage) -> None:
    """16 clients combine two sorted sets of 400,000 members, in containers of 256 MiB."""
    # Storing such a set takes its primary up to a second of CPU, and several on a busy machine.
    timeouts = ("--read-timeout", "10s", "--write-timeout", "10s")
    nodes = _full_nodes(stage, 3, has_default_limit=True, timeouts=timeouts)
    count = min(stage.vary(400_000), 410_000)
    writer = stage.client(nodes[0])
    pairs: list[int | str] = [part for one in range(count) for part in (one, f"{one:08}")]
    loads: dict[str, Callable[[int], list[Command]]] = {
        "ZINTERCARD": lambda _: [("ZINTERCARD", 2, "left", "right")],
        "ZUNIONSTORE": lambda _: [("ZUNIONSTORE", "union", 2, "left", "right")],
        "ZDIFF": lambda _: [("ZDIFF", 2, "left", "right")],
        "ZRANGESTORE": lambda _: [("ZRANGESTORE", "union", "left", 0, -1)],
        "SORT": lambda _: [("SORT", "left", "STORE", "union")],
        "DUMP": lambda _: [("DUMP", "left")],
    }
    for name, commands in loads.items():
        # Full nodes may evict the sets.
        for key in ("left", "right"):
            writer.perform(
                ("ZADD", key, *pairs[start : start + 10_000]) for start in range(0, 2 * count, 10_000)
            )
        _burst(stage, name, nodes[:1], 16, commands)
        _report_peak(stage, name, nodes, CONTAINER)


def short_commands_make_large_values(stage: Stage) -> None:
    """Clients write at an offset of 16 MB in new keys, with three copies, in containers of 256 MiB."""
    nodes = _full_nodes(stage, 3, has_default_limit=True, copies=3)
    offset = min(stage.vary(16_000_000), 16_000_000)
    loads: dict[str, Callable[[int], list[Command]]] = {
        "SETRANGE": lambda one: [("SETRANGE", f"range:{one}", offset, "x")],
        "SETBIT": lambda one: [("SETBIT", f"bits:{one}", 8 * offset, 1)],
        "BITFIELD": lambda one: [("BITFIELD", f"field:{one}", "SET", "u8", 8 * offset, 1)],
    }
    for name, commands in loads.items():
        _burst(stage, name, nodes[:1], 64, commands)
        _report_peak(stage, name, nodes, CONTAINER)
    keys = [f"part:{number}" for number in range(100)]
    writes: list[Command] = [("SETRANGE", key, offset, "x") for key in keys]
    script = "for _, key in ipairs(KEYS) do redis.call('setrange', key, ARGV[1], 'x') end"
    stage.client(nodes[0]).pipeline([("MULTI",), *writes[:4], ("EXEC",)])
    _report_peak(stage, "a short transaction", nodes, CONTAINER)
    batches: dict[str, list[Command]] = {
        "a transaction": [("MULTI",), *writes, ("EXEC",)],
        "a script": [("EVAL", script, len(keys), *keys, offset)],
    }
    for name, batch in batches.items():
        is_refused = isinstance(stage.client(nodes[0]).pipeline(batch)[-1], ErrorReply)
        stage.report(f"{name} is {'' if is_refused else 'not '}refused", holds=is_refused)
        _report_peak(stage, name, nodes, CONTAINER)


def hot_large_value(stage: Stage) -> None:
    """Clients at eight nodes in containers of 256 MiB read one value of 15 MB, and publish megabytes."""
    nodes, page = _full_nodes(stage, 8, has_default_limit=True), stage.dice.randbytes(15_000_000)
    writer = stage.client(nodes[0])
    writer.expect("OK", "SET", "page", page)
    time.sleep(1)
    _burst(stage, "GET", nodes, 32, lambda _: [("GET", "page")])
    _burst(stage, "GETEX", nodes, 32, lambda _: [("GETEX", "page", "EX", 1_000)])
    _burst(stage, "PUBLISH", nodes, 32, lambda _: [("PUBLISH", "news", page[:6_000_000])])
    is_refused = isinstance(writer.call("PUBLISH", "news", page), ErrorReply)
    stage.report(f"a message of 15 MB is {'' if is_refused else 'not '}refused", holds=is_refused)
    _report_peak(stage, "all nodes", nodes, CONTAINER)


def large_values_beside_slow_member(stage: Stage) -> None:
    """One of four nodes in containers of 256 MiB is paused most of the time, while clients move megabytes."""
    *nodes, slow = _full_nodes(stage, 4, has_default_limit=True)
    page, keys = stage.dice.randbytes(stage.vary(3_000_000)), [f"page:{number}" for number in range(8)]
    stage.client(nodes[0]).perform([("SET", key, page) for key in keys])

    def load() -> None:
        _burst(stage, "PUBLISH", nodes, 90, lambda _: [("PUBLISH", "news", page)])
        _burst(stage, "MGET", nodes, 30, lambda one: [("MGET", keys[one % 8], keys[(one + 1) % 8])])
        _burst(stage, "COPY", nodes, 30, lambda one: [("COPY", keys[one % 8], f"copy:{one}")])

    with ThreadPoolExecutor(1) as thread:
        loading = thread.submit(load)
        for _ in range(1_000):
            if loading.done():
                break
            with paused(slow):
                time.sleep(0.2)
            time.sleep(0.1)
        loading.result()
    _report_peak(stage, "all nodes", [*nodes, slow], CONTAINER)
