"""Runs the suites against gridcached, and against a Redis that has only its commands."""

import argparse
import re
import sys
from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path
from xml.etree import ElementTree

from Tests.System.clients.conformance.servers import (
    MEMBER_COUNT,
    PORT,
    Server,
    cluster,
    isolated_workers,
    output,
    redis_with,
    report_folder,
    single_node,
)
from Tests.System.rig import program

# These run on one node, and through each member of a cluster.
CLUSTER_UNITS = ["tracking", "introspection", "type/hash", "type/set", "type/zset", "type/list"]
CLUSTER_UNITS += ["type/list-2", "type/list-3", "sort", "bitops", "bitfield"]
UNITS = ["type/string", "type/incr", "keyspace", "expire", "other", "multi", "pubsub", "scan", "info"]
UNITS += ["pubsubshard"]
MODULES = ["commands", "pipeline", "pubsub", "scripting", "lock", "monitor", "encoding", "cache"]
MODULES += ["command_parser", "connection_pool"]
# These wait for a script that never ends, and here every script does.
ENDLESS = [f"{name} and script timeout" for name in ["MULTI", "EXEC", "MULTI-EXEC body", "just EXEC"]]

Suite = Callable[[Server, Path], set[str]]
"""Runs tests against a server, keeps their report in a folder, and returns those that passed."""


def passed_of_redis(unit: str, server: Server, folder: Path) -> set[str]:
    helper = ["tclsh", "tests/test_helper.tcl", "--host", "127.0.0.1", "--port", str(PORT), "--durable"]
    helper += ["--clients", "1", "--tags", "-needs:repl", "--timeout", "180", "--single", f"unit/{unit}"]
    helper += ["--ignore-encoding"] if unit in [*CLUSTER_UNITS, "scan"] else []
    helper += [word for name in ENDLESS for word in ["--skiptest", name]]
    with server.running():
        report = output(helper, "server")
    (folder / f"{Path(unit).name}.txt").write_text(report)
    return set(re.findall(r"^\[ok\]: (.*) \(\d+ ms\)$", report, re.MULTILINE))


def passed_of_client(protocol: int, server: Server, folder: Path) -> set[str]:
    report = folder / f"redis-py-{protocol}.xml"
    report.unlink(missing_ok=True)
    pytest = [sys.executable, "-m", "pytest", "--tb=no", "--timeout=4", f"--protocol={protocol}"]
    pytest += [f"--junitxml={report}", f"--redis-mod-url=redis://localhost:{PORT}"]
    pytest += ["-m", "not (onlycluster or redismod or ssl or replica)"]
    with server.running():
        output(pytest + [f"tests/test_{name}.py" for name in MODULES], "client")
    # A test that did not pass has an element that says why.
    tests = ElementTree.parse(report).iter("testcase")
    return {
        f"{test.get('classname', '').split('.')[-1]}.{test.get('name')}" for test in tests if len(test) == 0
    }


def suites(gridcached: Sequence[str], entries: Sequence[int]) -> list[tuple[str, Suite, dict[str, Server]]]:
    """Each suite with its name, and the servers that it runs against."""
    alone = {"one node": single_node(gridcached)}
    members = {f"through member {entry}": cluster(gridcached, entry) for entry in entries}
    return [
        *((f"unit/{unit}", partial(passed_of_redis, unit), alone) for unit in UNITS),
        *((f"unit/{unit}", partial(passed_of_redis, unit), alone | members) for unit in CLUSTER_UNITS),
        *((f"redis-py/{protocol}", partial(passed_of_client, protocol), alone) for protocol in (2, 3)),
    ]


def main() -> None:
    parser = program.bare_parser(__doc__)
    parser.add_argument("--only", default="", help="a regular expression for the names of the suites to run")
    parser.add_argument("--member", type=int, choices=range(MEMBER_COUNT), help="default: each in turn")
    parser.add_argument("gridcached", nargs=argparse.REMAINDER, help="the program, and further flags for it")
    arguments = parser.parse_args()
    redis = redis_with(single_node(arguments.gridcached).commands())
    known = set(Path(__file__).with_name("differences").read_text().splitlines())

    def check(name: str, passed: Suite, servers: dict[str, Server]) -> list[str]:
        expected, surprises = passed(redis, report_folder("redis")), []
        if not expected:
            sys.exit(f"{name}: Redis passes nothing")
        for place, server in servers.items():
            failed = expected - passed(server, report_folder(place))
            print(f"{name}, {place}: {len(expected) - len(failed)} of {len(expected)}", flush=True)
            surprises += [f"{name}, {place}: {test}" for test in sorted(failed - known)]
        return surprises

    entries = range(MEMBER_COUNT) if arguments.member is None else [arguments.member]
    chosen = [suite for suite in suites(arguments.gridcached, entries) if re.search(arguments.only, suite[0])]
    with isolated_workers() as workers:
        surprises = [line for lines in workers.map(lambda suite: check(*suite), chosen) for line in lines]
    if surprises:
        sys.exit("only Redis passes:\n" + "\n".join(surprises))


if __name__ == "__main__":
    main()
