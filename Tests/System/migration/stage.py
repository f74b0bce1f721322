"""A cluster to import into, and the ways to run gridctl against it."""

import json
import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from Tests.System.rig.cluster import Cluster
from Tests.System.rig.resp import CheckError, RESPClient

# A live import takes the time before it asks for a TTL.
LIVE_SLACK_MILLISECONDS = 30_000


def require(what: str, found: object, expected: object) -> None:
    if found != expected:
        raise CheckError(f"{what}: {found!r}, not {expected!r}")


@dataclass(frozen=True)
class Stage:
    binaries: Path
    # The program of the source.
    program: Path
    cluster: Cluster
    folder: Path

    def resp(self, database: int = 0) -> RESPClient:
        """A client of another node than the one that imports."""
        return self.cluster.nodes[-1].resp(database)

    def command(self, source: object, *flags: str, port: int | None = None) -> list[str]:
        target = f"127.0.0.1:{port or self.cluster.nodes[0].port('resp')}"
        return [str(self.binaries / "gridctl"), "import", str(source), "--target", target, *flags]

    def run(self, source: object, *flags: str, status: int = 0, port: int | None = None) -> str:
        ended = subprocess.run(
            self.command(source, *flags, port=port), capture_output=True, timeout=300, check=False
        )
        output = (ended.stdout if status == 0 else ended.stdout + ended.stderr).decode()
        require(f"the exit status after {output}{ended.stderr!r}", ended.returncode, status)
        return output

    def omissions(self, source: object, *flags: str) -> dict[str, Any]:
        """The names, or else the count, of what was left out, by reason."""
        command = self.command(source, "-o", "json", *flags)
        ended = subprocess.run(command, capture_output=True, timeout=300, check=False)
        summary = json.loads(ended.stdout or "{}")
        require(f"completeness after {ended.stdout!r}{ended.stderr!r}", summary.get("complete"), True)
        omitted = {
            row["reason"]: sorted(example.get("name", "") for example in row["examples"]) or row["count"]
            for row in summary["omissions"]
        }
        is_key_lost = bool(omitted.keys() & {"unsupported_type", "too_large", "invalid_key", "no_database"})
        require(f"the exit status after {ended.stdout!r}{ended.stderr!r}", ended.returncode, int(is_key_lost))
        return omitted

    def refuses(self, text: str, source: object, *flags: str, port: int | None = None) -> str:
        if text not in (output := self.run(source, *flags, status=1, port=port)):
            raise CheckError(f"{text!r} is not in {output!r}")
        return output
