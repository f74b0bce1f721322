"""A connection pool of redis-py behind HAProxy, with the usual health check for the master of Redis."""

import csv
from contextlib import closing
from pathlib import Path
from queue import Queue

from redis import BlockingConnectionPool, Redis  # type: ignore[import-not-found]

from Tests.System.clients.applications.backend import Backend
from Tests.System.clients.applications.browser import Browser
from Tests.System.clients.applications.row import PATIENCE_SECONDS, Observations, Row, eventually
from Tests.System.clients.applications.server import serving
from Tests.System.clients.references import HOST
from Tests.System.rig.ports import reserve_port

ROUND_COUNT = 300
KEY_COUNT = 7

CONFIGURATION = r"""
global
    maxconn 100
defaults
    mode tcp
    timeout connect {seconds}s
    timeout check {seconds}s
    timeout client {seconds}s
    timeout server {seconds}s
frontend statistics
    mode http
    bind {host}:{statistics_port}
    stats enable
    stats uri /
listen redis
    bind {host}:{port}
    balance roundrobin
    option tcp-check
    tcp-check send PING\r\n
    tcp-check expect string +PONG
    tcp-check send info\ replication\r\n
    tcp-check expect string role:master
    tcp-check send QUIT\r\n
    tcp-check expect string +OK
"""


def server_statistics(port: int, column: str) -> list[str]:
    table = csv.DictReader(Browser().request(port, "/;csv").splitlines())
    # An asterisk marks a check in progress.
    return [line[column].removeprefix("* ") for line in table if line["svname"].startswith("node")]


def read_own_writes(client: Redis) -> Observations:
    fresh_count = deleted_count = 0
    for number in range(ROUND_COUNT):
        key, value = f"cart:{number % KEY_COUNT}", b"%d" % number
        client.set(key, value)
        fresh_count += client.get(key) == value
        client.incr("orders")
        client.delete(key)
        deleted_count += client.get(key) is None
    return {
        "reads that see the write before them": fresh_count,
        "reads that see the delete before them": deleted_count,
        "counter": client.get("orders"),
    }


def use_pool(servers: Backend, folder: Path) -> Observations:
    port, statistics_port = reserve_port(), reserve_port()
    text = CONFIGURATION.format(
        host=HOST, port=port, statistics_port=statistics_port, seconds=PATIENCE_SECONDS
    )
    for number, node_port in enumerate(servers.redis_ports):
        text += f"    server node{number} {HOST}:{node_port} check inter 1s\n"
    (folder / "haproxy.cfg").write_text(text)
    node_count = len(servers.redis_ports)

    with serving(["haproxy", "-db", "-f", str(folder / "haproxy.cfg")], statistics_port, {}):
        checks = eventually(lambda: server_statistics(statistics_port, "check_status"), ["L7OK"] * node_count)
        # With a FIFO queue each command takes the next connection, as under concurrent use.
        pool = BlockingConnectionPool(
            max_connections=node_count,
            queue_class=Queue,
            host=HOST,
            port=port,
            socket_timeout=PATIENCE_SECONDS,
        )
        with closing(Redis.from_pool(pool)) as client:
            return {
                "health checks": checks,
                **read_own_writes(client),
                "connections to each node": server_statistics(statistics_port, "scur"),
            }


ROWS = [
    Row(
        "haproxy/pool",
        use_pool,
        {
            "health checks": ["L7OK"] * 4,
            "reads that see the write before them": 300,
            "reads that see the delete before them": 300,
            "counter": b"300",
            "connections to each node": ["1"] * 4,
        },
    )
]
