"""One run of one case: its clusters, figures and findings."""

import argparse
import random
import secrets
import tempfile
from collections.abc import Sequence
from contextlib import ExitStack, closing
from pathlib import Path

from Tests.System.faults.trial import Trial, Variant
from Tests.System.rig.cluster import Cluster
from Tests.System.rig.network import Network, Sandbox
from Tests.System.rig.node import Node
from Tests.System.rig.resp import RESPClient


class Stage(ExitStack):
    """Whatever a case starts ends with the `with` block."""

    def __init__(self, sandbox: Sandbox, options: argparse.Namespace, seed: int) -> None:
        super().__init__()
        self.binaries: Path = options.binaries.resolve()
        self.transports: Sequence[str] = [options.transport] if options.transport else ["quic", "tcp"]
        self.cut_seconds: int = options.cut_seconds
        self.dice = random.Random(seed)
        self.findings: list[str] = []
        self._sandbox, self._seed = sandbox, seed

    def cluster(self, count: int = 4, flags: Sequence[str] = (), *, copies: int = 2) -> Cluster:
        """A settled cluster on loopback."""
        cluster = self.enter_context(Cluster(copies, flags))
        cluster.start(self.binaries, count)
        return cluster

    def trial(self, transport: str) -> Trial:
        """Five hosts with a network between them, as in the fault suite."""
        return Trial(self._sandbox, self.binaries, Variant(transport, "room", self._seed))

    def network(self, names: Sequence[str]) -> Network:
        """A host for each name."""
        return self.enter_context(self._sandbox.network(names))

    def client(self, node: Node) -> RESPClient:
        return self.enter_context(closing(node.resp()))

    def temporary_file(self, text: str) -> str:
        """The path of a file that only its owner can read."""
        file = self.enter_context(tempfile.NamedTemporaryFile("w", prefix="gridcache-"))  # noqa: SIM115
        file.write(text)
        file.flush()
        return file.name

    def secret(self) -> Sequence[str]:
        """The flags that authenticate members, which a cluster with users needs."""
        return ["--network-secret-file", self.temporary_file(secrets.token_hex(32))]

    def vary(self, nominal: int) -> int:
        """Seed 1 gives the nominal size; others give 0.7 to 1.5 times that."""
        return nominal if self._seed == 1 else round(nominal * self.dice.uniform(0.7, 1.5))

    def report(self, figure: str, *, holds: bool = True) -> None:
        print(f"    {figure}{'' if holds else '  <- wrong'}", flush=True)
        if not holds:
            self.findings.append(figure)
