"""Leases and stale items of memcached's meta commands: one winner among the clients of all nodes."""

import socket

from scenario import HOST, MEMCACHED_PORTS, await_replication, eventually, expect, main

KEYS = [f"key{number}" for number in range(20)]
STREAMS = [
    socket.create_connection((HOST, port), 10).makefile("rw", newline="") for port in MEMCACHED_PORTS * 3
]


def ask(request: str, streams: slice = slice(1)) -> list[list[str]]:
    """Sends a request on all these connections before it reads any; returns the words of each reply."""
    for stream in STREAMS[streams]:
        stream.write(f"{request}\r\n")
        stream.flush()
    replies = [stream.readline().split() for stream in STREAMS[streams]]
    for stream, words in zip(STREAMS[streams], replies, strict=True):
        if words[0] == "VA":
            words.append(stream.readline().strip())
    return replies


def race(flags: str, value: str, is_stale: bool = False) -> None:
    for key in KEYS:
        replies = ask(f"mg {key} c v {flags}", slice(None))
        winners = [words for words in replies if "W" in words]
        expect([len(winners), sum("Z" in words for words in replies)], [1, len(STREAMS) - 1])
        expect({(words[-1], "X" in words) for words in replies}, {(value, is_stale)})
        fill = f"ms {key} 3 T1000 C{winners[0][2][1:]}\r\nnew"
        expect([ask(fill), ask(fill)], [[["HD"]], [["EX"]]])
        eventually(
            lambda key=key: ask(f"mg {key} v {flags}", slice(None)), [["VA", "3", "new"]] * len(STREAMS)
        )


def test_one_client_loads_a_missing_item() -> None:
    race("N30", "")


def test_one_client_refreshes_early() -> None:
    for key in KEYS:
        expect(ask(f"ms {key} 3 T100\r\nold"), [["HD"]])
    await_replication()
    race("R200", "old")


def test_one_client_replaces_a_stale_item() -> None:
    for key in KEYS:
        expect([ask(f"ms {key} 3\r\nold"), ask(f"md {key} I T100")], [[["HD"]]] * 2)
    await_replication()
    race("", "old", is_stale=True)


main(globals())
