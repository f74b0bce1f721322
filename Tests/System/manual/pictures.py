"""Takes screenshots of the dashboard of three loaded nodes, and of the plan for a synthetic trace.

Usage: pictures.py BINARIES FOLDER
"""

import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path
from threading import Event

from Tests.System.plans import traces
from Tests.System.rig.cluster import Cluster
from Tests.System.rig.node import Node


def photograph(url: str, picture: Path, size: str, page_seconds: int = 8) -> None:
    """`size` must hold the whole page. The page's timers run for `page_seconds`, faster than real time."""
    with tempfile.TemporaryDirectory() as profile:
        browser = [
            "chromium",
            "--headless",
            "--no-sandbox",
            "--disable-gpu",
            "--disable-background-networking",
        ]
        browser += [
            "--no-first-run",
            "--hide-scrollbars",
            f"--user-data-dir={profile}",
            f"--virtual-time-budget={page_seconds * 1000}",
        ]
        browser += [f"--window-size={size}", f"--screenshot={picture}", url]
        subprocess.run(browser, check=True, capture_output=True, timeout=120)


def load(node: Node, seed: int, stop: Event) -> None:
    """Reads, and stores what is missing."""
    with closing(node.resp()) as client:
        for request in traces.requests("zipf", 10_000_000, 20_000, 1, seed):
            if stop.is_set():
                return
            if request.is_write or client.call("GET", request.key) is None:
                client.call("SET", request.key, bytes(request.size))


def dashboard(binaries: Path, picture: Path) -> None:
    stop = Event()
    with Cluster(2, name="shop") as cluster, ThreadPoolExecutor(3) as pool:
        cluster.start(binaries, 3)
        loads = [pool.submit(load, node, seed, stop) for seed, node in enumerate(cluster.nodes)]
        try:
            stop.wait(20)
            photograph(f"http://127.0.0.1:{cluster.nodes[0].port('http')}/", picture, "1400,1800", 64)
        finally:
            stop.set()
        for each in loads:
            each.result()


def plan(binaries: Path, picture: Path) -> None:
    with tempfile.TemporaryDirectory() as folder:
        trace, page = Path(folder, "traffic.csv"), Path(folder, "plan.html")
        traces.write(traces.requests("zipf", 600_000, 50_000, 1000, 1), trace)
        command = [str(binaries / "gridsim"), "plan", trace.name, "--nodes", "6", "--memory", "32MiB"]
        subprocess.run(
            [*command, "--html", page.name], cwd=folder, check=True, capture_output=True, timeout=600
        )
        photograph(page.as_uri(), picture, "960,2700")


def main() -> None:
    binaries, folder = (Path(each).resolve() for each in sys.argv[1:])
    dashboard(binaries, folder / "dashboard.png")
    plan(binaries, folder / "plan.png")


if __name__ == "__main__":
    main()
