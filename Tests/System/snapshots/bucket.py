"""An S3 server on loopback, behind a proxy that pages its listings and fails on purpose."""

import http.client
import json
import random
import socket
import subprocess
import threading
from collections import Counter
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from xml.etree import ElementTree

from Tests.System.rig.node import wait_for

KEY_ID, SECRET, BUCKET = "test-key", "test/secret+1", "snapshots"
PAGE_SIZE = 7
# The server's master, volume, filer and S3 ports; each has a second one for gRPC, 10,000 above.
PORTS = {"master": 9333, "volume": 9340, "filer": 9350, "s3": 9360}


class Proxy(ThreadingHTTPServer):
    """Passes requests on unchanged, so that the server checks their signatures."""

    def __init__(self, seed: int) -> None:
        super().__init__(("127.0.0.1", 0), Relay)
        self.failure_rate = 0.0
        self.counts: Counter[str] = Counter()
        self.chance = random.Random(seed)

    @property
    def url(self) -> str:
        return f"http://127.0.0.1:{self.server_port}"


class Relay(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: Proxy

    def relay(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        fails = self.server.chance.random() < self.server.failure_rate
        fault = self.server.chance.choice(["503", "cut before", "cut within"]) if fails else "none"
        self.server.counts[fault] += 1
        if fault == "503":
            return self.reply(503, b"<Error><Code>SlowDown</Code></Error>")
        self.close_connection = True
        if fault == "cut before":
            return None
        status, content = self.forward(body)
        if status == http.HTTPStatus.OK and "list-type" in self.path:
            content = self.page(content)
        return self.reply(status, content, is_cut=fault == "cut within")

    do_GET = do_PUT = do_DELETE = relay  # noqa: N815

    def forward(self, body: bytes) -> tuple[int, bytes]:
        with closing(http.client.HTTPConnection("127.0.0.1", PORTS["s3"], timeout=30)) as connection:
            headers = {name: value for name, value in self.headers.items() if name != "Expect"}
            connection.request(self.command, self.path, body, headers)
            response = connection.getresponse()
            return response.status, response.read()

    def page(self, listing: bytes) -> bytes:
        """Shortens a listing; the server takes the key of the last object as the token that continues it."""
        root = ElementTree.fromstring(listing)
        space = root.tag[: root.tag.index("}") + 1] if "}" in root.tag else ""
        ElementTree.register_namespace("", space.strip("{}"))
        contents = root.findall(f"{space}Contents")
        if len(contents) <= PAGE_SIZE:
            return listing
        self.server.counts["pages"] += 1
        for element in contents[PAGE_SIZE:] + root.findall(f"{space}NextContinuationToken"):
            root.remove(element)
        for element in root.findall(f"{space}IsTruncated"):
            element.text = "true"
        last = contents[PAGE_SIZE - 1].findtext(f"{space}Key")
        ElementTree.SubElement(root, f"{space}NextContinuationToken").text = last
        return bytes(ElementTree.tostring(root))

    def reply(self, status: int, content: bytes, *, is_cut: bool = False) -> None:
        self.send_response(status)
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        if content:
            self.wfile.write(content[: len(content) // 2] if is_cut else content)

    def log_message(self, *_: object) -> None:
        pass


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


@contextmanager
def seaweed(weed: Path, folder: Path, seed: int) -> Iterator[Proxy]:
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
        proxy = stack.enter_context(Proxy(seed))
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        stack.callback(proxy.shutdown)
        yield proxy
