"""Builds and runs an app that depends on GridCache by git URL: a release with QUIC, and a branch without.

Usage: consumer.py CLONE FOLDER with-quic|without-quic|plan. The last only plans the build of the release.
"""

import contextlib
import subprocess
import sys
from pathlib import Path

from Tests.System.manual.coverage_rules import CONSUMER
from Tests.System.manual.page import GETTING_STARTED, README, Page, PageError
from Tests.System.manual.terminal import Terminal

PLACEHOLDER = "file:///path/to/gridcache"
REQUIREMENT = 'branch: "main"'
RELEASE = 'from: "0.5.0"'
WITHOUT_QUIC = ", traits: []"
PROGRAMS = ("gridcached", "gridctl", "gridsim", "gridbench")
TIMEOUT_IN_SECONDS = 550


def manifest(pages: list[Page]) -> str:
    """The complete manifest; every other manifest snippet must consist of its lines."""
    blocks = [block for page in pages for block in page.blocks if block.is_manifest]
    complete = max(blocks, key=lambda block: len(block.code))
    lines = {line.strip() for line in complete.code.splitlines()}
    for block in blocks:
        for line in block.code.splitlines():
            if line.strip() not in lines:
                raise PageError(
                    f"{block.place}: no test builds `{line}`, which {complete.place} does not have"
                )
    for text in [PLACEHOLDER, REQUIREMENT, WITHOUT_QUIC]:
        if text not in complete.code:
            raise PageError(f"{complete.place}: the manifest lacks {text}")
    if not any(RELEASE in page.prose for page in pages):
        raise PageError(f"no page says `{RELEASE}`, which the test builds with")
    return complete.code


def write_app(page: Page, package: str, folder: Path) -> None:
    """Makes the first example of `page` the app of the manifest `package`."""
    sources = folder / "Sources/App"
    sources.mkdir(parents=True)
    (folder / "Package.swift").write_text(package)
    (sources / "main.swift").write_text(next(block.code for block in page.blocks if block.source))


def check_plan(folder: Path) -> None:
    plan = subprocess.check_output(["swift", "build", "--print-manifest-job-graph"], cwd=folder, text=True)
    if "GridCache.build" not in plan:
        raise PageError(f"the plan of the app in {folder} lacks the library")
    if planned := [program for program in PROGRAMS if f"/{program}.build/" in plan]:
        raise PageError(f"the plan of the app in {folder} has {', '.join(planned)}")


def run_app(page: Page, folder: Path, has_quic: bool) -> None:
    subprocess.run(["swift", "build", "--quiet"], cwd=folder, check=True)
    command = next(command for command in page.commands if command.text == CONSUMER)
    with contextlib.closing(Terminal(command, folder, TIMEOUT_IN_SECONDS)) as terminal:
        terminal.finish()
    libraries = subprocess.check_output(["ldd", folder / ".build/debug/App"], text=True)
    if ("ngtcp2" in libraries) != has_quic:
        raise PageError(f"the app in {folder} links the wrong libraries:\n{libraries}")
    print(f"{command.place}: {command.text} ({folder.name})", flush=True)


def main() -> None:
    clone, variant = Path(sys.argv[1]).resolve(), sys.argv[3]
    folder, has_quic = Path(sys.argv[2], variant), variant != "without-quic"
    page = Page.read(GETTING_STARTED)
    package = manifest([Page.read(README), page]).replace(PLACEHOLDER, clone.as_uri())
    release = package.replace(REQUIREMENT, RELEASE).replace(WITHOUT_QUIC, "")
    write_app(page, release if has_quic else package, folder)
    check_plan(folder)
    if variant != "plan":
        run_app(page, folder, has_quic)


if __name__ == "__main__":
    try:
        main()
    except PageError as error:
        sys.exit(str(error))
