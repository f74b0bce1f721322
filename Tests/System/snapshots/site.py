"""Clusters that follow one another at one snapshot URL."""

import json
import random
import subprocess
import threading
import time
from collections.abc import Sequence
from contextlib import closing
from pathlib import Path
from typing import Any

from Tests.System.rig.cluster import Cluster
from Tests.System.rig.node import ANY_PORT, LOOPBACK, Node, wait_for
from Tests.System.rig.resp import CheckError, Command
from Tests.System.snapshots import bucket

# Keys of the kinds before are deleted, expired, invalidated or never written.
FIRST_LIVE_KIND = 4


def require(condition: object, finding: str) -> None:
    if not condition:
        raise CheckError(finding)


class Site:
    """Clusters that follow one another at one snapshot URL, and what they should hold."""

    def __init__(
        self, binaries: Path, key_count: int, seed: int, url: str, access: Sequence[str] = ()
    ) -> None:
        self.binaries, self.key_count, self.url, self.access = binaries, key_count, url, list(access)
        self.place = ["--snapshot-url", url, *(word.replace("--", "--snapshot-", 1) for word in access)]
        self.chance = random.Random(seed)
        self.expected: dict[str, bytes | None] = {}
        self.cluster_name: str | None = None

    def in_bucket(self, proxy: bucket.Proxy, prefix: str = "cache") -> "Site":
        """A site behind the proxy, whose credentials lie beside this one's folder."""
        credentials = self.folder.with_name("credentials")
        credentials.write_text(f"aws_access_key_id={bucket.KEY_ID}\naws_secret_access_key={bucket.SECRET}\n")
        credentials.chmod(0o600)
        access = ["--endpoint", proxy.url, "--credentials-file", str(credentials)]
        return Site(self.binaries, self.key_count, 1, f"s3://{bucket.BUCKET}/{prefix}", access)

    def cluster(self, copies: int, *flags: str) -> Cluster:
        drain = [] if "--http-drain-delay" in flags else ["--http-drain-delay", "0s"]
        return Cluster(copies, [*drain, *flags], self.cluster_name)

    def start(self, cluster: Cluster, names: str) -> list[Node]:
        """Starts a node for each letter, all at once and without seeds."""
        nodes = [
            cluster.launch(name, self.binaries, ["--local-address", ANY_PORT, *self.place], LOOPBACK)
            for name in names
        ]
        cluster.nodes = [*cluster.nodes, *nodes]
        for node in nodes:
            wait_for(f"{node.name} to be ready", node.is_ready)
        cluster.settle()
        return nodes

    def fill(self, node: Node) -> None:
        commands: list[Command] = []
        for number in range(self.key_count):
            key, value = (
                f"key:{number}",
                self.chance.randbytes(self.chance.choice([10, 100, 300])).hex().encode(),
            )
            kind = number % 10
            self.expected[key] = value if kind >= FIRST_LIVE_KIND else None
            kinds: list[list[Command]] = [
                [("SET", key, value), ("DEL", key)],
                [("SET", key, value, "PX", 300)],
                [("TAG.SET", key, value, "TAGS", "gone")],
                [],
                [("TAG.SET", key, value, "TAGS", "kept")],
                [("SET", key, value, "EX", 100_000)],
                [("SET", key, value)],
            ]
            commands += kinds[min(kind, len(kinds) - 1)]
        with closing(node.resp()) as client:
            client.pipeline([*commands, ("TAG.INVALIDATE", "gone")])
        time.sleep(0.3)

    def differences(self, node: Node) -> tuple[int, int]:
        """How many keys are missing, and how many have what they should not."""
        with closing(node.resp()) as client:
            pairs = list(
                zip(
                    client.pipeline(("GET", key) for key in self.expected),
                    self.expected.values(),
                    strict=True,
                )
            )
        return (
            sum(found is None and wanted is not None for found, wanted in pairs),
            sum(found is not None and found != wanted for found, wanted in pairs),
        )

    def check(self, nodes: Sequence[Node]) -> None:
        for node in nodes:
            require(
                (found := self.differences(node)) == (0, 0), f"{node.name}: {found} keys missing and wrong"
            )

    def control(
        self, command: str, *options: str, output: int = subprocess.PIPE
    ) -> subprocess.CompletedProcess[str]:
        words = [str(self.binaries / "gridctl"), "snapshot", command, self.url, *self.access, *options]
        return subprocess.run(
            words, stdout=output, stderr=subprocess.PIPE, text=True, check=False, env={}, timeout=600
        )

    def listing(self) -> list[dict[str, Any]]:
        return list(json.loads(self.control("list", "-o", "json").stdout))

    def stop_under_load(self, cluster: Cluster) -> None:
        """Stops all nodes together, while a client of each writes; what was acknowledged is expected."""

        def write(node: Node) -> None:
            try:
                with closing(node.resp()) as client:
                    for number in range(1_000_000):
                        client.expect("OK", "SET", key := f"late:{node.name}:{number}", key)
                        self.expected[key] = key.encode()
            except (CheckError, OSError):
                return

        writers = [threading.Thread(target=write, args=[node]) for node in cluster.nodes]
        for writer in writers:
            writer.start()
        time.sleep(0.2)
        cluster.leave(*cluster.nodes)
        for writer in writers:
            writer.join()

    @property
    def folder(self) -> Path:
        return Path(self.url.removeprefix("file://"))


def save(node: Node) -> None:
    count = node.metrics()["snapshot_saves_total"]
    with closing(node.resp()) as client:
        client.expect("Background saving started", "BGSAVE")
    wait_for(
        "the save", lambda: (m := node.metrics())["snapshot_saves_total"] > count and not m["snapshot_saving"]
    )
