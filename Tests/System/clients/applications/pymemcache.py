"""pymemcache with its defaults, under which `set` and `delete` ask for no reply."""

from collections.abc import Callable, Sequence
from contextlib import closing
from functools import partial
from pathlib import Path

from pymemcache import Client, HashClient  # type: ignore[import-not-found]

from Tests.System.clients.applications.backend import Backend
from Tests.System.clients.applications.row import PATIENCE_SECONDS, Observations, Row, eventually
from Tests.System.clients.references import HOST

JOB_COUNT = 20
KEYS_PER_JOB = 10


def store_at_once(client: Client, keys: Sequence[str]) -> None:
    client.set_many(dict.fromkeys(keys, b"new"))


def delete_at_once(client: Client, keys: Sequence[str]) -> None:
    client.delete_many(keys)


def delete_each_and_quit(client: Client, keys: Sequence[str]) -> None:
    for key in keys:
        client.delete(key)
    client.quit()


def connect(port: int) -> Client:
    return Client((HOST, port), timeout=PATIENCE_SECONDS)


def count_values(ports: Sequence[int], keys: Sequence[str]) -> list[dict[bytes, int]]:
    """How often each value is found, for each port."""
    counts = []
    for port in ports:
        with closing(connect(port)) as client:
            values = list(client.get_many(keys).values())
        counts.append({value: values.count(value) for value in values})
    return counts


def short_jobs(name: str, job: Callable[[Client, Sequence[str]], None], outcome: dict[bytes, int]) -> Row:
    """Each job connects to one node, changes its keys, and closes the connection without waiting."""

    def observe(servers: Backend, _: Path) -> Observations:
        ports = servers.memcached_ports
        keys = [f"page:{number}" for number in range(JOB_COUNT * KEYS_PER_JOB)]
        with closing(connect(ports[0])) as client:
            client.set_many(dict.fromkeys(keys, b"old"), noreply=False)
        servers.await_replication()
        before = count_values(ports, keys)
        for number in range(JOB_COUNT):
            with closing(connect(ports[number % len(ports)])) as client:
                job(client, keys[number::JOB_COUNT])
        after = eventually(partial(count_values, ports, keys), [outcome] * len(ports))
        return {"values before": before, "values after": after}

    expected = {"values before": [{b"old": 200}] * 4, "values after": [outcome] * 4}
    return Row(f"pymemcache/{name}", observe, expected)


def hash_over_nodes(servers: Backend, _: Path) -> Observations:
    """The client spreads its keys over the nodes, which it takes for independent servers."""
    values = {f"user:{number}": b"%d" % number for number in range(100)}
    addresses = [(HOST, port) for port in servers.memcached_ports]
    with closing(HashClient(addresses, timeout=PATIENCE_SECONDS)) as client:
        client.set_many(values)
        found = client.get_many(values)
        token = client.gets("user:1")[1]
        swaps = [client.cas("user:1", value, token) for value in (b"first", b"second")]
        client.append("user:2", b"0")
        client.delete("user:3")
        return {
            "values read back": sum(found.get(key) == value for key, value in values.items()),
            "two swaps with one token": [*swaps, client.get("user:1")],
            "increment after append": client.incr("user:2", 5),
            "add to a present and a deleted key": [
                client.add(key, b"added", noreply=False) for key in ("user:4", "user:3")
            ],
        }


ROWS = [
    short_jobs("set_many_then_close", store_at_once, {b"new": 200}),
    short_jobs("delete_many_then_close", delete_at_once, {}),
    short_jobs("delete_then_quit", delete_each_and_quit, {}),
    Row(
        "pymemcache/hash_client",
        hash_over_nodes,
        {
            "values read back": 100,
            "two swaps with one token": [True, False, b"first"],
            "increment after append": 25,
            "add to a present and a deleted key": [False, True],
        },
    ),
]
