"""Builds and runs an app that depends on GridCache by git URL: a release with QUIC, and a branch without.

Usage: consumer.py CLONE FOLDER. The apps are created in FOLDER.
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


def run_app(page: Page, package: str, folder: Path, has_quic: bool) -> None:
    """Runs the first example of `page` as the app of the manifest `package`."""
    sources = folder / "Sources/App"
    sources.mkdir(parents=True)
    (folder / "Package.swift").write_text(package)
    (sources / "main.swift").write_text(next(block.code for block in page.blocks if block.source))
    command = next(command for command in page.commands if command.text == CONSUMER)
    with contextlib.closing(Terminal(command, folder, TIMEOUT_IN_SECONDS)) as terminal:
        terminal.finish()
    libraries = subprocess.check_output(["ldd", folder / ".build/debug/App"], text=True)
    if ("ngtcp2" in libraries) != has_quic:
        raise PageError(f"the app in {folder} links the wrong libraries:\n{libraries}")
    print(f"{command.place}: {command.text} ({folder.name})", flush=True)


def main() -> None:
    clone, folder = Path(sys.argv[1]).resolve(), Path(sys.argv[2])
    page = Page.read(GETTING_STARTED)
    package = manifest([Page.read(README), page]).replace(PLACEHOLDER, clone.as_uri())
    release = package.replace(REQUIREMENT, RELEASE).replace(WITHOUT_QUIC, "")
    run_app(page, release, folder / "with-quic", has_quic=True)
    run_app(page, package, folder / "without-quic", has_quic=False)


if __name__ == "__main__":
    try:
        main()
    except PageError as error:
        sys.exit(str(error))
