"""The case of keys that are arbitrary bytes."""

import base64
import binascii
import json
import urllib.parse
from contextlib import closing

from Tests.System.cases.stage import Stage
from Tests.System.rig.node import Node
from Tests.System.rig.resp import CheckError, Connection, RESPClient

SLOT_COUNT = 16_384


def _listed(client: RESPClient, pattern: bytes = b"*") -> set[bytes]:
    if not isinstance(keys := client.call("KEYS", pattern), list):
        raise CheckError(f"KEYS was answered with {keys!r}")
    return {key for key in keys if isinstance(key, bytes)}


def _is_readable(node: Node, keys: list[bytes]) -> list[bool]:
    """For each key, whether Redis, memcached and HTTP clients find its value, and Redis Cluster its slot."""
    results = []
    with closing(node.resp()) as client, closing(node.memcached()) as memcached:
        for key in keys:
            path = urllib.parse.quote(key, safe="")
            header = memcached.call(f"mg {base64.b64encode(key).decode()} b v")
            slot = json.loads(node.get(f"/v1/owners/{path}")[1])["slot"]
            results.append(
                (header == "VA 4" and memcached.read_line() == b"zero")
                and client.call("GET", key) == b"zero"
                and node.get(f"/v1/keys/{path}") == (200, "zero")
                and slot == binascii.crc_hqx(key, 0) % SLOT_COUNT
            )
    return results


def _first_change(node: Node, key: bytes, writer: RESPClient) -> object:
    """The key that a watcher of the first three bytes of `key` is told when that is written."""
    with closing(Connection(("127.0.0.1", node.port("http")))) as stream:
        target = f"/v1/changes?prefix={urllib.parse.quote(key[:3], safe='')}"
        stream.socket.sendall(f"GET {target} HTTP/1.0\r\n\r\n".encode())
        lines = stream.socket.makefile("rb")
        events = (json.loads(line[5:]) for line in lines if line.startswith(b"data:"))
        if next(events, None) is None:
            raise CheckError(f"{target} is refused")
        writer.expect("OK", "SET", key, "zero")
        return next((event.get("key_percent_encoded") for event in events), None)


def binary_keys(stage: Stage) -> None:
    """Digests that begin with 255 are keys of database 0 for every client, whatever other databases do."""
    nodes = stage.cluster(3, ["--write-concern", "all"]).nodes
    tails = [stage.dice.randbytes(14).replace(b"{", b"[") for _ in range(stage.vary(3))]
    keys = [bytes([255, second]) + tail for second in (*range(18), 255) for tail in tails]
    client, other = stage.client(nodes[0]), stage.enter_context(closing(nodes[1].resp(database=1)))
    client.perform(("SET", key, "zero") for key in keys)
    other.perform(("SET", tail, "one") for tail in tails)

    wrong = sum(_is_readable(node, keys).count(False) for node in nodes)
    stage.report(f"{wrong} of {len(nodes) * len(keys)} reads are wrong through some port", holds=wrong == 0)
    for title, listed, expected in (
        ("database 0", _listed(client), set(keys)),
        ("a pattern", _listed(client, b"\xff\x01*"), {b"\xff\x01" + tail for tail in tails}),
        ("database 1", _listed(other), set(tails)),
    ):
        stage.report(f"{title} lists {len(listed)} keys of {len(expected)}", holds=listed == expected)
    watched = b"\xff\x01" + tails[0]
    told = _first_change(nodes[2], watched, client)
    stage.report(f"a watcher is told of {told}", holds=told == urllib.parse.quote(watched, safe=""))

    other.expect("OK", "FLUSHDB")
    kept = client.number("EXISTS", *keys)
    stage.report(f"{kept} of {len(keys)} keys outlast a flush of database 1", holds=kept == len(keys))
    client.expect("OK", "FLUSHDB")
    left = client.number("EXISTS", *keys)
    stage.report(f"{left} outlast a flush of database 0", holds=left == 0)
