"""Synthetic traces with mixed sizes and TTLs, and what `gridsim plan` makes of them."""

import itertools
import json
import random
import subprocess
import zlib
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any, NamedTuple

PATTERNS = ("zipf", "scan", "shifting")
ZIPF_EXPONENT = 0.9
SIZES = (40, 100, 100, 300, 300, 1000, 1000, 3000, 3000, 12_000)
TTLS_IN_SECONDS = (0, 0, 0, 1, 4, 3600)
WRITE_SHARE = 0.05
SCAN_SHARE = 0.3


class Request(NamedTuple):
    seconds: float
    is_write: bool
    key: str
    size: int
    ttl: int


def requests(pattern: str, count: int, key_count: int, rate: int, seed: int) -> Iterator[Request]:
    """A scan goes round its own keys beside the Zipf ones; shifting replaces all keys once in the trace."""
    dice = random.Random(seed)
    weights = list(itertools.accumulate(rank**-ZIPF_EXPONENT for rank in range(1, key_count + 1)))
    scanned = itertools.cycle(range(key_count))
    for number in range(count):
        rank = dice.choices(range(key_count), cum_weights=weights)[0]
        if pattern == "scan" and dice.random() < SCAN_SHARE:
            key = f"report:{next(scanned)}"
        elif pattern == "shifting":
            key = f"user:{rank}:{int(number / count + zlib.crc32(b'%d' % rank) / 2**32)}"
        else:
            key = f"user:{rank}"
        traits = zlib.crc32(key.encode())
        size = SIZES[traits % len(SIZES)] * (100 + (traits >> 8) % 50) // 100
        ttl = TTLS_IN_SECONDS[(traits >> 16) % len(TTLS_IN_SECONDS)]
        yield Request(number / rate, dice.random() < WRITE_SHARE, key, size, ttl)


def write(trace: Iterable[Request], path: Path) -> None:
    with path.open("w") as file:
        file.write("time,operation,key,size,ttl\n")
        for seconds, is_write, key, size, ttl in trace:
            file.write(f"{seconds:.4f},{'set' if is_write else 'get'},{key},{size},{ttl}\n")


def plan(binaries: Path, path: Path, *options: str) -> dict[str, Any]:
    command = [str(binaries / "gridsim"), "plan", str(path), "--json", *options]
    return dict(json.loads(subprocess.run(command, check=True, capture_output=True, timeout=600).stdout))
