"""The releases of gridcached that the current build is compared with. As a program, it builds those named."""

import argparse
import fcntl
import shutil
import subprocess
import sys
from pathlib import Path

from Tests.System.rig.resp import CheckError

REPOSITORY = Path(__file__).resolve().parents[3]
COMMITS = [line.split()[1] for line in (REPOSITORY / ".ci/releases").read_text().splitlines()]
"""Oldest first."""


def add_option(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "--baseline", type=Path, help="the folder of the older gridcached (default: build it from git)"
    )


def version(binaries: Path) -> str:
    command = [str(binaries / "gridcached"), "--version"]
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout.split()[-1]


def is_at_least(binaries: Path, major: int, minor: int) -> bool:
    return [int(part) for part in version(binaries).split(".")] >= [major, minor]


def build(commit: str) -> Path:
    """Builds a release below .build, unless that was done before; returns the folder of its binaries."""
    sources = REPOSITORY / ".build" / f"baseline-{commit}"
    binaries = sources / ".build" / "release"
    sources.parent.mkdir(exist_ok=True)
    # Steps that run side by side may need the same release.
    with sources.with_suffix(".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (binaries / "gridcached").exists():
            build_from_git(commit, sources)
    return binaries


def build_from_git(commit: str, sources: Path) -> None:
    archive = subprocess.run(["git", "-C", REPOSITORY, "archive", commit], capture_output=True, check=False)
    if archive.returncode != 0:
        raise CheckError(f"git has no commit {commit}; fetch the whole history, or pass --baseline")
    shutil.rmtree(sources, ignore_errors=True)
    sources.mkdir(parents=True)
    subprocess.run(["tar", "-x", "-C", sources], input=archive.stdout, check=True)
    flags = ["--configuration", "release", "-debug-info-format", "none", "--product", "gridcached"]
    subprocess.run(["swift", "build", *flags], cwd=sources, check=True)


if __name__ == "__main__":
    for named in sys.argv[1:]:
        build(named)
