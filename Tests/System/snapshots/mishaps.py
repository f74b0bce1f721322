"""What happens to snapshots in operation: wrong folders, damage, flushes, crashes and cron jobs."""

import http.client
import json
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path

from Tests.System.rig.node import Node, wait_for
from Tests.System.snapshots import bucket
from Tests.System.snapshots.site import Site, require, save

HELD_LIMIT = 4
COLD_START_COUNT = 7
FENCE_DELAY = 1.5
PAGE_SIZE = 1_000


def run_once(site: Site, *flags: str) -> None:
    """One node gets the site's keys and stops cleanly."""
    with site.cluster(1, *flags) as cluster:
        site.fill(site.start(cluster, "a")[0])
        cluster.leave(*cluster.nodes)


def unread(site: Site) -> str:
    """A snapshot that could not be read outlives many cold starts, and the operator restores it."""
    run_once(site)
    good, away = site.listing()[0]["id"], site.folder.with_name("away")
    for number in range(COLD_START_COUNT):
        site.folder.rename(away)
        site.folder.touch()
        with site.cluster(1) as cluster, closing(site.start(cluster, "a")[0].resp()) as client:
            site.folder.unlink()
            away.rename(site.folder)
            client.store([f"cold:{n}" for n in range(number + 1)], b"value")
            save(cluster.nodes[0])
            wait_for("the gauge", lambda: cluster.nodes[0].metrics()["snapshot_held"] > 0)
            require(number > 0 or good in cluster.nodes[0].log, "the held snapshot is not logged")
            wait_for("the node's entry", lambda: any(site.folder.glob("members/*")))
            refusal = site.control("restore", "--id", good)
            require("is running" in refusal.stderr, "a restore under a running cluster is not refused")
            cluster.leave(*cluster.nodes)
    held = [row["id"] for row in site.listing() if row["is_held"]]
    require(good in held and len(held) == HELD_LIMIT, f"held are {held}")
    require(site.control("restore", "--id", good).returncode == 0, "gridctl snapshot restore fails")
    for row in site.listing():
        if row["is_held"]:
            require(site.control("remove", "--id", row["id"]).returncode == 0, "a removal fails")
    with site.cluster(1, "--snapshot-max-age", "0") as cluster:
        site.check(site.start(cluster, "a"))
    return f"held through {COLD_START_COUNT} cold starts, among {len(held)}"


def lost_members(site: Site) -> str:
    """A cluster that has lost most of its keys to crashes does not displace its last full snapshot."""
    with site.cluster(1, "--snapshot-keep", "1") as cluster:
        nodes = site.start(cluster, "abc")
        site.fill(nodes[0])
        save(nodes[0])
        for node in nodes[1:]:
            cluster.kill(node)
        cluster.settle()
        save(nodes[0])
        cluster.leave(nodes[0])
    rows = [(row["entries"], row["is_held"]) for row in site.listing()]
    require([is_held for _, is_held in rows] == [False, True], f"the snapshots are {rows}")
    return f"entries and whether they are held: {rows}"


def two_clusters(site: Site) -> str:
    """Clusters that share a folder keep apart, unless one names it as its source; its flush counts."""
    run_once(site)
    production = dict(site.expected)
    site.cluster_name, site.expected = "staging", dict.fromkeys(production)
    with site.cluster(1, "--snapshot-keep", "1") as cluster:
        node = site.start(cluster, "a")[0]
        site.check([node])
        site.fill(node)
        save(node)
        cluster.leave(node)
    require("--cluster" in site.control("verify").stderr, "gridctl chooses among the clusters")
    require(site.control("verify", "--cluster", "staging").returncode == 0, "staging's snapshot is damaged")
    site.cluster_name = "copy"
    for _ in range(2):
        with site.cluster(1, "--snapshot-source-url", site.url) as cluster:
            site.check(site.start(cluster, "a"))
            with closing(cluster.nodes[0].resp()) as client:
                client.expect("OK", "FLUSHALL")
            site.expected = dict.fromkeys(production)
            time.sleep(FENCE_DELAY)
    site.cluster_name, site.expected = None, production
    with site.cluster(1, "--snapshot-max-age", "0") as cluster:
        site.check(site.start(cluster, "a"))
    return "each has its own keys"


def mended(site: Site) -> str:
    """A save replaces damaged parts and removes leftovers; gridctl and a restore skip a damaged manifest."""
    with site.cluster(1) as cluster:
        nodes = site.start(cluster, "ab")
        site.fill(nodes[0])
        save(nodes[0])
        parts = sorted((site.folder / "parts").iterdir())
        for part in parts[::9]:
            flip(part)
        leftover = parts[0].with_name(f"{parts[0].name}0.partial")
        leftover.write_bytes(b"half")
        require(site.control("verify").returncode == 1, "the damage is not noticed")
        save(nodes[1])
        require(site.control("verify").returncode == 0, "the save has reused a damaged part")
        require(not leftover.exists(), "a leftover stays")
        sound = site.listing()[0]["id"]
        cluster.leave(*nodes)
    flip(max((site.folder / "manifests").iterdir()))
    require(
        json.loads(site.control("inspect", "-o", "json").stdout)["id"] == sound, "gridctl chooses another"
    )
    with site.cluster(1) as cluster:
        site.check(site.start(cluster, "a"))
        require(sound in cluster.nodes[0].log, "the restore chooses another")
    return f"{len(parts[::9])} parts"


def flip(path: Path) -> None:
    content = bytearray(path.read_bytes())
    content[len(content) // 2] ^= 1
    path.write_bytes(content)


def fences(site: Site) -> str:
    """A crash of all nodes undoes neither an invalidation nor a flush, even if its record is damaged."""
    for command in (("TAG.INVALIDATE", "kept"), ("FLUSHALL",)):
        with site.cluster(2) as cluster:
            nodes = site.start(cluster, "ab")
            site.fill(nodes[0])
            save(nodes[0])
            with closing(nodes[1].resp()) as client:
                client.call(*command)
                found = client.pipeline(("GET", key) for key in site.expected)
            gone = [
                key for key, value in zip(site.expected, found, strict=True) if site.expected[key] != value
            ]
            require(gone, f"{command[0]} has removed nothing")
            site.expected |= dict.fromkeys(gone)
            time.sleep(FENCE_DELAY)
        live_count = sum(value is not None for value in site.expected.values())
        require(len(site.control("export").stdout.splitlines()) == live_count, "the export differs")
        with site.cluster(1) as cluster:
            site.check(site.start(cluster, "a"))
    flip(max((site.folder / "fences").iterdir()))
    with site.cluster(1) as cluster:
        site.check(site.start(cluster, "a"))
        require("snapshot.damaged" in cluster.nodes[0].log, "a damaged record is not logged")
    return f"nothing comes back after {FENCE_DELAY} s"


def shared_save(site: Site) -> str:
    """Requests that reach all nodes at the same moment share one save."""

    def request(node: Node) -> str:
        with closing(http.client.HTTPConnection("127.0.0.1", node.port("http"), timeout=60)) as connection:
            connection.request("PUT", "/v1/snapshot")
            return connection.getresponse().read().decode()

    with site.cluster(2) as cluster, ThreadPoolExecutor(6) as pool:
        nodes = site.start(cluster, "abc")
        for number in range(1, 4):
            site.fill(nodes[0])
            answers = set(pool.map(request, nodes * 2))
            require(len(answers) == 1 and '"id"' in min(answers), f"the answers are {answers}")
            require(nodes[0].metrics()["snapshot_saves_total"] == number, "there were more saves")
        require(cluster.total("snapshot_failures_total") == 0, "a save has failed")
    return "six callers, one save"


def throttled(local: Site) -> str:
    """A restore and a final save wait out 503s and expired credentials, whichever objects they hit."""
    with bucket.in_memory() as proxy:
        site, proxy.page_size = local.in_bucket(proxy), PAGE_SIZE
        run_once(site)
        for fail, part in ((proxy.throttle, "parts/"), (proxy.throttle, ""), (proxy.expire_tokens, "parts/")):
            fail(8, part)
            with site.cluster(1) as cluster:
                site.check(site.start(cluster, "a"))
                site.fill(cluster.nodes[0])
                fail(6, part)
                cluster.leave(*cluster.nodes)
        with site.cluster(1) as cluster:
            site.check(site.start(cluster, "a"))
    return f"{proxy.counts['refused']} refused requests, no key lost"


def undeletable(local: Site) -> str:
    """In a bucket that denies removals, saves succeed and a clean snapshot is outdated all the same."""
    with bucket.in_memory() as proxy:
        site, proxy.page_size, proxy.denies_delete = local.in_bucket(proxy), PAGE_SIZE, True
        run_once(site)
        with site.cluster(1, "--snapshot-max-age", "0") as cluster:
            site.check(site.start(cluster, "a"))
        site.expected = dict.fromkeys(site.expected)
        with site.cluster(1, "--snapshot-max-age", "0") as cluster:
            node = site.start(cluster, "a")[0]
            site.check([node])
            save(node)
            require("snapshot.not_removed" in node.log, "the denied removal is not logged")
            require(node.metrics()["snapshot_failing"] == 0, "it raises the alert")
    return "nothing comes back after a crash"


CASES = (unread, lost_members, two_clusters, mended, fences, shared_save, throttled, undeletable)
