"""The options and the exit status that all cluster checks share."""

import argparse
import signal
import sys
from collections.abc import Callable
from pathlib import Path
from typing import NoReturn

from Tests.System.rig.resp import CheckError


def positive(text: str) -> int:
    if (number := int(text)) < 1:
        raise argparse.ArgumentTypeError(f"{number} is not positive")
    return number


def bare_parser(description: str | None) -> argparse.ArgumentParser:
    """A parser whose usage line names the module that runs, not its file."""
    spec = sys.modules["__main__"].__spec__
    return argparse.ArgumentParser(
        prog=f"python3 -B -m {spec.name.removesuffix('.__main__')}" if spec else None,
        description=description,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )


def options(description: str | None, operations: int, counted: str) -> argparse.ArgumentParser:
    parser = bare_parser(description)
    parser.add_argument("--binaries", type=Path, required=True, help="the folder of the gridcached to check")
    parser.add_argument(
        "--operations", type=positive, default=operations, help=f"{counted} (default: %(default)s)"
    )
    parser.add_argument("--seed", type=int, default=1, help="of the random load (default: %(default)s)")
    return parser


def run(check: Callable[[], list[str]]) -> NoReturn:
    """Runs a check that returns its findings; the exit status is 0 when there are none."""
    # An exception unwinds the `with` blocks, which end the nodes.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))
    try:
        findings = check()
    except (CheckError, OSError) as failure:
        findings = [f"{type(failure).__name__}: {failure}"]
    for finding in findings:
        print("FAILED:", finding)
    if not findings:
        print("passed")
    sys.exit(1 if findings else 0)
