"""Cases in which a client reads as soon as it hears of a change."""

import http.client
import time
from collections.abc import Callable, Sequence
from contextlib import closing

from Tests.System.cases.stage import Stage
from Tests.System.rig.cluster import LOCAL_READS
from Tests.System.rig.resp import CheckError, Command, Reply, RESPClient, encode

# Replication waits this long for more changes, so a notice that does not wait for it arrives first.
LAZY = [*LOCAL_READS, "--batch-window", "50ms"]
SCRIPT = "redis.call('HSET', KEYS[1], 'field', ARGV[1]) redis.call('PUBLISH', 'changed', KEYS[1])"


def fill_near_caches(readers: Sequence[RESPClient], commands: Sequence[Command]) -> None:
    """The first read at a node only asks for a lease."""
    for _ in range(3):
        for reader in readers:
            reader.perform(commands)
        time.sleep(0.2)


def read_everywhere(readers: Sequence[RESPClient], command: Command) -> list[Reply]:
    for reader in readers:
        reader.socket.sendall(encode(command))
    return [reader.read() for reader in readers]


def read_after_message(stage: Stage) -> None:
    """A read at any node after a message or a keyspace event sees the write before it."""
    nodes = stage.cluster(4, LAZY).nodes
    readers = [stage.client(node) for node in nodes]
    writer, publisher = stage.client(nodes[0]), stage.client(nodes[1])
    large = stage.dice.randbytes(stage.vary(500_000))

    def elsewhere(key: str) -> list[Command]:
        writer.expect("OK", "SET", key, "new")
        publisher.socket.sendall(encode(("PUBLISH", "changed", key)))
        return []

    # What the writer sends, the channel that tells of it, and what a read must then return.
    ways: dict[str, tuple[Callable[[str], list[Command]], str, bytes | None]] = {
        "script": (lambda key: [("EVAL", SCRIPT, 1, key, "new")], "changed", b"new"),
        "pipeline": (lambda key: [("SET", key, "new"), ("PUBLISH", "changed", key)], "changed", b"new"),
        "large value": (lambda key: [("SET", key, large), ("PUBLISH", "changed", key)], "changed", large),
        "transaction": (
            lambda key: [("MULTI",), ("DEL", key), ("PUBLISH", "changed", key), ("EXEC",)],
            "changed",
            None,
        ),
        "message through another node": (elsewhere, "changed", b"new"),
        "event set": (lambda key: [("SET", key, "new")], "__keyevent@0__:set", b"new"),
        "event del": (lambda key: [("DEL", key)], "__keyevent@0__:del", None),
        "event new": (lambda key: [("SET", key, "new")], "__keyevent@0__:new", b"new"),
    }
    for way, (change, channel, expected) in ways.items():
        keys = [f"{way}:{number}" for number in range(stage.vary(40 if expected == large else 200))]
        reads: list[Command] = [("HGET", key, "field") if way == "script" else ("GET", key) for key in keys]
        writer.expect("OK", "CONFIG", "SET", "notify-keyspace-events", "")
        if way != "event new":
            writer.perform(
                ("HSET", k, "field", "old") if way == "script" else ("SET", k, "old") for k in keys
            )
        writer.expect("OK", "CONFIG", "SET", "notify-keyspace-events", "EAn" if "event" in way else "")
        fill_near_caches(readers, reads)
        stale = 0
        with closing(stage.dice.choice(nodes).resp()) as listener:
            listener.call("SUBSCRIBE", channel)
            for key, read in zip(keys, reads, strict=True):
                commands = change(key)
                writer.socket.sendall(b"".join(map(encode, commands)))
                if (message := listener.read()) != [b"message", channel.encode(), key.encode()]:
                    raise CheckError(f"{way}: {message!r} came instead of a message about {key}")
                stale += sum(reply != expected for reply in read_everywhere(readers, read))
                for client in [writer] * len(commands) or [publisher]:
                    client.read()
        stage.report(f"{way}: {stale} of {len(keys) * len(readers)} reads were stale", holds=stale == 0)


def read_after_invalidation(stage: Stage) -> None:
    """A tracking client that reads after an invalidation gets the new value from its node."""
    nodes = stage.cluster(4, LAZY).nodes
    writer, stale, count = stage.client(nodes[0]), 0, 0
    for node in nodes:
        listener, reader = stage.client(node), stage.client(node)
        keys = [f"{node.name}:{number}" for number in range(stage.vary(60))]
        writer.store(keys, b"old")
        time.sleep(0.3)
        reader.expect("OK", "CLIENT", "TRACKING", "ON", "REDIRECT", listener.number("CLIENT", "ID"))
        listener.call("SUBSCRIBE", "__redis__:invalidate")
        for key in keys:
            reader.expect(b"old", "GET", key)
            writer.socket.sendall(encode(("SET", key, "new")))
            listener.read()
            stale += reader.call("GET", key) != b"new"
            writer.read()
            count += 1
            # That read is tracked too.
            writer.perform([("DEL", key)])
            listener.read()
    stage.report(f"{stale} of {count} reads were stale", holds=stale == 0)


def await_event(stream: http.client.HTTPResponse, name: str) -> None:
    for _ in range(100):
        if stream.readline() == f"event: {name}\n".encode():
            return
    raise CheckError(f"the stream has no event {name}")


def watch_then_read(stage: Stage) -> None:
    """A read at any node after the start of a watcher, or after its event, sees the change before it."""
    nodes = stage.cluster(4, LAZY).nodes
    readers, writer = [stage.client(node) for node in nodes], stage.client(nodes[0])
    keys = [f"config:{number}" for number in range(stage.vary(40))]
    writer.store(keys, b"old")
    fill_near_caches(readers, [("GET", key) for key in keys])
    missed = stale = 0
    for number, key in enumerate(keys):
        # The first change of a batch window is sent at once.
        writer.store([f"other:{other}" for other in range(40)], b"v")
        writer.expect("OK", "SET", key, "new")
        port = nodes[number % len(nodes)].port("http")
        with closing(http.client.HTTPConnection("127.0.0.1", port, timeout=30)) as connection:
            connection.request("GET", f"/v1/changes?key={key}")
            with connection.getresponse() as stream:
                await_event(stream, "ready")
                missed += sum(reply != b"new" for reply in read_everywhere(readers, ("GET", key)))
                writer.expect("OK", "SET", key, "newer")
                await_event(stream, "stored")
                stale += sum(reply != b"newer" for reply in read_everywhere(readers, ("GET", key)))
    count = len(keys) * len(readers)
    stage.report(f"after the start: {missed} of {count} reads were stale", holds=missed == 0)
    stage.report(f"after an event: {stale} of {count} reads were stale", holds=stale == 0)
