"""Runs real applications against Redis or memcached, then against a cluster; both must show what is expected.

Run it through .ci/full/71-applications, which unpacks the applications and gives them a network of their own.
"""

import argparse
import subprocess
import tempfile
import time
from collections.abc import Sequence
from contextlib import AbstractContextManager
from pathlib import Path

from Tests.System.clients.applications import backend, haproxy, mediawiki, php_sessions, pymemcache, rspamd
from Tests.System.clients.applications.backend import Backend
from Tests.System.clients.applications.row import Row
from Tests.System.rig import program
from Tests.System.rig.resp import CheckError

ROWS = [*pymemcache.ROWS, *php_sessions.ROWS, *haproxy.ROWS, *rspamd.ROWS, *mediawiki.ROWS]


def require_isolation() -> None:
    links = subprocess.run(["ip", "-brief", "link", "show", "up"], capture_output=True, text=True, check=True)
    if [line.split()[0] for line in links.stdout.splitlines()] != ["lo"]:
        raise CheckError("the network has more than loopback; use .ci/full/71-applications")


def judge(row: Row, servers: Backend) -> list[str]:
    with tempfile.TemporaryDirectory(prefix="gridcache-") as folder:
        try:
            servers.flush()
            return row.differences(row.observe(servers, Path(folder)))
        # Each client library has exceptions of its own, and the other rows are still to run.
        except Exception as failure:
            return [f"{type(failure).__name__}: {failure}"]


def run_rows(rows: Sequence[Row], starting: AbstractContextManager[Backend]) -> list[str]:
    findings = []
    with starting as servers:
        for row in rows:
            start = time.monotonic()
            differences = judge(row, servers)
            title = f"{row.name} with {servers.name}"
            print(
                "failed" if differences else "ok    ",
                title,
                f"({time.monotonic() - start:.1f} s)",
                flush=True,
            )
            if differences:
                findings.append("\n    ".join([title, *differences]))
    return findings


def check(options: argparse.Namespace) -> list[str]:
    require_isolation()
    rows = [row for row in ROWS if any(part in row.name for part in options.selection or [""])]
    if not rows:
        return ["no row is selected"]
    findings = run_rows(rows, backend.reference())
    if options.reference:
        return findings
    return findings + run_rows(rows, backend.cluster(options.binaries))


if __name__ == "__main__":
    parser = program.bare_parser(__doc__)
    subject = parser.add_mutually_exclusive_group(required=True)
    subject.add_argument("--binaries", type=Path, help="the folder of the gridcached to check")
    subject.add_argument("--reference", action="store_true", help="use only redis-server and memcached")
    parser.add_argument("selection", nargs="*", metavar="TEXT", help="only rows with this in their names")
    program.run(lambda: check(parser.parse_args()))
