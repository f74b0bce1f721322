"""Runs client libraries in plain, Sentinel and cluster mode through restarts, a scale-down and a crash.

A program in `apps` takes its mode as the argument, and finds the ports of its seeds in PORTS. It writes and
reads keys, one call at a time, and prints a line for each: `ok`, or the error.
Before that, the Sentinel port is compared with Redis Sentinel.
"""

import argparse
import os
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Sequence
from contextlib import ExitStack, closing
from functools import partial
from itertools import pairwise
from pathlib import Path

from Tests.System.clients.failover import reference
from Tests.System.rig import program
from Tests.System.rig.cluster import Cluster
from Tests.System.rig.node import Node, wait_for
from Tests.System.rig.sentinels import SentinelNodes

NODE_COUNT = 4
RECOVERY_SECONDS = 5
INTERPRETERS = {".py": [sys.executable, "-B"], ".php": ["php"], ".rb": ["ruby"], ".js": ["node"]}
APPS = {
    "plain": ["redis_py.py", "phpredis.php", "redis_rb.rb", "node_redis.js"],
    "sentinel": ["redis_py.py", "phpredis.php", "redis_rb.rb"],
    "cluster": ["redis_py.py", "phpredis.php", "redis_rb.rb", "node_redis.js", "valkey_glide.py"],
}
# node-redis 4 queues the calls for a crashed cluster node until that returns, with Valkey's cluster too.
WAIT_FOR_CRASHED_NODE = {"node_redis, cluster"}


class App:
    def __init__(self, file: str, mode: str, ports: Sequence[int]) -> None:
        path = Path(__file__).parent / "apps" / file
        self.name, self.mode = f"{path.stem}, {mode}", mode
        self.calls: list[tuple[float, str]] = []
        environment = {"PATH": os.environ["PATH"], "NODE_PATH": "/usr/share/nodejs"}
        self._process = subprocess.Popen(
            [*INTERPRETERS[path.suffix], str(path), mode],
            stdout=subprocess.PIPE,
            text=True,
            env=environment | {"PORTS": ",".join(map(str, ports))},
        )
        threading.Thread(target=self._listen, daemon=True).start()

    def _listen(self) -> None:
        for line in self._process.stdout or []:
            self.calls.append((time.monotonic(), line.strip()))

    def has_begun(self) -> bool:
        return sum(line == "ok" for _, line in self.calls) > 200

    def close(self) -> None:
        self._process.kill()
        self._process.wait()

    def judge(self, since: float, *, is_planned: bool) -> tuple[str, bool]:
        """A planned stop may fail one call; after any other the calls have to succeed again soon."""
        calls = [call for call in self.calls if call[0] >= since]
        errors = [call for call in calls if call[1] != "ok"]
        times = [since, *(when for when, line in calls if line == "ok"), time.monotonic()]
        pause = max(later - earlier for earlier, later in pairwise(times))
        last = errors[-1][0] - since if errors else 0
        figure = f"{self.name}: {len(errors)} of {len(calls)} calls fail, longest pause {pause:.1f} s"
        if errors:
            figure += f", last error after {last:.1f} s ({errors[-1][1][:70]})"
        return figure, pause < RECOVERY_SECONDS and (
            len(errors) <= 1 if is_planned else last < RECOVERY_SECONDS
        )


def observe(
    title: str, event: Callable[[], None], apps: Sequence[App], stopped: Node, *, is_crash: bool
) -> list[str]:
    print(title, flush=True)
    since, failures = time.monotonic(), []
    event()
    time.sleep(RECOVERY_SECONDS + 2 if is_crash else 2)
    for app in apps:
        # A plain client has no other node to turn to.
        is_planned = not is_crash and (app.mode != "plain" or stopped.name != "n0")
        figure, holds = app.judge(since, is_planned=is_planned)
        if app.mode == "plain" and stopped.name == "n0":
            holds = app.calls[-1][1] == "ok" and app.calls[-1][0] > time.monotonic() - 1
        print(f"    {figure}{'' if holds else '  <- wrong'}", flush=True)
        failures += [] if holds else [f"{title}: {figure}"]
    return failures


def run(modes: Sequence[str], options: argparse.Namespace) -> list[str]:
    with ExitStack() as stack:
        cluster = stack.enter_context(Cluster(2, ["--resp-cluster", str("cluster" in modes).lower()]))
        deployment = SentinelNodes(cluster, options.binaries.resolve(), has_data_port=not options.plain_port)
        deployment.start(NODE_COUNT)
        resp = [node.port("resp") for node in cluster.nodes]
        seeds = {"plain": resp[:1], "sentinel": deployment.sentinels, "cluster": resp}
        apps = [
            stack.enter_context(closing(App(file, mode, seeds[mode])))
            for mode in modes
            for file in APPS[mode]
            if not options.apps or Path(file).stem in options.apps
        ]
        for app in apps:
            wait_for(f"{app.name} to work", app.has_begun, 30)
        failures = []
        for node in cluster.nodes:
            title = f"restart of {node.name}"
            failures += observe(title, partial(deployment.restart, node), apps, node, is_crash=False)
        for title, stop in ("scale-down", cluster.leave), ("crash", cluster.kill):
            node = deployment.master()
            apps = [app for app in apps if app.mode != "plain" or node.name != "n0"]
            if title == "crash":
                apps = [app for app in apps if app.name not in WAIT_FOR_CRASHED_NODE]
            failures += observe(title, partial(stop, node), apps, node, is_crash=title == "crash")
        return failures


if __name__ == "__main__":
    parser = program.bare_parser(__doc__)
    parser.add_argument("--binaries", type=Path, required=True, help="the folder of the gridcached to check")
    parser.add_argument("--apps", nargs="+", metavar="NAME", help="such as redis_py (default: all)")
    parser.add_argument("--plain-port", action="store_true", help="leave resp.sentinel_data_addr off")
    arguments = parser.parse_args()
    program.run(
        lambda: (
            reference.compare(arguments.binaries.resolve())
            + run(["plain", "sentinel"], arguments)
            + run(["cluster"], arguments)
        )
    )
