"""Cases of pub/sub: the order of messages, and that none is lost."""

import itertools
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress

from Tests.System.cases.stage import Stage
from Tests.System.rig.cluster import Cluster
from Tests.System.rig.node import Node
from Tests.System.rig.pause import paused
from Tests.System.rig.resp import CheckError, Command, RESPClient, encode

THREADS = ("--io-threads", "2")
# A node sends every message to all members for a moment after these have changed.
DOUBT_SECONDS = 2.5


def _subscriber(stage: Stage, node: Node, channel: str) -> RESPClient:
    client = stage.client(node)
    client.expect([b"subscribe", channel.encode(), 1], "SUBSCRIBE", channel)
    client.socket.settimeout(10)
    return client


def _read(subscriber: RESPClient, count: int) -> list[int]:
    """The numbers at the start of the next messages, until there are `count` or no more come."""
    numbers: list[int] = []
    with suppress(TimeoutError):
        while len(numbers) < count:
            match subscriber.read():
                case [b"message", _, bytes() as content]:
                    numbers.append(int(content[:20]))
                case reply:
                    raise CheckError(f"{reply!r} is no message")
    return numbers


def _before_confirmation(subscriber: RESPClient, channel: str) -> int:
    """Unsubscribes, and returns how many messages come first."""
    reply = subscriber.call("UNSUBSCRIBE", channel)
    for count in range(1_000_000):
        if isinstance(reply, list) and reply[0] == b"unsubscribe":
            return count
        reply = subscriber.read()
    raise CheckError("UNSUBSCRIBE is not confirmed")


def _sum_of(field: str, stage: Stage, cluster: Cluster) -> int:
    return sum(int(stage.client(node).info()[field]) for node in cluster.nodes)


def message_order(stage: Stage) -> None:
    """Messages and keyspace events that a pool causes in turn arrive in that order, at every node."""
    cluster, count = stage.cluster(flags=(*THREADS, "--resp-key-events", "E$")), stage.vary(6000)
    channel, pool = "__keyevent@0__:set", [stage.client(cluster.nodes[0]) for _ in range(4)]
    subscribers = [_subscriber(stage, node, channel) for node in cluster.nodes]
    script = "return redis.call('PUBLISH', ARGV[1], ARGV[2])"
    for number in range(count):
        ways: list[Command] = [
            ("PUBLISH", channel, number),
            ("SET", number, "v"),
            ("EVAL", script, 0, channel, number),
        ]
        pool[number % len(pool)].perform([ways[number % len(ways)]])
    wrong = sum(_read(subscriber, count) != list(range(count)) for subscriber in subscribers)
    stage.report(f"{wrong} of {len(subscribers)} subscribers saw another order", holds=not wrong)


def counted_messages(stage: Stage) -> None:
    """A subscriber at any node gets the messages that PUBLISH counted it for, and no earlier one."""
    cluster = stage.cluster(flags=THREADS)
    publisher = stage.client(cluster.nodes[0])
    for node in cluster.nodes[:2]:
        bystander, subscriber, wrong = _subscriber(stage, node, "reply"), stage.client(node), 0
        for _ in range(300):
            publisher.expect(1, "PUBLISH", "reply", "early")
            subscriber.call("SUBSCRIBE", "reply")
            publisher.expect(2, "PUBLISH", "reply", "result")
            wrong += _before_confirmation(subscriber, "reply") != 1
        wrong += _before_confirmation(bystander, "reply") != 600
        stage.report(f"at {node.name}, {wrong} of 300 subscriptions got other messages", holds=not wrong)
        with ThreadPoolExecutor() as pool:
            counts = pool.submit(publisher.perform, [("PUBLISH", "race", "x")] * 60_000)
            heard = 0
            while not counts.done():
                subscriber.call("SUBSCRIBE", "race")
                heard += _before_confirmation(subscriber, "race")
        counted = counts.result().count(1)
        stage.report(f"in a race, {counted} were counted and {heard} arrived", holds=0 < counted == heard)


def counted_before_end(stage: Stage) -> None:
    """A counted message also arrives before QUIT, RESET, and a transaction that unsubscribes."""
    cluster = stage.cluster(flags=THREADS)
    publisher = stage.client(cluster.nodes[0])
    endings: dict[str, list[Command]] = {
        "QUIT": [("QUIT",)],
        "RESET": [("RESET",), ("QUIT",)],
        "EXEC": [("MULTI",), ("UNSUBSCRIBE",), ("EXEC",), ("QUIT",)],
    }
    for name, commands in endings.items():
        lost = 0
        for number in range(100):
            channel = f"{name}:{number}"
            with closing(cluster.nodes[number % 2].resp()) as subscriber:
                subscriber.socket.sendall(encode(("HELLO", 3)) + encode(("SUBSCRIBE", channel)))
                lines = (subscriber.read_line() for _ in range(100))
                next(line for line in lines if line == channel.encode())
                publisher.expect(1, "PUBLISH", channel, "counted")
                subscriber.socket.sendall(b"".join(map(encode, commands)))
                rest = b""
                with suppress(ConnectionError):
                    rest = b"".join(itertools.takewhile(lambda line: line != b"counted", lines))
                lost += rest == b"" or b"unsubscribe" in rest
        stage.report(f"{name}: {lost} of 100 messages lost", holds=not lost)


def mass_expiry(stage: Stage) -> None:
    """A subscriber gets the events of 300,000 keys that expire at once."""
    cluster, count = stage.cluster(3, ("--resp-key-events", "Ex")), stage.vary(300_000)
    subscriber = _subscriber(stage, cluster.nodes[0], "__keyevent@0__:expired")
    writer, keys = stage.client(cluster.nodes[0]), [f"{number:<100}" for number in range(count)]
    began = time.monotonic()
    writer.perform(("SET", key, 1) for key in keys)
    due = time.time() + 2 * (time.monotonic() - began) + 1
    writer.perform(("PEXPIREAT", key, round(due * 1000)) for key in keys)
    time.sleep(max(0, due - time.time()))
    heard, dropped = set(_read(subscriber, count)), _sum_of("dropped_notices", stage, cluster)
    holds = len(heard) == count and not dropped
    stage.report(f"{len(heard)} of {count} events, {dropped} drops", holds=holds)


def unheard_messages(stage: Stage) -> None:
    """Messages without a subscriber cause no traffic between the nodes."""
    cluster = stage.cluster()
    _subscriber(stage, cluster.nodes[1], "heard")
    time.sleep(DOUBT_SECONDS)
    publisher, before = stage.client(cluster.nodes[0]), _sum_of("sent_messages", stage, cluster)
    for _ in range(500):
        publisher.expect(0, "PUBLISH", "unheard", "x")
        time.sleep(0.002)
    sent = _sum_of("sent_messages", stage, cluster) - before
    stage.report(f"{sent} frames, anti-entropy included, during 500 messages", holds=sent < 100)


def messages_over_broken_link(stage: Stage) -> None:
    """Messages reach a node that the publisher's cannot, also for a client that subscribes meanwhile."""
    for transport in stage.transports:
        with stage.trial(transport) as trial:
            trial.start(copies=2)
            sender, receiver = trial.pick(2)[0]
            publisher, early = stage.client(sender), _subscriber(stage, receiver, "early")
            for number in range(150):
                if number == 10:
                    trial.network.cut([sender.name], [receiver.name])
                if number == 50:
                    late = _subscriber(stage, receiver, "late")
                if number == 120:
                    trial.network.heal()
                publisher.perform(("PUBLISH", channel, number) for channel in ("early", "late"))
                time.sleep(0.08)
            first, second = _read(early, 150), _read(late, 100)
            holds = first == list(range(150)) and second == list(range(50, 150))
            stage.report(f"{transport}: {len(first)} of 150 and {len(second)} of 100", holds=holds)


def messages_for_paused_node(stage: Stage) -> None:
    """A node that is paused for a second gets all messages afterwards, and its publishers go on."""
    cluster = stage.cluster()
    subscribers = [_subscriber(stage, node, "news") for node in cluster.nodes[1:3]]
    publisher, count = stage.client(cluster.nodes[0]), stage.vary(3000)
    with paused(cluster.nodes[1]):
        publisher.perform(("PUBLISH", "news", f"{number:<1000}") for number in range(count))
        heard = [_read(subscribers[1], count)]
        time.sleep(0.5)
    heard.append(_read(subscribers[0], count))
    figures = [len(numbers) for numbers in heard]
    stage.report(f"{figures} of {count} arrived", holds=heard == [list(range(count))] * 2)


def messages_from_leaving_node(stage: Stage) -> None:
    """Every message arrives that a node has acknowledged before it left."""
    cluster = stage.cluster(flags=("--http-drain-delay", "200ms"))
    subscriber, publisher = _subscriber(stage, cluster.nodes[1], "news"), stage.client(cluster.nodes[0])

    def publish() -> int:
        for number in range(5_000_000):
            try:
                publisher.number("PUBLISH", "news", number)
            except OSError:
                return number
        raise CheckError("the node does not leave")

    with ThreadPoolExecutor() as pool:
        acknowledged = pool.submit(publish)
        time.sleep(0.3)
        cluster.leave(cluster.nodes[0])
    heard = _read(subscriber, acknowledged.result())
    holds = heard == list(range(acknowledged.result()))
    stage.report(f"{len(heard)} of {acknowledged.result()} arrived", holds=holds)
