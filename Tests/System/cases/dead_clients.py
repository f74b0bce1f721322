"""Cases of clients that hang, crash or are refused, and of the others beside them."""

import http.client
import socket
import struct
import time
from collections import Counter
from contextlib import closing
from http import HTTPStatus

from Tests.System.cases.stage import Stage
from Tests.System.rig.node import LOOPBACK, wait_for
from Tests.System.rig.resp import encode

# That of the liveness probe in the chart.
PROBE_SECONDS = 6


def stuck_downloads(stage: Stage) -> None:
    """More HTTP clients than the port takes stop reading large values: a probe is answered."""
    node = stage.cluster(1).nodes[0]
    stage.client(node).expect("OK", "SET", "large", stage.dice.randbytes(8_000_000))
    endpoint = (LOOPBACK.client_ip, node.port("http"))
    for _ in range(stage.vary(100)):
        stage.enter_context(socket.create_connection(endpoint)).sendall(
            b"GET /v1/keys/large HTTP/1.1\r\nHost: localhost\r\n\r\n"
        )
    time.sleep(1)
    with closing(http.client.HTTPConnection(*endpoint, timeout=PROBE_SECONDS)) as probe:
        probe.request("GET", "/livez")
        status = probe.getresponse().status
    stage.report(f"the probe gets {status}", holds=status == HTTPStatus.OK)


def refused_uploads(stage: Stage) -> None:
    """A client that sends a whole body before it reads gets the status that refuses it."""
    node = stage.cluster(1, ["--storage-max-value-mb", "1"]).nodes[0]
    statuses = Counter(node.put("/v1/keys/key", bytes(stage.vary(size))) for size in (2 << 20, 20 << 20) * 10)
    stage.report(f"{dict(statuses)}", holds=set(statuses) == {HTTPStatus.REQUEST_ENTITY_TOO_LARGE})


def reset_readers(stage: Stage) -> None:
    """Clients reset their connections behind long pipelines: reads are skipped, and writes are made."""
    node = stage.cluster(3).nodes[0]
    client, page, count = stage.client(node), stage.dice.randbytes(500_000), stage.vary(50)
    client.store([f"page:{number}" for number in range(8)], page)
    reads = b"".join(encode(("GET", f"page:{number % 8}")) for number in range(80))
    links = [socket.create_connection((LOOPBACK.client_ip, node.port("resp"))) for _ in range(count)]
    for link in links:
        link.sendall(reads + encode(("INCR", "done")))
    time.sleep(0.3)
    before = node.metrics()["client_sent_bytes_total"]
    for link in links:
        link.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        link.close()
    wait_for("the end of the connections", lambda: node.metrics()["clients"] == 1)
    made = (node.metrics()["client_sent_bytes_total"] - before) / len(page)
    done = client.number("INCRBY", "done", 0)
    stage.report(f"{made:.0f} of {count * 80} values were still sent", holds=made < count * 20)
    stage.report(f"{done} of {count} writes were made", holds=done == count)
