"""Cases of what clients are told about scripts and transactions: invalidations and keyspace events."""

import itertools
import time
from collections.abc import Sequence
from contextlib import closing

from Tests.System.cases.stage import Stage
from Tests.System.clients.replies.typed_replies import TypedClient, Value
from Tests.System.rig.cluster import LOCAL_READS
from Tests.System.rig.node import Node, wait_for
from Tests.System.rig.resp import CheckError, Command, encode

FORMS = ("pipeline", "transaction", "transaction with PUBLISH", "script", "script with undeclared keys")
# A node invalidates a key of other owners after ten seconds anyway, which must not count.
PATIENCE_SECONDS = 5
# A write, a read, and another client's write; each names its key second.
TYPES: list[tuple[Command, Command, Command]] = [
    (("SET", "first", "NX", "PX", 60_000), ("GET",), ("SET", "second")),
    (("HSET", "field", 1), ("HGET", "field"), ("HSET", "field", 2)),
    (("DEL",), ("EXISTS",), ("RPUSH", "element")),
]
SWAP: list[Command] = [
    ("SET", "draft", 1),
    ("INCR", "draft"),
    ("RENAME", "draft", "page"),
    ("COPY", "page", "backup"),
    ("SADD", "new", "a"),
    ("SUNIONSTORE", "page", "new"),
    ("SMOVE", "new", "seen", "a"),
    ("DEL", "page", "backup", "seen"),
]
# Those of Redis 7.4, for each key in order.
SWAP_EVENTS = {
    b"draft": b"set incrby rename_from",
    b"page": b"rename_to sunionstore del",
    b"backup": b"copy_to del",
    b"new": b"sadd srem del",
    b"seen": b"sadd del",
}


def _in_form(form: str, commands: Sequence[Command]) -> list[Command]:
    if form == "pipeline":
        return list(commands)
    if form.startswith("transaction"):
        extra = [("PUBLISH", "news", "x")] if "PUBLISH" in form else []
        return [("MULTI",), *commands, *extra, ("EXEC",)]
    calls = " ".join(f"redis.call({', '.join(repr(str(word)) for word in command)})" for command in commands)
    keys = [] if "undeclared" in form else sorted({str(command[1]) for command in commands})
    return [("EVAL", calls, len(keys), *keys)]


class _Holder:
    """A client with tracking, and the keys that it was told to forget."""

    def __init__(self, stage: Stage, node: Node, options: Sequence[str]) -> None:
        self._client = stage.enter_context(closing(TypedClient(("127.0.0.1", node.port("resp")))))
        self.invalidated: set[bytes] = set()
        self.send([("HELLO", 3), ("CLIENT", "TRACKING", "ON", *options)])

    def send(self, commands: Sequence[Command]) -> None:
        self._client.socket.sendall(b"".join(map(encode, [*commands, ("PING",)])))
        while (value := self._client.read()) != Value("+", b"PONG"):
            if value.is_error:
                raise CheckError(f"a tracking client was answered with {value}")
            if value.marker == ">":
                self.invalidated.update(key.text for key in value.elements[1].elements)

    def hears_of(self, keys: set[bytes]) -> int:
        def has_all() -> bool:
            self.send([])
            return keys <= self.invalidated

        try:
            wait_for("invalidations", has_all, PATIENCE_SECONDS)
        except CheckError:
            return len(keys & self.invalidated)
        return len(keys)


def tracking_after_own_write(stage: Stage) -> None:
    """A key that a client writes and then reads is tracked at any node, and not invalidated at once."""
    nodes = stage.cluster().nodes
    rival = stage.client(nodes[0])
    for form in FORMS:
        count = early = told = 0
        for options in ([], ["NOLOOP"], ["OPTIN", "NOLOOP"], ["OPTOUT"]):
            choice: list[Command] = [("CLIENT", "CACHING", "YES")] if "OPTIN" in options else []
            for node in nodes:
                holder, overwrites = _Holder(stage, node, options), list[Command]()
                for example in TYPES:
                    key = f"lock:{stage.dice.randrange(10**12)}"
                    write, read, overwrite = ((name, key, *rest) for name, *rest in example)
                    if write[0] == "DEL":
                        rival.perform([overwrite])
                    together = _in_form(form, [write, read])
                    holder.send([write, *choice, read] if form == "pipeline" else [*choice, *together])
                    overwrites.append(overwrite)
                holder.send([])
                early += len(holder.invalidated)
                holder.invalidated.clear()
                rival.perform(overwrites)
                count += len(overwrites)
                told += holder.hears_of({str(command[1]).encode() for command in overwrites})
        stage.report(
            f"{form}: {told} of {count} overwrites told, {early} invalidations without one",
            holds=told == count and early == 0,
        )


def tracking_with_slow_replication(stage: Stage) -> None:
    """A NOLOOP client hears of an overwrite, although the notice of its own write arrived after its read."""
    nodes = stage.cluster(4, [*LOCAL_READS, "--batch-window", "1s", "--write-timeout", "5s"]).nodes
    # In a script or transaction, BCAST with NOLOOP relies on the ten-second limit for a key of other owners.
    for mode, forms in (("default", FORMS), ("BCAST", ("pipeline",) * len(FORMS))):
        held: list[tuple[_Holder, Command]] = []
        for form in forms:
            for node, example in itertools.product(nodes, TYPES):
                key = f"lock:{stage.dice.randrange(10**12)}"
                options = ["BCAST", "PREFIX", key] if mode == "BCAST" else []
                holder = _Holder(stage, node, ["NOLOOP", *options])
                write, read, overwrite = ((name, key, *rest) for name, *rest in example)
                holder.send(_in_form(form, [write, read]))
                held.append((holder, overwrite))
            # Owners send their invalidations with the next batch, so the writes are spread over its window.
            time.sleep(0.2)
        time.sleep(1.5)
        stage.client(nodes[0]).perform([overwrite for _, overwrite in held])
        is_told = all(holder.hears_of({str(overwrite[1]).encode()}) for holder, overwrite in held)
        stage.report(f"{mode}: {'all' if is_told else 'not all'} of {len(held)} clients told", holds=is_told)


def events_in_transactions(stage: Stage) -> None:
    """RENAME and its siblings have the keyspace events of Redis, also in transactions and scripts."""
    nodes = stage.cluster(4, ["--resp-key-events", "KA"]).nodes
    listener, writer = stage.client(nodes[1]), stage.client(nodes[0])
    listener.call("PSUBSCRIBE", "__keyspace@0__:*")
    for form in FORMS:
        writer.perform([*_in_form(form, SWAP), ("SET", "end", 1)])
        words: dict[bytes, list[bytes]] = {}
        while b"end" not in words:
            match listener.read():
                case [b"pmessage", _, bytes() as channel, bytes() as word]:
                    words.setdefault(channel.partition(b":")[2], []).append(word)
        heard = {key: b" ".join(each) for key, each in words.items() if key != b"end"}
        stage.report(
            f"{form}: {'as in Redis' if heard == SWAP_EVENTS else heard}", holds=heard == SWAP_EVENTS
        )
