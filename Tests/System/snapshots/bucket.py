"""An S3 server on loopback, SeaweedFS or one in memory, behind a proxy that fails on purpose."""

import http.client
import json
import random
import socket
import ssl
import subprocess
import sys
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, ExitStack, closing, contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import TypeVar
from xml.etree import ElementTree

from Tests.System.rig.node import wait_for
from Tests.System.snapshots import memory
from Tests.System.snapshots.memory import Answer, MemoryBucket, Request, error

KEY_ID, SECRET, BUCKET = memory.KEY_ID, memory.SECRET, memory.BUCKET
PAGE_SIZE = 7
# The server's master, volume, filer and S3 ports; each has a second one for gRPC, 10,000 above.
PORTS = {"master": 9333, "volume": 9340, "filer": 9350, "s3": 9360}

Server = TypeVar("Server", bound=ThreadingHTTPServer)


class Proxy(ThreadingHTTPServer):
    """Passes requests on unchanged, so that the server checks their signatures.

    Its attributes may be changed at any time. `counts` has the connections, the methods and the faults.
    """

    def __init__(self, seed: int, forward: Callable[[Request], Answer], tls: ssl.SSLContext | None) -> None:
        super().__init__(("127.0.0.1", 0), Relay)
        self.forward, self.tls = forward, tls
        self.page_size = PAGE_SIZE
        # The share of requests that get a 503 or a cut connection.
        self.failure_rate = 0.0
        self.denies_delete = False
        # As with Object Lock.
        self.requires_checksum = False
        self.expired_tokens: set[str] = set()
        # Sees each request first. It may wait, and may answer in place of the server.
        self.intercept: Callable[[Request], Answer | None] = lambda _: None
        self.counts: Counter[str] = Counter()
        self.chance = random.Random(seed)
        self._outage = (0.0, "", error(503, "SlowDown"))

    @property
    def url(self) -> str:
        return f"{'https' if self.tls else 'http'}://127.0.0.1:{self.server_port}"

    def throttle(self, seconds: float, path_part: str = "") -> None:
        """For so long, requests with `path_part` in their path get 503 SlowDown."""
        self._outage = (time.monotonic() + seconds, path_part, error(503, "SlowDown"))

    def expire_tokens(self, seconds: float, path_part: str = "") -> None:
        """The same with 400 ExpiredToken, whatever their credentials are."""
        self._outage = (time.monotonic() + seconds, path_part, error(400, "ExpiredToken"))

    def refusal(self, request: Request) -> Answer | None:
        end, path_part, answer = self._outage
        has_checksum = any(
            name.lower().startswith(("content-md5", "x-amz-checksum-")) for name in request.headers
        )
        if time.monotonic() < end and path_part in request.target:
            return answer
        if request.headers["x-amz-security-token"] in self.expired_tokens:
            return error(400, "ExpiredToken")
        if request.method == "DELETE" and self.denies_delete:
            return error(403, "AccessDenied")
        if request.method == "PUT" and self.requires_checksum and not has_checksum:
            return error(400, "InvalidRequest", "<Message>Object Lock needs a checksum</Message>")
        return None

    def get_request(self) -> tuple[socket.socket, object]:
        connection, address = super().get_request()
        self.counts["connections"] += 1
        if self.tls:
            connection = self.tls.wrap_socket(connection, server_side=True, do_handshake_on_connect=False)
        return connection, address

    def handle_error(self, *_: object) -> None:
        """Clients are killed, and refuse certificates."""
        if not isinstance(sys.exception(), OSError):
            raise


class Relay(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Proxy

    def relay(self) -> None:
        length = int(self.headers.get("Content-Length", 0))
        request = Request(self.command, self.path, self.headers, self.rfile.read(length))
        if len(request.body) < length:
            self.close_connection = True
            return None
        self.server.counts[self.command] += 1
        if refusal := self.server.intercept(request) or self.server.refusal(request):
            self.server.counts["refused"] += 1
            return self.reply(refusal)
        fails = self.server.chance.random() < self.server.failure_rate
        fault = self.server.chance.choice(["503", "cut before", "cut within"]) if fails else "none"
        self.server.counts[fault] += 1
        if fault == "503":
            return self.reply(error(503, "SlowDown"))
        self.close_connection |= fails
        if fault == "cut before":
            return None
        answer = self.server.forward(request)
        if answer.status == http.HTTPStatus.OK and "list-type" in self.path:
            answer = Answer(answer.status, self.page(answer.content))
        return self.reply(answer, is_cut=fault == "cut within")

    do_GET = do_PUT = do_DELETE = relay  # noqa: N815

    def page(self, listing: bytes) -> bytes:
        """Shortens a listing; the server takes the key of the last object as the token that continues it."""
        size = self.server.page_size
        root = ElementTree.fromstring(listing)
        space = root.tag[: root.tag.index("}") + 1] if "}" in root.tag else ""
        ElementTree.register_namespace("", space.strip("{}"))
        contents = root.findall(f"{space}Contents")
        if len(contents) <= size:
            return listing
        self.server.counts["pages"] += 1
        for element in contents[size:] + root.findall(f"{space}NextContinuationToken"):
            root.remove(element)
        for element in root.findall(f"{space}IsTruncated"):
            element.text = "true"
        last = contents[size - 1].findtext(f"{space}Key")
        ElementTree.SubElement(root, f"{space}NextContinuationToken").text = last
        return bytes(ElementTree.tostring(root))

    def reply(self, answer: Answer, *, is_cut: bool = False) -> None:
        self.send_response(answer.status)
        for name, value in {**answer.headers, "Content-Length": str(len(answer.content))}.items():
            self.send_header(name, value)
        self.end_headers()
        if content := answer.content:
            self.wfile.write(content[: len(content) // 2] if is_cut else content)

    def log_message(self, *_: object) -> None:
        pass


@contextmanager
def serving(server: Server) -> Iterator[Server]:
    with server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield server
        finally:
            server.shutdown()


def in_memory(
    bucket: MemoryBucket | None = None, seed: int = 1, tls: ssl.SSLContext | None = None
) -> AbstractContextManager[Proxy]:
    """Needs neither SeaweedFS nor a network of its own."""
    return serving(Proxy(seed, bucket or MemoryBucket(), tls))


def ask_seaweed(request: Request) -> Answer:
    with closing(http.client.HTTPConnection("127.0.0.1", PORTS["s3"], timeout=30)) as connection:
        headers = {name: value for name, value in request.headers.items() if name != "Expect"}
        connection.request(request.method, request.target, request.body, headers)
        response = connection.getresponse()
        return Answer(response.status, response.read())


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


@contextmanager
def seaweed(weed: Path, folder: Path, seed: int, tls: ssl.SSLContext | None = None) -> Iterator[Proxy]:
    """Runs SeaweedFS with one bucket; its ports are fixed, so the caller needs a network of its own."""
    identity = {
        "name": "test",
        "credentials": [{"accessKey": KEY_ID, "secretKey": SECRET}],
        "actions": ["Admin"],
    }
    (folder / "s3.json").write_text(json.dumps({"identities": [identity]}))
    command = [str(weed), "server", "-ip=127.0.0.1", f"-dir={folder}", "-s3", f"-s3.config={folder}/s3.json"]
    command += [f"-{part}.port={port}" for part, port in PORTS.items()]
    command += ["-master.volumeSizeLimitMB=256", "-volume.max=32"]
    with ExitStack() as stack:
        log = stack.enter_context((folder / "weed.log").open("wb"))
        server = stack.enter_context(subprocess.Popen(command, stdout=log, stderr=log, cwd=folder))
        stack.callback(server.kill)
        wait_for("the S3 server", lambda: is_listening(PORTS["s3"]), 120)
        create = ["curl", "-fsS", "--noproxy", "*", "-X", "PUT", "--aws-sigv4", "aws:amz:us-east-1:s3"]
        create += ["-u", f"{KEY_ID}:{SECRET}", "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD"]
        create += [f"http://127.0.0.1:{PORTS['s3']}/{BUCKET}"]
        wait_for(
            "the bucket", lambda: subprocess.run(create, capture_output=True, check=False).returncode == 0
        )
        yield stack.enter_context(serving(Proxy(seed, ask_seaweed, tls)))
