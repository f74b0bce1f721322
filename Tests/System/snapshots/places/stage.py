"""What the cases share: a scratch folder, nodes with an environment, and gridctl."""

import subprocess
from collections.abc import Mapping, Sequence
from contextlib import closing
from dataclasses import dataclass
from pathlib import Path

from Tests.System.rig.cluster import Cluster
from Tests.System.rig.node import ANY_PORT, Host, Node, wait_for
from Tests.System.rig.resp import CheckError
from Tests.System.snapshots import bucket

URL = f"s3://{bucket.BUCKET}/a b/c+d"
KEYS = {"AWS_ACCESS_KEY_ID": bucket.KEY_ID, "AWS_SECRET_ACCESS_KEY": bucket.SECRET}


def require(condition: object, finding: str) -> None:
    if not condition:
        raise CheckError(finding)


def reaching(proxy: bucket.Proxy) -> dict[str, str]:
    """The variables that lead a program to the proxy, with static keys."""
    return KEYS | {"AWS_ENDPOINT_URL": proxy.url}


@dataclass(frozen=True)
class Stage:
    binaries: Path
    folder: Path
    key_count: int

    def cluster(self, *flags: str, url: str = URL) -> Cluster:
        common = ["--http-drain-delay", "0s", "--snapshot-interval", "0", "--local-address", ANY_PORT]
        return Cluster(1, [*common, "--snapshot-url", url, *flags])

    def launch(
        self, cluster: Cluster, variables: Mapping[str, str], name: str = "a", launcher: Sequence[str] = ()
    ) -> Node:
        words = ("/usr/bin/env", *(f"{key}={value}" for key, value in variables.items()), *launcher)
        node = cluster.launch(name, self.binaries, [], Host("127.0.0.1", words))
        cluster.nodes = [*cluster.nodes, node]
        return node

    def start(
        self, cluster: Cluster, variables: Mapping[str, str], name: str = "a", launcher: Sequence[str] = ()
    ) -> Node:
        node = self.launch(cluster, variables, name, launcher)
        wait_for(f"{name} to be ready", node.is_ready)
        return node

    def fill(self, node: Node) -> None:
        with closing(node.resp()) as client:
            client.store([f"key:{number}" for number in range(self.key_count)], b"value")

    def check(self, node: Node) -> None:
        with closing(node.resp()) as client:
            count = client.count_present(f"key:{number}" for number in range(self.key_count))
        require(count == self.key_count, f"{count} of {self.key_count} keys are back")

    def save(self, variables: Mapping[str, str], *flags: str) -> None:
        """Leaves a clean snapshot in the bucket."""
        with self.cluster(*flags) as cluster:
            self.fill(node := self.start(cluster, variables))
            cluster.leave(node)
            require("snapshot.saved" in node.log, "nothing was saved")

    def restore(self, variables: Mapping[str, str], *flags: str) -> None:
        with self.cluster(*flags) as cluster:
            self.check(self.start(cluster, variables))

    def control(self, variables: Mapping[str, str], command: str, *options: str) -> tuple[int, str]:
        """The exit status and the output of `gridctl snapshot`."""
        words = [str(self.binaries / "gridctl"), "snapshot", command, URL, *options]
        result = subprocess.run(
            words, capture_output=True, text=True, check=False, env=variables, timeout=120
        )
        return result.returncode, result.stdout + result.stderr


def save_now(node: Node) -> bool:
    """Whether a save succeeds."""
    before = node.metrics()["snapshot_saves_total"]
    with closing(node.resp()) as client:
        client.expect("Background saving started", "BGSAVE")
    wait_for("the save", lambda: not node.metrics()["snapshot_saving"])
    return node.metrics()["snapshot_saves_total"] > before
