"""Stops, kills and restarts real nodes that keep snapshots in a folder or in S3, and reads every key back."""

import shutil
import subprocess
import tempfile
import time
from collections.abc import Callable
from contextlib import closing
from pathlib import Path

from Tests.System.rig import program
from Tests.System.rig.node import LOOPBACK, wait_for
from Tests.System.rig.resp import CheckError
from Tests.System.snapshots import bucket, mishaps, pods
from Tests.System.snapshots.site import Site, require, save

KILL_COUNT = 100
MINIMUM_FAULT_COUNT = 20
MEMORY_ALLOWANCE = 48 << 20


def resize(site: Site) -> str:
    """Three nodes stop together under load; two others with one copy follow, and four more with two."""
    with site.cluster(2) as cluster:
        site.fill(site.start(cluster, "abc")[0])
        site.stop_under_load(cluster)
    require(site.control("verify").returncode == 0, "the snapshot is not sound")
    live_count = sum(value is not None for value in site.expected.values())
    require(len(site.control("export").stdout.splitlines()) >= live_count, "the export lacks entries")
    with Path("/dev/full").open("wb") as full:
        for command in "export", "list":
            ended = site.control(command, output=full.fileno())
            require(ended.returncode == 1 and "No space" in ended.stderr, f"{command} ignores a full disk")
    with site.cluster(1) as cluster:
        nodes = site.start(cluster, "xy")
        site.check(nodes)
        shares = [int(node.metrics()["snapshot_restored_entries_total"]) for node in nodes]
        require(max(shares) < 0.7 * live_count, f"the nodes have restored {shares} of {live_count} entries")
        site.stop_under_load(cluster)
    with site.cluster(2) as cluster:
        nodes = site.start(cluster, "klmn")
        site.check(nodes[:2])
        with closing(nodes[0].resp()) as client:
            require(99_000 < int(str(client.call("TTL", "key:5"))) < 100_000, "an expiry has changed")
            client.call("TAG.INVALIDATE", "kept")
            client.expect(None, "GET", "key:4")
    return f"{live_count} live keys, restored in shares of {shares}"


def rejoin(site: Site) -> str:
    """Keys are deleted after a snapshot; a node that is killed and started again brings none back."""
    with site.cluster(2) as cluster:
        nodes = site.start(cluster, "abc")
        site.fill(nodes[0])
        save(nodes[1])
        deleted = list(site.expected)[::3]
        with closing(nodes[0].resp()) as client:
            client.pipeline(("DEL", key) for key in deleted)
        site.expected |= dict.fromkeys(deleted)
        time.sleep(1)
        cluster.kill(nodes[0])
        site.check(site.start(cluster, "a"))
        # With a copy of the folder that names no member, it restores alone, and is found by the others later.
        copy = site.folder.with_name("copy")
        shutil.copytree(site.folder, copy, ignore=shutil.ignore_patterns("members", "*.partial"))
        address = nodes[1].address
        cluster.kill(nodes[1])
        wait_for("the death", lambda: nodes[2].metrics()['members{state="dead"}'] > 0)
        flags = ["--local-address", address, "--snapshot-url", f"file://{copy}", "--snapshot-interval", "0"]
        stranger = cluster.launch("b", site.binaries, flags, LOOPBACK)
        cluster.nodes = [*cluster.nodes, stranger]
        cluster.settle()
        site.check(cluster.nodes)
        was_restored = "snapshot.restoring" in stranger.log
    return f"{len(deleted)} deleted keys stay deleted; the lone node had restored: {was_restored}"


def kill(site: Site) -> str:
    """A node is killed at random moments of saves; it always starts with a whole snapshot."""
    keys = [f"key:{number}" for number in range(min(site.key_count, 20_000))]
    (written, duration, interrupted_count) = (-1, 0.0, 0)
    for round_number in range(KILL_COUNT + 1):
        with (
            site.cluster(1, "--snapshot-keep", "1") as cluster,
            closing(site.start(cluster, "a")[0].resp()) as client,
        ):
            if written >= 0:
                values = set(client.pipeline(("GET", key) for key in keys))
                require(values in ({b"%d" % written}, {b"%d" % (round_number - 1)}), f"restored {values}")
                interrupted_count += values != {b"%d" % (round_number - 1)}
                written = round_number - 1 if values == {b"%d" % (round_number - 1)} else written
            client.store(keys, b"%d" % round_number)
            began = time.monotonic()
            if written < 0:
                save(cluster.nodes[0])
                (written, duration) = (0, time.monotonic() - began)
            else:
                client.call("BGSAVE")
                time.sleep(site.chance.uniform(0, duration * 1.2))
            cluster.kill(cluster.nodes[0])
        require(site.control("verify").returncode == 0, f"the snapshot is damaged after kill {round_number}")
    require(interrupted_count > KILL_COUNT // 4, f"only {interrupted_count} kills have interrupted a save")
    return f"{interrupted_count} of {KILL_COUNT} kills interrupted a save"


def damage(site: Site) -> str:
    """Damaged parts are named and skipped; a newer format is left alone."""
    with site.cluster(1) as cluster:
        site.fill(site.start(cluster, "a")[0])
        cluster.leave(*cluster.nodes)
    flipped, cut, removed = sorted((site.folder / "parts").iterdir())[:3]
    content = bytearray(flipped.read_bytes())
    content[len(content) // 2] ^= 1
    flipped.write_bytes(content)
    cut.write_bytes(cut.read_bytes()[:-9])
    removed.unlink()
    verdict = site.control("verify")
    with site.cluster(1) as cluster:
        node = site.start(cluster, "a")[0]
        for part in (flipped, cut, removed):
            require(part.name in node.log and part.name in verdict.stdout, f"{part.name} is not named")
        missing, wrong = site.differences(node)
        require(
            verdict.returncode == 1 and wrong == 0 and 0 < missing < site.key_count / 20,
            f"{missing}, {wrong}",
        )
        cluster.leave(node)
    require(site.control("verify").returncode == 0, "the next snapshot refers to a damaged part")
    manifest = max((site.folder / "manifests").iterdir())
    manifest.write_bytes(manifest.read_bytes().replace(b"GRIDSNAP\0\1", b"GRIDSNAP\0\2", 1))
    before = {path: path.read_bytes() for path in site.folder.rglob("*") if path.is_file()}
    with site.cluster(1, "--snapshot-interval", "1s") as cluster:
        node = site.start(cluster, "a")[0]
        time.sleep(2)
        require(
            "format version 2" in node.log and node.metrics()["snapshot_failing"],
            "a newer format is not named",
        )
        cluster.leave(node)
    require(
        before == {path: path.read_bytes() for path in site.folder.rglob("*") if path.is_file()},
        "it was changed",
    )
    return f"{missing} keys of three damaged parts are missing"


def shrink(site: Site) -> str:
    """A cluster that only reads a snapshot restores it into a fraction of the memory that it needs."""
    with site.cluster(1) as cluster, closing(site.start(cluster, "a")[0].resp()) as client:
        site.expected = {f"key:{number}": site.chance.randbytes(2_000) for number in range(100_000)}
        client.pipeline(("SET", key, value or b"") for key, value in site.expected.items())
        cluster.leave(*cluster.nodes)
    before = sorted(site.folder.rglob("*"))
    site.place = ["--snapshot-source-url", site.url]
    with site.cluster(1, "--storage-max-memory-mb", "32") as cluster:
        node = site.start(cluster, "a")[0]
        peak, (missing, wrong) = node.peak_resident_bytes(), site.differences(node)
        require(peak < 1.1 * (32 << 20) + MEMORY_ALLOWANCE, f"the node has taken {peak >> 20} MiB")
        require(wrong == 0 and missing < 90_000, f"{missing} keys are missing, {wrong} wrong")
        cluster.leave(node)
    require(before == sorted(site.folder.rglob("*")), "the source was changed")
    return f"200 MB into 32 MiB: {100_000 - missing} keys, {peak >> 20} MiB resident at most"


def full_disk(site: Site) -> str:
    """A full disk raises the alert, spares the last snapshot and never stops the cache."""
    site.folder.mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=2m", "none", str(site.folder)], check=True)
    try:
        with site.cluster(1, "--snapshot-interval", "1s") as cluster:
            node = site.start(cluster, "a")[0]
            with closing(node.resp()) as client:
                client.expect("OK", "SET", "small", "value")
                wait_for("a save", lambda: node.metrics()["snapshot_saves_total"] > 1)
                client.pipeline(("SET", f"large:{n}", site.chance.randbytes(10_000)) for n in range(1_000))
                wait_for("the alert", lambda: node.metrics()["snapshot_failing"] == 1)
                require(
                    "No space left" in node.log and node.is_ready(), "the node is not ready, or says nothing"
                )
                require(site.control("verify").returncode == 0, "the last snapshot is damaged")
                client.expect("OK", "FLUSHALL")
            wait_for("the end of the alert", lambda: node.metrics()["snapshot_failing"] == 0)
    finally:
        subprocess.run(["umount", str(site.folder)], check=True)
    return "alerted and recovered"


def through_s3(weed: Path) -> Callable[[Site], str]:
    def s3(local: Site) -> str:
        """The same through SeaweedFS, with short pages, 503s and cut connections; then without the server."""
        local.folder.mkdir()
        with bucket.seaweed(weed, local.folder, local.chance.getrandbits(32)) as proxy:
            site = local.in_bucket(proxy, "a b/c+d")
            proxy.failure_rate = 0.1
            outcome = resize(site)
            require(
                min(proxy.counts[name] for name in ("503", "cut before", "cut within", "pages"))
                > MINIMUM_FAULT_COUNT,
                f"{proxy.counts}",
            )
        with site.cluster(1) as cluster, closing(site.start(cluster, "a")[0].resp()) as client:
            client.expect("OK", "SET", "key", "value")
            require(
                cluster.nodes[0].metrics()["snapshot_failing"] == 1, "an unreachable bucket raises no alert"
            )
            cluster.leave(*cluster.nodes)
        return f"{outcome}; {dict(proxy.counts)}"

    return s3


def main() -> list[str]:
    parser = program.options(__doc__, 100_000, "keys of each case")
    parser.add_argument("--weed", type=Path, required=True, help="the program of SeaweedFS")
    parser.add_argument("cases", nargs="*", help="the names of the cases (default: all)")
    options = parser.parse_args()
    findings = []
    basic = (resize, rejoin, kill, damage, shrink, full_disk, through_s3(options.weed))
    for case in (*basic, *mishaps.CASES, *pods.CASES):
        if options.cases and case.__name__ not in options.cases:
            continue
        with tempfile.TemporaryDirectory(prefix="gridcache-") as folder:
            site = Site(options.binaries, options.operations, options.seed, f"file://{folder}/snapshots")
            began = time.monotonic()
            try:
                print(f"{case.__name__}: {case(site)} ({time.monotonic() - began:.0f} s)", flush=True)
            except CheckError as failure:
                findings.append(f"{case.__name__}: {failure}")
    return findings


if __name__ == "__main__":
    program.run(main)
