"""Keys in every encoding, dumps as old versions of Redis wrote them, and the comparison of two servers."""

import random
import struct
from collections.abc import Iterator, Sequence
from typing import TypeAlias

from Tests.System.rig.resp import CheckError, Command, Reply, RESPClient

Contents: TypeAlias = dict[bytes, tuple[Reply, object, Reply]]

FAR_FUTURE = 4_102_444_800_123
INTEGERS = [0, 12, 13] + [
    sign * 2**bits + step for bits in (7, 12, 15, 23, 31) for sign in (1, -1) for step in (-1, 0)
]
INTEGERS += [2**63 - 1, -(2**63)]
# Around every length at which an encoding changes, also that of the length behind an entry of a listpack.
LENGTHS = [0, 1, 63, 64, 125, 126, 253, 254, 4095, 4096, 16_377, 16_378, 16_379, 16_383, 16_384, 70_000]
SCORES = ["0", "1.5", "-2.25", "1e300", "3", "-17", "0.1", "inf", "-inf", "5e-300"]
READS: dict[str, Command] = {
    "string": ["GET"],
    "list": ["LRANGE", 0, -1],
    "set": ["SMEMBERS"],
    "hash": ["HGETALL"],
    "zset": ["ZRANGE", 0, -1, "WITHSCORES"],
}


def every_encoding() -> Iterator[Command]:
    noise = random.Random(1)
    texts = [noise.randbytes(length) for length in LENGTHS] + [b"abc" * 2000, b"007", b"+1", b"-0"]
    numbers = [b"%d" % number for number in INTEGERS]
    small, large = [*numbers, b"", b"a", b"\xff\x00"], [*numbers, *texts, *(b"m%d" % n for n in range(700))]
    for index, value in enumerate(numbers + texts):
        yield "SET", f"string:{index}", value
    for name, items in ("small", small), ("large", large):
        yield "RPUSH", f"list:{name}", *items, *items
        yield "SADD", f"set:{name}", *items
        yield (
            "HSET",
            f"hash:{name}",
            *(part for pair in zip(items, items[::-1], strict=True) for part in pair),
        )
        scored = ((SCORES[index % len(SCORES)], item) for index, item in enumerate(items))
        yield "ZADD", f"zset:{name}", *(part for pair in scored for part in pair)
        for kind in "list", "hash":
            yield "PEXPIREAT", f"{kind}:{name}", FAR_FUTURE
    for bits in 15, 31, 63:
        yield "SADD", f"set:{bits}", -(2**bits), 0, 2**bits - 1
    yield "SET", 12345, "a key that is a number", "PXAT", FAR_FUTURE
    yield "SET", b"\xff\x1b[31m" + b"long" * 50, "a compressed key"


def contents(client: RESPClient) -> Contents:
    """The type, the value and the expiry of each key of the five types."""
    keys = client.call("KEYS", "*")
    if not isinstance(keys, list):
        raise CheckError(f"KEYS was answered with {keys!r}")
    found: Contents = {}
    for key in keys:
        if isinstance(key, bytes) and (kind := str(client.call("TYPE", key))) in READS:
            reply = client.call(READS[kind][0], key, *READS[kind][1:])
            value = comparable(kind, reply)
            if kind == "hash" and isinstance(value, list):
                value = value, field_expiries(client, key, [field for field, _ in value])
            found[key] = kind, value, client.call("PEXPIRETIME", key)
    return found


def field_expiries(client: RESPClient, key: bytes, fields: list[bytes]) -> Reply:
    times = client.call("HPEXPIRETIME", key, "FIELDS", len(fields), *fields)
    # Redis 7.0 has none.
    return times if isinstance(times, list) else [-1] * len(fields)


def comparable(kind: str, reply: Reply) -> object:
    if not isinstance(reply, list) or kind == "list":
        return reply
    items = [item for item in reply if isinstance(item, bytes)]
    if kind == "set":
        return sorted(items)
    pairs = list(zip(items[::2], items[1::2], strict=True))
    return sorted(pairs) if kind == "hash" else [(member, float(score)) for member, score in pairs]


def require_same(expected: Contents, found: Contents, slack_milliseconds: int = 0) -> None:
    """An expiry may be earlier by the slack."""
    if not expected or expected.keys() != found.keys():
        raise CheckError(
            f"of {len(expected)} keys, these differ: {sorted(expected.keys() ^ found.keys())[:5]}"
        )
    for key, (kind, value, expiry) in expected.items():
        if found[key][:2] != (kind, value):
            raise CheckError(f"{key!r} holds {str(found[key])[:200]}, not {str(value)[:200]}")
        if not -1 <= int(str(expiry)) - int(str(found[key][2])) <= slack_milliseconds:
            raise CheckError(f"{key!r} expires at {found[key][2]!r}, not {expiry!r}")


def string(content: bytes) -> bytes:
    return (bytes([len(content)]) if len(content) < 64 else struct.pack(">BI", 0x80, len(content))) + content


def sealed(value: bytes, version: int) -> bytes:
    """The payload of DUMP for an encoded type and value."""
    body, checksum = value + struct.pack("<H", version), 0
    for byte in body:
        checksum ^= byte
        for _ in range(8):
            checksum = checksum >> 1 ^ (0x95AC9329AC4BC9B5 if checksum & 1 else 0)
    return body + struct.pack("<Q", checksum)


def ziplist(items: Sequence[bytes | int]) -> bytes:
    body, previous = b"", 0
    for item in items:
        entry = bytes([previous]) if previous < 254 else struct.pack("<BI", 254, previous)
        if isinstance(item, bytes):
            entry += (
                struct.pack(">H", 0x4000 | len(item)) + item if 64 <= len(item) < 16_384 else string(item)
            )
        elif 0 <= item <= 12:
            entry += bytes([0xF1 + item])
        else:
            widths = {1: 0xFE, 2: 0xC0, 3: 0xF0, 4: 0xD0, 8: 0xE0}
            width = next(width for width in widths if -(2 ** (8 * width - 1)) <= item < 2 ** (8 * width - 1))
            entry += bytes([widths[width]]) + item.to_bytes(width, "little", signed=True)
        body, previous = body + entry, len(entry)
    return string(struct.pack("<IIH", len(body) + 11, len(body) + 10 - previous, len(items)) + body + b"\xff")


def old_dump() -> bytes:
    """The encodings that Redis 7 reads and no longer writes, in version 4, which has no checksum."""
    items: list[bytes | int] = [*INTEGERS, *(b"x" * length for length in LENGTHS)]
    zipmap = b"\x02\x01a\x02\x03bc___\x01d\xfe" + struct.pack("<I", 300) + b"\x00" + b"e" * 300 + b"\xff"
    values = {
        1: b"\x02" + string(b"a") + b"\xc1\x00\x80",
        3: b"\x03" + string(b"a") + b"\x041.25" + string(b"b") + b"\xfe" + string(b"c") + b"\xff",
        9: string(zipmap),
        10: ziplist(items),
        12: ziplist([b"a", -3, b"b", b"2.5", 7, b"inf"]),
        13: ziplist([part for item in items for part in (item, item)]),
        14: b"\x02" + ziplist(items) + ziplist([b"last"]),
    }
    records = b"".join(bytes([kind]) + string(b"old:%d" % kind) + value for kind, value in values.items())
    return b"REDIS0004\xfe\x00\xfd" + struct.pack("<I", 2_147_483_000) + records + b"\xff"


def many_keys(count: int) -> Iterator[bytes]:
    """The pieces of a dump with so many small strings."""
    yield b"REDIS0004"
    for start in range(0, count, 10_000):
        yield b"".join(b"\x00\x0ckey:%08d\x05value" % n for n in range(start, min(count, start + 10_000)))
    yield b"\xff"
