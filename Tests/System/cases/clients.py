"""Cases of what client libraries expect of one Redis server."""

import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress

from Tests.System.cases.stage import Stage
from Tests.System.rig.cluster import LOCAL_READS
from Tests.System.rig.node import ANY_PORT, Host, wait_for
from Tests.System.rig.ports import reserve_port
from Tests.System.rig.resp import CheckError, ErrorReply, RESPClient

MEBIBYTE = 1 << 20


def publish_count(stage: Stage) -> None:
    """PUBLISH counts a subscriber at any node as soon as it is confirmed, also after a join and a crash."""
    cluster = stage.cluster()
    publisher, wrong = stage.client(cluster.nodes[0]), 0
    listeners = [stage.client(node) for node in cluster.nodes]
    for number in range(200):
        for listener in listeners:
            listener.call("SUBSCRIBE", f"report:{number}")
        wrong += (
            publisher.call("EVAL", "return redis.call('PUBLISH', ARGV[1], 'x')", 0, f"report:{number}") != 4
        )
        for listener in listeners:
            listener.read()
    stage.report(f"{wrong} of 200 counts are wrong", holds=not wrong)
    listeners[1].call("PSUBSCRIBE", "report:*")
    newcomer = stage.client(cluster.join("late", stage.binaries))
    wait_for("the count at a new node", lambda: newcomer.call("PUBLISH", "report:7", "x") == 5, 5)
    cluster.kill(cluster.nodes[1])
    wait_for("the count after a crash", lambda: newcomer.call("PUBLISH", "report:7", "x") == 3, 30)
    newcomer.expect([b"report:7", 3], "PUBSUB", "NUMSUB", "report:7")


def clear_by_keys(stage: Stage) -> None:
    """KEYS and one DEL clear a million keys, and the entry node needs a few times their bytes for it."""
    node = stage.cluster(3).nodes[0]
    client, keys = stage.client(node), [f"users::{number}" for number in range(stage.vary(1_000_000))]
    client.store(keys, b"old")
    before = node.peak_resident_bytes()
    found = client.call("KEYS", "users::*")
    listed = [key for key in found if isinstance(key, bytes)] if isinstance(found, list) else []
    deleted = client.call("DEL", *listed)
    stage.report(f"{len(listed)} keys listed, {deleted!r} deleted", holds=len(keys) == len(listed) == deleted)
    growth = (node.peak_resident_bytes() - before) / MEBIBYTE
    stage.report(f"{growth:.0f} MiB more at the peak", holds=growth < 150 * len(keys) / MEBIBYTE)


def field_expiry(stage: Stage) -> None:
    """Fields of small and large hashes expire at every owner, with events and invalidations."""
    cluster = stage.cluster(flags=(*LOCAL_READS, "--resp-key-events", "Eh"))
    writer, listener = stage.client(cluster.nodes[0]), stage.client(cluster.nodes[1])
    sizes = {"large": stage.vary(50_000), "small": 3}
    for name, size in sizes.items():
        pairs = [part for field in range(size) for part in (str(field), "x")]
        writer.expect(1, "HSETEX", name, "PX", 5_000, "FIELDS", size, *pairs)
        writer.perform([("COPY", name, f"{name}:copy"), ("HPERSIST", name, "FIELDS", 1, 0)])
    listener.call("SUBSCRIBE", "__keyevent@0__:hexpired")
    trackers = [stage.client(node) for node in cluster.nodes]
    for tracker in trackers:
        tracker.perform([("CLIENT", "TRACKING", "ON", "REDIRECT", tracker.number("CLIENT", "ID"))])
        tracker.expect(b"x", "HGET", "small", 1)
        tracker.call("SUBSCRIBE", "__redis__:invalidate")
    time.sleep(7)
    told = [tracker.read() for tracker in trackers]
    stage.report(f"invalidations: {told[0]!r}", holds=all(b"small" in repr(each).encode() for each in told))
    stage.report(f"first event: {listener.read()!r}")
    cluster.kill(cluster.nodes[2])
    for node in cluster.nodes:
        client = stage.client(node)
        client.expect(0, "EXISTS", "small:copy", "large:copy")
        for name in sizes:
            client.expect([b"0", b"x"], "HGETALL", name)


def sentinel_users(stage: Stage) -> None:
    """The Sentinel port requires a user, names the announced address, and serves no keys."""
    users = stage.temporary_file("user app on >secret ~* +get\n")
    flags = (
        "--resp-sentinel-addr",
        "127.0.0.1:0",
        "--resp-users-file",
        users,
        "--resp-sentinel-names",
        "a,b",
    )
    node = stage.cluster(1, (*flags, "--resp-announce-addr", "cache.example.org:7000")).nodes[0]
    with closing(RESPClient(("127.0.0.1", node.port("sentinel")))) as sentinel:
        refusal = sentinel.call("SENTINEL", "get-master-addr-by-name", "b")
        sentinel.expect("OK", "AUTH", "app", "secret")
        sentinel.expect([b"cache.example.org", b"7000"], "SENTINEL", "get-master-addr-by-name", "b")
        sentinel.expect(None, "SENTINEL", "get-master-addr-by-name", "c")
        sentinel.expect([b"sentinel", [b"a", b"b"]], "ROLE")
        refusals = [refusal, sentinel.call("GET", "key")]
    stage.report(f"{refusals}", holds=all(isinstance(each, ErrorReply) for each in refusals))


def first_replies(stage: Stage) -> None:
    """A node that joins names the right master from the start, and lets a request wait for the join."""
    cluster = stage.cluster(3)
    question = ("SENTINEL", "get-master-addr-by-name", "mymaster")
    resp, sentinel = reserve_port(), reserve_port()

    def first_reply(port: int, request: tuple[str, ...]) -> object:
        deadline = time.monotonic() + 10
        while time.monotonic() < deadline:
            with suppress(OSError, CheckError), closing(RESPClient(("127.0.0.1", port))) as client:
                if (reply := client.call(*request)) is not None:
                    return reply
            time.sleep(0.001)
        return None

    for number in range(4):
        with ThreadPoolExecutor() as pool:
            named = pool.submit(first_reply, sentinel, question)
            stored = pool.submit(first_reply, resp, ("SET", "key", "value"))
            flags = ["--resp-sentinel-addr", f"127.0.0.1:{sentinel}"]
            node = cluster.join(
                f"late{number}", stage.binaries, ANY_PORT, Host("127.0.0.1", resp_port=resp), flags
            )
        cluster.settle()
        settled = first_reply(sentinel, question)
        replies = [named.result(), stored.result()]
        stage.report(f"first replies: {replies}", holds=replies == [settled, "OK"])
        cluster.leave(node)
