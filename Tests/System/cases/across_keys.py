"""Order and atomicity across keys: signals in pipelines, and commands that name several keys."""

import select
import signal
import time
from concurrent.futures import ThreadPoolExecutor

from Tests.System.cases.stage import Stage
from Tests.System.rig.node import wait_for
from Tests.System.rig.resp import Command, Reply, RESPClient, encode

_PRIMARY_READS = ("--read-from-primary", "true")
_RELEASE = "return redis.call('DEL', KEYS[1])"


def _store_all(keys: list[str], value: str) -> Command:
    return ("MSET", *(word for key in keys for word in (key, value)))


def _is_mixed(values: Reply) -> bool:
    return not isinstance(values, list) or any(value != values[0] for value in values)


def _count_under_lock(pool: tuple[RESPClient, RESPClient], counter: str, release: Command) -> int:
    """Takes the lock through one connection, and releases it behind the write through another."""
    (taker, writer), count, end = pool, 0, time.monotonic() + 0.25
    while time.monotonic() < end:
        taken, value = taker.pipeline([("SET", release[-1], 1, "NX", "EX", 30), ("GET", counter)])
        if taken == "OK" and isinstance(value, bytes):
            last = ("PEXPIRE", release[-1], 0) if release[0] == "PEXPIRE" else release
            writer.perform([("SET", counter, int(value) + 1), last])
            count += 1
    return count


def unlock_behind_write(stage: Stage) -> None:
    """A pipelined read follows the attempt to take its lock, and a pipelined release the write before it."""
    nodes = stage.cluster(3, _PRIMARY_READS).nodes
    pools = [(stage.client(node), stage.client(nodes[index - 1])) for index, node in enumerate(nodes)]
    for words in (("DEL",), ("GETDEL",), ("PEXPIRE",), ("EVAL", _RELEASE, 1)):
        total = lost = 0
        for number in range(8):
            counter, release = f"{words[0]}:count:{number}", (*words, f"{words[0]}:lock:{number}")
            pools[0][0].expect("OK", "SET", counter, 0)
            with ThreadPoolExecutor(3) as threads:
                count = sum(threads.map(_count_under_lock, pools, [counter] * 3, [release] * 3))
            total += count
            lost += count - pools[0][0].number("INCRBY", counter, 0)
        stage.report(f"{words[0]}: {lost} of {total} updates were lost", holds=lost == 0 < total)


def unlock_of_any_kind(stage: Stage) -> None:
    """No removal takes effect while a paused primary holds up a write that was pipelined ahead of it."""
    cluster = stage.cluster(3, _PRIMARY_READS)
    holder, other = stage.client(cluster.nodes[0]), stage.client(cluster.nodes[2])
    takes: list[Command] = []
    releases: list[Command] = []
    for number in range(8):
        hash_, set_, ranks, count = (f"{kind}:{number}" for kind in ("hash", "set", "ranks", "count"))
        takes += [
            ("HSETNX", hash_, "f", 1),
            ("SADD", set_, "f"),
            ("ZADD", ranks, "NX", 1, "f"),
            ("INCR", count),
        ]
        releases += [("HDEL", hash_, "f"), ("SREM", set_, "f"), ("ZREM", ranks, "f"), ("DEL", count)]
    holder.perform(takes)
    writes: list[Command] = [("SET", f"data:{number}", "new") for number in range(40)]
    watchers = [stage.client(cluster.nodes[2]) for _ in releases]
    cluster.nodes[1].process.send_signal(signal.SIGSTOP)
    try:
        holder.socket.sendall(b"".join(map(encode, writes + releases)))
        time.sleep(0.05)
        for watcher, release in zip(watchers, releases, strict=True):
            watcher.socket.sendall(encode(("EXISTS", release[1])))
        time.sleep(0.05)
        answered = [watcher for watcher in watchers if select.select([watcher.socket], [], [], 0)[0]]
        early = sum(watcher.read() == 0 for watcher in answered)
    finally:
        cluster.nodes[1].process.send_signal(signal.SIGCONT)
    for _ in writes + releases:
        holder.read()
    left = other.count_present(str(release[1]) for release in releases)
    figure = f"{early} of {len(answered)} locks were released early, {left} never"
    stage.report(figure, holds=early == left == 0 < len(answered))


def reads_of_moving_keys(stage: Stage) -> None:
    """Counts and set algebra never mix the states before and after a move between primaries."""
    mover, reader = map(stage.client, stage.cluster(3, _PRIMARY_READS).nodes[:2])
    wrong = total = 0

    def move(one: str, two: str) -> None:
        for _ in range(60):
            mover.perform([("SMOVE", one, two, "x"), ("SMOVE", two, one, "x")])

    for number in range(6):
        one, two = f"one:{number}", f"two:{number}"
        mover.call("SADD", one, "x")
        reads: list[Command] = [("EXISTS", one, two), ("SINTER", one, two), ("ZUNION", 2, one, two)]
        with ThreadPoolExecutor(1) as threads:
            moving = threads.submit(move, one, two)
            for _ in range(10_000):
                if moving.done():
                    break
                wrong += reader.perform(reads) != [1, [], [b"x"]]
                total += 1
            moving.result()
    stage.report(f"{wrong} of {total} rounds of reads were wrong", holds=wrong == 0 < total)


def script_over_budget(stage: Stage) -> None:
    """A script that exceeds a limit refuses its whole transaction."""
    client = stage.client(stage.cluster(3).nodes[0])
    endless = "for _ = 1, 1e9 do end return redis.call('INCR', KEYS[1])"
    reply = client.pipeline([("MULTI",), ("DECR", "debit"), ("EVAL", endless, 1, "credit"), ("EXEC",)])[-1]
    changed = client.count_present(["debit", "credit"])
    stage.report(f"{reply!r}; {changed} keys changed", holds="EXECABORT" in str(reply) and changed == 0)


def push_behind_payload(stage: Stage) -> None:
    """No queue entry appears while a paused primary holds up a payload that was pipelined ahead of it."""
    cluster = stage.cluster(3, _PRIMARY_READS)
    producer, paused = stage.client(cluster.nodes[0]), cluster.nodes[1].process
    pushes: list[Command] = [("RPUSH", f"list:{number}", "job") for number in range(8)]
    pushes += [("ZADD", f"ranks:{number}", 1, "job") for number in range(8)]
    consumers = [stage.client(cluster.nodes[2]) for _ in pushes]
    for consumer, (name, queue, *_) in zip(consumers, pushes, strict=True):
        consumer.socket.sendall(encode(("BLPOP" if name == "RPUSH" else "BZPOPMIN", queue, 10)))
    wait_for("the consumers", lambda: stage.client(cluster.nodes[2]).info()["blocked_clients"] == "16", 5)
    commands: list[Command] = [("SET", f"payload:{number}", "x") for number in range(32)]
    paused.send_signal(signal.SIGSTOP)
    try:
        producer.socket.sendall(b"".join(map(encode, commands + pushes)))
        # No other owner stands in as soon as this.
        early = select.select([consumer.socket for consumer in consumers], [], [], 0.25)[0]
    finally:
        paused.send_signal(signal.SIGCONT)
    served = sum(isinstance(consumer.read(), list) for consumer in consumers)
    stage.report(
        f"{served} jobs arrived, {len(early)} before their payloads", holds=served == 16 and not early
    )


def racing_msets(stage: Stage) -> None:
    """Racing MSETs and DELs leave no mixture, and readers of keys with one primary never see one."""
    for size, tag in ((3, ""), (3, "{tag}"), (1, "")):
        nodes = stage.cluster(size, (*_PRIMARY_READS, "--io-threads", "3")).nodes
        first, second, reader = (stage.client(nodes[index % size]) for index in range(3))
        left = seen = 0
        for turn in range(rounds := stage.vary(500)):
            keys = [f"{tag}{turn}:{number}" for number in range(40 if turn % 2 else 4)]
            first.socket.sendall(encode(_store_all(keys, "a")))
            second.socket.sendall(encode(_store_all(keys, "b") if turn % 3 else ("DEL", *keys)))
            seen += _is_mixed(reader.call("MGET", *keys)) or 0 < reader.number("EXISTS", *keys) < len(keys)
            first.read()
            second.read()
            left += _is_mixed(reader.call("MGET", *keys))
        stage.report(
            f"{size} nodes, {tag or 'no tag'}: of {rounds} races {left} left a mixture, {seen} showed one",
            holds=left == 0 and (seen == 0 or (size > 1 and not tag)),
        )
