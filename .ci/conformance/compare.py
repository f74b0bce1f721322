"""Runs the suites against gridcached, and against a Redis that has only its commands; see .ci/full/70-conformance."""

import contextlib
import os
import pathlib
import re
import subprocess
import sys
import time
from xml.etree import ElementTree

UNITS = "type/string type/incr keyspace expire other multi pubsub scan info".split()
MODULES = "commands pipeline pubsub scripting lock monitor encoding cache command_parser connection_pool".split()
# These wait for a script that never ends, and here every script does.
ENDLESS = [f"{name} and script timeout" for name in ["MULTI", "EXEC", "MULTI-EXEC body", "just EXEC"]]


def output(command, folder=None):
    environment = {**os.environ, "TERM": "dumb"}
    return subprocess.run(command, cwd=folder, env=environment, capture_output=True, errors="replace", timeout=300).stdout


@contextlib.contextmanager
def running(server):
    process = subprocess.Popen(server, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        deadline = time.monotonic() + 10
        while output(["redis-cli", "exists", "ready"]) != "0\n":
            assert time.monotonic() < deadline, f"{server[0]} does not answer"
        yield
        assert process.poll() is None, f"{server[0]} has ended"
    finally:
        process.kill()
        process.wait()


def commands(server):
    with running(server):
        return set(output(["redis-cli", "command", "list"]).split())


def redis_with(wanted):
    redis = ["redis-server", "--bind", "127.0.0.1", "--save", ""]
    others = sorted(commands(redis) - wanted)
    forbidden = ["-" + name for name in others if "|" in name and name.split("|")[0] in wanted]
    renamed = [word for name in others if "|" not in name for word in ["--rename-command", name, ""]]
    return redis + "--user default on nopass ~* &* +@all".split() + forbidden + renamed


def passed_of_redis(server):
    helper = "tclsh tests/test_helper.tcl --host 127.0.0.1 --port 6379 --durable --clients 1 --tags -needs:repl".split()
    helper += [word for name in ENDLESS for word in ["--skiptest", name]]
    for unit in UNITS:
        with running(server):
            report = output(helper + ["--single", f"unit/{unit}"], "server")
        yield from re.findall(r"^\[ok\]: (.*) \(\d+ ms\)$", report, re.MULTILINE)


def passed_of_client(server, protocol):
    report = pathlib.Path("report.xml").absolute()
    report.unlink(missing_ok=True)
    pytest = [sys.executable, "-m", "pytest", "--tb=no", "--timeout=4", f"--protocol={protocol}", f"--junitxml={report}"]
    pytest += ["--redis-mod-url=redis://localhost:6379", "-m", "not (onlycluster or redismod or ssl or replica)"]
    with running(server):
        output(pytest + [f"tests/test_{name}.py" for name in MODULES], "client")
    # A test that did not pass has an element that says why.
    tests = ElementTree.parse(report).iter("testcase")
    return [f"{test.get('classname').split('.')[-1]}.{test.get('name')}" for test in tests if len(test) == 0]


def main():
    gridcached = sys.argv[1:] + "--local-node-id a --local-address 127.0.0.1:0 --http-bind-addr off --resp-bind-addr 127.0.0.1:6379".split()
    redis = redis_with(commands(gridcached))
    known = set(pathlib.Path(__file__).with_name("differences").read_text().splitlines())
    suites = {
        "Redis": passed_of_redis,
        "redis-py, protocol 2": lambda server: passed_of_client(server, 2),
        "redis-py, protocol 3": lambda server: passed_of_client(server, 3),
    }
    surprises = set()
    for title, passed in suites.items():
        expected = set(passed(redis))
        assert expected, f"{title}: Redis passes nothing"
        failed = expected - set(passed(gridcached))
        print(f"{title}: {len(expected) - len(failed)} of {len(expected)}", flush=True)
        surprises |= failed - known
    if surprises:
        sys.exit("only Redis passes:\n" + "\n".join(sorted(surprises)))


main()
