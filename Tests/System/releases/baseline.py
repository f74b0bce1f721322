"""The previous release of gridcached, which the current build is compared with. It prints its folder."""

import argparse
import fcntl
import shutil
import subprocess
from pathlib import Path

from Tests.System.rig.resp import CheckError

REPOSITORY = Path(__file__).resolve().parents[3]
PREVIOUS_COMMIT = (REPOSITORY / ".ci/releases").read_text().split()[-1]


def add_option(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "--baseline", type=Path, help="the folder of the older gridcached (default: build it from git)"
    )


def build(commit: str = PREVIOUS_COMMIT) -> Path:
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
    print(build())
