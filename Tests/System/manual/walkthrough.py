"""Runs the commands of the README and the getting-started page in order, and checks their documented output.

Usage: walkthrough.py CHECKOUT TIMEOUT, where TIMEOUT is the limit for each command in seconds.
"""

import contextlib
import re
import subprocess
import sys
import time
import urllib.request
from dataclasses import replace
from pathlib import Path

from Tests.System.manual.consumer import manifest
from Tests.System.manual.coverage_rules import SERVERS, check_coverage, is_in_walkthrough
from Tests.System.manual.page import GETTING_STARTED, README, Block, Command, Page, PageError
from Tests.System.manual.terminal import Terminal


class Walkthrough:
    """A reader who follows one page, and stops the running nodes before a block that starts others."""

    def __init__(self, checkout: Path, timeout_in_seconds: float, cleanup: contextlib.ExitStack) -> None:
        self._checkout = checkout
        self._timeout_in_seconds = timeout_in_seconds
        self._cleanup = cleanup
        self._nodes: list[Terminal] = []

    def follow(self, page: Page) -> None:
        for block in page.blocks:
            self._open_links(block)
            self._run([command for command in block.commands if is_in_walkthrough(command)])
        self._stop_nodes()

    def _run(self, commands: list[Command]) -> None:
        if any(command.text.startswith(SERVERS) for command in commands):
            self._stop_nodes()
        examples = []
        for command in commands:
            print(f"{command.place}: {command.text}", flush=True)
            if command.text.startswith(".ci/node"):
                self._nodes.append(self._start(command))
            elif command.text.startswith(SERVERS):
                examples.append(self._start(command))
            else:
                self._run_client(command)
        self._wait_for_nodes()
        for example in examples:
            example.finish()

    def _run_client(self, command: Command) -> None:
        self._wait_for_nodes()
        if source := re.search(r" import redis://127\.0\.0\.1:(\d+)", command.text):
            self._start_redis(command, source[1])
        # Replication is asynchronous, and a script types faster than a reader: a read may be repeated.
        for _ in range(10 if " GET " in command.text else 0):
            with contextlib.suppress(PageError):
                return self._start(command).finish()
            time.sleep(0.1)
        return self._start(command).finish()

    def _start_redis(self, importing: Command, port: str) -> None:
        """The reader's own Redis, with one key. Debian's redis-tools has the server under another name."""
        server = f"exec -a redis-server redis-check-rdb --bind 127.0.0.1 --port {port} --save ''"
        self._start(replace(importing, text=server)).wait_for("Ready to accept connections")
        subprocess.run(["redis-cli", "-p", port, "SET", "imported", "1"], check=True, capture_output=True)

    def _open_links(self, block: Block) -> None:
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        for link in re.findall(r"<(http://localhost[^>]*)>", block.prose):
            with opener.open(link, timeout=10) as response:
                if response.headers.get_content_type() != "text/html":
                    raise PageError(f"{block.page}: {link} is not a web page")

    def _start(self, command: Command) -> Terminal:
        terminal = Terminal(command, self._checkout, self._timeout_in_seconds)
        self._cleanup.callback(terminal.close)
        return terminal

    def _wait_for_nodes(self) -> None:
        """A node that has logged these owns its ports, so no client writes to somebody else's server."""
        for node in self._nodes:
            node.wait_for("node.ready", "resp.listening", "http.listening")

    def _stop_nodes(self) -> None:
        for node in self._nodes:
            node.interrupt()
        for node in self._nodes:
            node.finish()
        self._nodes = []


def main() -> None:
    checkout, timeout_in_seconds = Path(sys.argv[1]), float(sys.argv[2])
    pages = [Page.read(README), Page.read(GETTING_STARTED)]
    for page in pages:
        check_coverage(page)
    # Building the manifest is slow and left to consumer.py; that the pages agree on it is checked here too.
    manifest(pages)
    for page in pages:
        with contextlib.ExitStack() as cleanup:
            Walkthrough(checkout, timeout_in_seconds, cleanup).follow(page)


if __name__ == "__main__":
    try:
        main()
    except PageError as error:
        sys.exit(str(error))
