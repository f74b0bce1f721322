"""The released gridcached that the current build is compared with."""

import argparse
import shutil
import subprocess
from pathlib import Path

from Tests.System.rig.resp import CheckError

COMMIT = "7e39767"
REPOSITORY = Path(__file__).resolve().parents[3]


def add_option(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "--baseline", type=Path, help=f"the folder of the older gridcached (default: build {COMMIT} from git)"
    )


def build() -> Path:
    """Builds the release below .build, unless that was done before; returns the folder of its binaries."""
    sources = REPOSITORY / ".build" / f"baseline-{COMMIT}"
    binaries = sources / ".build" / "release"
    if (binaries / "gridcached").exists():
        return binaries
    archive = subprocess.run(["git", "-C", REPOSITORY, "archive", COMMIT], capture_output=True, check=False)
    if archive.returncode != 0:
        raise CheckError(f"git has no commit {COMMIT}; fetch the whole history, or pass --baseline")
    shutil.rmtree(sources, ignore_errors=True)
    sources.mkdir(parents=True)
    subprocess.run(["tar", "-x", "-C", sources], input=archive.stdout, check=True)
    subprocess.run(
        ["swift", "build", "--configuration", "release", "--product", "gridcached"], cwd=sources, check=True
    )
    return binaries
