"""Runs the protocol tests of memcached, from the folder of its source, through each member of a cluster."""

import argparse
import os
import re
import subprocess
import sys
from dataclasses import replace
from pathlib import Path

from Tests.System.clients.conformance.servers import (
    MEMBER_COUNT,
    Server,
    cluster,
    isolated_workers,
    report_folder,
)
from Tests.System.rig import program

PORT = 11211
UNITS = ["getset", "cas", "touch", "getandtouch", "incrdecr", "flush-all", "noreply", "metaget", "binary"]
UNITS += ["binary-get", "expirations", "flags", "multiversioning", "bogus-commands", "quit"]
UNITS += ["malicious-commands"]


def known_differences() -> set[str]:
    lines = Path(__file__).with_name("memcached-differences").read_text().splitlines()
    return {line for line in lines if line and not line.startswith("#")}


def through(gridcached: list[str], entry: int) -> Server:
    """With memcached's default limit for an item, which the tests exceed."""
    members = cluster([*gridcached, "--storage-max-value-mb", "1"], entry)
    processes = [list(each) for each in members.processes]
    processes[entry] += ["--resp-memcached-addr", f"127.0.0.1:{PORT}"]
    return replace(members, processes=processes)


def run(unit: str, server: Server, folder: Path) -> tuple[int, list[str]]:
    """How many tests the unit has, and which of them fail, by their numbers."""
    environment = {**os.environ, "T_MEMD_USE_DAEMON": f"127.0.0.1:{PORT}"}
    with server.running():
        try:
            result = subprocess.run(
                ["perl", f"t/{unit}.t"],
                env=environment,
                capture_output=True,
                errors="replace",
                timeout=120,
                check=False,
            )
        except subprocess.TimeoutExpired as timeout:
            return 0, [f"{unit} is stuck after {(timeout.stdout or b'')[-80:]!r}"]
    (folder / f"{unit}.txt").write_text(result.stdout + result.stderr)
    outcomes = re.findall(r"^(not )?ok (\d+)", result.stdout, re.MULTILINE)
    failures = [f"{unit} {number}" for has_failed, number in outcomes if has_failed]
    if f"1..{len(outcomes)}" not in result.stdout.splitlines():
        failures.append(f"{unit} ended after {len(outcomes)} tests with {result.stderr[-200:]!r}")
    return len(outcomes), failures


def main() -> None:
    parser = program.bare_parser(__doc__)
    parser.add_argument("--only", default="", help="a regular expression for the names of the units to run")
    parser.add_argument("--member", type=int, choices=range(MEMBER_COUNT), help="default: each in turn")
    parser.add_argument("gridcached", nargs=argparse.REMAINDER, help="the program, and further flags for it")
    arguments = parser.parse_args()
    known = known_differences()

    def check(unit: str) -> list[str]:
        surprises = []
        for entry in range(MEMBER_COUNT) if arguments.member is None else [arguments.member]:
            folder = report_folder(f"member {entry}")
            count, failures = run(unit, through(arguments.gridcached, entry), folder)
            print(f"{unit}, through member {entry}: {count - len(failures)} of {count}", flush=True)
            surprises += [f"through member {entry}: {each}" for each in failures if each not in known]
        return surprises

    with isolated_workers() as workers:
        units = [each for each in UNITS if re.search(arguments.only, each)]
        surprises = [line for lines in workers.map(check, units) for line in lines]
    if surprises:
        sys.exit("failed:\n" + "\n".join(surprises))


if __name__ == "__main__":
    main()
