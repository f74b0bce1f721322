"""TLS handshakes of new clients beside the requests of connected ones."""

import select
import signal
import socket
import ssl
import tempfile
from contextlib import suppress
from pathlib import Path

from Tests.System.cases.stage import Stage
from Tests.System.rig.network import run_tool
from Tests.System.rig.resp import TIMEOUT_SECONDS


def _client_hello() -> bytes:
    context, output = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT), ssl.MemoryBIO()
    with suppress(ssl.SSLWantReadError):
        context.wrap_bio(ssl.MemoryBIO(), output, server_hostname="localhost").do_handshake()
    return output.read()


def handshake_storm(stage: Stage) -> None:
    """A request that arrives just behind hundreds of handshakes is answered before most of them."""
    folder = Path(stage.enter_context(tempfile.TemporaryDirectory()))
    certificate, key = str(folder / "node.pem"), str(folder / "node.key")
    request = ("req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=localhost")
    run_tool("openssl", *request, "-out", certificate, "-keyout", key)
    node = stage.cluster(1, ("--resp-tls-certificate-file", certificate, "--resp-tls-key-file", key)).nodes[0]
    port, hello = node.port("resp"), _client_hello()
    newcomers = [
        stage.enter_context(socket.create_connection(("127.0.0.1", port), TIMEOUT_SECONDS))
        for _ in range(400)
    ]
    context = ssl.create_default_context(cafile=certificate)
    context.check_hostname = False
    client = stage.enter_context(
        context.wrap_socket(socket.create_connection(("127.0.0.1", port), TIMEOUT_SECONDS))
    )
    client.sendall(b"PING\r\n")
    client.recv(16)
    node.process.send_signal(signal.SIGSTOP)
    try:
        for newcomer in newcomers:
            newcomer.sendall(hello)
        client.sendall(b"PING\r\n")
    finally:
        node.process.send_signal(signal.SIGCONT)
    reply = client.recv(16)
    poll = select.poll()
    for newcomer in newcomers:
        poll.register(newcomer, select.POLLIN)
    early = len(poll.poll(0))
    greeted = sum(newcomer.recv(1) == b"\x16" for newcomer in newcomers)
    stage.report(
        f"{early} of {greeted} handshakes came before the reply",
        holds=reply == b"+PONG\r\n" and greeted == len(newcomers) and early < greeted / 4,
    )
