"""Runs the scenarios of cache, session, lock and rate-limit libraries, each in a process of its own.

A program in `scenarios` prints the names of its scenarios, or runs the one that it is given. It finds the
entry nodes in REDIS_PORTS and MEMCACHED_PORTS, and in SASL_PORT a server that needs SASL_USER and
SASL_PASSWORD. Nodes have default settings, so a read may lag behind a write through another node.
"""

import argparse
import os
import secrets
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from contextlib import ExitStack, closing
from dataclasses import dataclass
from pathlib import Path

from Tests.System.clients import references
from Tests.System.rig import program
from Tests.System.rig.cluster import Cluster
from Tests.System.rig.memcached import MemcachedClient
from Tests.System.rig.resp import CheckError, RESPClient

NODE_COUNT = 4
COPY_COUNT = 2
SCENARIO_SECONDS = 60
INTERPRETERS = {".py": [sys.executable, "-B"], ".php": ["php"], ".rb": ["ruby"]}
SHARED_STEM = "scenario"
CREDENTIALS = ("app", secrets.token_hex(8))


@dataclass(frozen=True)
class Servers:
    redis_ports: Sequence[int]
    memcached_ports: Sequence[int]
    sasl_port: int

    @property
    def environment(self) -> dict[str, str]:
        return {
            "PATH": os.environ["PATH"],
            "REDIS_PORTS": ",".join(map(str, self.redis_ports)),
            "MEMCACHED_PORTS": ",".join(map(str, self.memcached_ports)),
            "SASL_PORT": str(self.sasl_port),
            "SASL_USER": CREDENTIALS[0],
            "SASL_PASSWORD": CREDENTIALS[1],
        }

    def flush(self) -> None:
        with closing(MemcachedClient((references.HOST, self.memcached_ports[0]))) as memcached:
            if (reply := memcached.call("flush_all")) != "OK":
                raise CheckError(f"flush_all was answered with {reply!r}")
        with closing(RESPClient((references.HOST, self.redis_ports[0]))) as redis:
            redis.expect("OK", "FLUSHALL")


def start_references(stack: ExitStack) -> Servers:
    return Servers(
        [stack.enter_context(references.redis_server())] * NODE_COUNT,
        [stack.enter_context(references.memcached())] * NODE_COUNT,
        stack.enter_context(references.memcached(CREDENTIALS)),
    )


def start_clusters(stack: ExitStack, binaries: Path) -> Servers:
    cluster = stack.enter_context(Cluster(COPY_COUNT))
    cluster.start(binaries, NODE_COUNT)
    users = stack.enter_context(tempfile.NamedTemporaryFile("w", prefix="gridcache-"))  # noqa: SIM115
    print("user {} on >{} ~* +@all".format(*CREDENTIALS), file=users, flush=True)
    guarded = stack.enter_context(Cluster(1, ["--resp-users-file", users.name]))
    return Servers(
        [node.port("resp") for node in cluster.nodes],
        [node.port("memcached") for node in cluster.nodes],
        guarded.join("guarded", binaries).port("memcached"),
    )


def execute(file: Path, arguments: Sequence[str], servers: Servers) -> tuple[bool, str]:
    """Returns whether the program succeeded, and its output."""
    try:
        result = subprocess.run(
            [*INTERPRETERS[file.suffix], str(file), *arguments],
            env=servers.environment,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            timeout=SCENARIO_SECONDS,
        )
    except subprocess.TimeoutExpired:
        return False, f"no end after {SCENARIO_SECONDS} s"
    return result.returncode == 0, result.stdout.decode(errors="replace").strip()


def run_scenarios(servers: Servers, selection: Sequence[str]) -> list[str]:
    findings, count = [], 0
    for file in sorted((Path(__file__).parent / "scenarios").iterdir()):
        if file.suffix not in INTERPRETERS or file.stem == SHARED_STEM:
            continue
        is_listed, names = execute(file, [], servers)
        if not is_listed or not names:
            raise CheckError(f"{file.name} lists no scenarios: {names}")
        for name in names.splitlines():
            title = f"{file.stem.removeprefix('test_')}/{name}"
            if selection and not any(part in title for part in selection):
                continue
            servers.flush()
            has_passed, output = execute(file, [name], servers)
            print("ok    " if has_passed else "failed", title, flush=True)
            count += 1
            if not has_passed:
                findings.append("\n    ".join([title, *(line[:300] for line in output.splitlines()[-6:])]))
    print(f"{count - len(findings)} of {count} scenarios passed")
    return findings if count else ["no scenario is selected"]


def check(options: argparse.Namespace) -> list[str]:
    with ExitStack() as stack:
        servers = start_references(stack) if options.reference else start_clusters(stack, options.binaries)
        return run_scenarios(servers, options.selection)


if __name__ == "__main__":
    parser = program.bare_parser(__doc__)
    subject = parser.add_mutually_exclusive_group(required=True)
    subject.add_argument("--binaries", type=Path, help="the folder of the gridcached to check")
    subject.add_argument("--reference", action="store_true", help="use redis-server and memcached instead")
    parser.add_argument(
        "selection", nargs="*", metavar="TEXT", help="only scenarios with this in their names"
    )
    program.run(lambda: check(parser.parse_args()))
