"""Memcached clients of all nodes that edit one item."""

import resource
from collections import Counter
from contextlib import closing

from Tests.System.cases.stage import Stage
from Tests.System.rig.memcached import MemcachedClient, encode_request
from Tests.System.rig.resp import ErrorReply, Reply


def _edit(clients: list[MemcachedClient], requests: list[bytes], rounds: int) -> list[Reply]:
    """In each round all clients send a request before any reads its reply."""
    replies: list[Reply] = []
    for _ in range(rounds):
        for number, client in enumerate(clients):
            client.socket.sendall(requests[number % len(requests)])
        replies += [client.read() for client in clients]
    return replies


def memcached_hot_item(stage: Stage) -> None:
    """No edit of a hot item fails, with 96 or with 1,000 connections, and each counts once."""
    _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    nodes = stage.cluster(4, ["--io-threads", "2"]).nodes
    counting = [encode_request(line) for line in ("incr hits 3", "decr hits 1", "ma hits D2")]
    extending = [
        encode_request("append log 0 0 1", b"a"),
        encode_request("prepend log 0 0 1", b"p"),
        encode_request("touch log 1000"),
    ]
    for third, rounds in ((32, 8), (stage.vary(334), 1)):
        clients = [stage.enter_context(closing(nodes[n % 4].memcached())) for n in range(3 * third)]
        for client in clients:
            client.socket.settimeout(120)
        clients[0].call("set hits 5 0 5", b"10000")
        clients[0].call("set log 5 0 0", b"")
        replies = _edit(clients, counting, rounds) + _edit(clients, extending, rounds)
        errors = Counter(str(reply) for reply in replies if isinstance(reply, ErrorReply))
        stage.report(f"{len(clients)} connections: of {len(replies)} failed {dict(errors)}", holds=not errors)
        count, (hits, _), (log, _) = third * rounds, clients[1].gets("hits"), clients[2].gets("log")
        stage.report(
            f"the counter is {hits!r}, and the log has {len(log or b'')} bytes",
            holds=hits == b"%d" % (10_000 + 4 * count) and log == b"p" * count + b"a" * count,
        )
