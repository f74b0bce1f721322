"""What the scenarios in Python share."""

import os
import sys
import time
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import TypeVar

Client = TypeVar("Client")
Result = TypeVar("Result")

HOST = "127.0.0.1"
REDIS_URLS = [f"redis://{HOST}:{port}/0" for port in os.environ["REDIS_PORTS"].split(",")]
MEMCACHED_PORTS = [int(port) for port in os.environ["MEMCACHED_PORTS"].split(",")]


def expect(actual: object, expected: object) -> None:
    if actual != expected:
        raise AssertionError(f"got {actual!r}, expected {expected!r}")


def eventually(read: Callable[[], object], expected: object) -> None:
    """For a read through another node than the write, and for an expiry."""
    deadline = time.monotonic() + 5
    while (actual := read()) != expected and time.monotonic() < deadline:
        time.sleep(0.02)
    expect(actual, expected)


def await_replication() -> None:
    """Before another node acts on what it reads, where reading twice would change the outcome."""
    time.sleep(0.5)


def together(work: Callable[[Client], Result], clients: Sequence[Client]) -> list[Result]:
    with ThreadPoolExecutor(len(clients)) as pool:
        return list(pool.map(work, clients))


def main(names: Mapping[str, Callable[[], None]]) -> None:
    """Lists the functions whose names begin with `test_`, or calls the one that the argument names."""
    if len(sys.argv) > 1:
        names[f"test_{sys.argv[1]}"]()
    else:
        print(*(name.removeprefix("test_") for name in names if name.startswith("test_")), sep="\n")
