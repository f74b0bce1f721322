"""Decides which test runs each command and block of a page, and rejects a page with one that none runs."""

import re

from Tests.System.manual.page import ROOT, Block, Command, Page, PageError

SERVERS = (".ci/node", "swift run TwoMembers ")
"""Commands that the reader runs in a terminal of their own."""

CLIENTS = ("redis-cli ", "swift run ", ".ci/program ")
"""Commands that the reader waits for."""

CONSUMER = "swift run App"
"""Run by consumer.py, in the reader's own package."""

RUN_BY_SCRIPT = {
    ".ci/test": ".ci/run",
    ".ci/package": ".ci/full/91-install",
    "apt-get install ./.build/debian/gridcache_*.deb": ".ci/full/91-install",
}
"""Commands that walkthrough.py cannot run, and the script that runs each of them verbatim."""

WRAPPED = {"swift run -c release gridcached", "swift test"}
"""The SwiftPM commands that the README names beside `.ci/node` and `.ci/test`."""


def is_in_walkthrough(command: Command) -> bool:
    return command.text.startswith(SERVERS + CLIENTS) and command.text != CONSUMER


def check_coverage(page: Page) -> None:
    for block in page.blocks:
        if block.language == "sh":
            for command in block.commands:
                check_command(command)
        elif block.language != "swift":
            raise PageError(f"{block.place}: no test runs this block; its language must be sh or swift")
        elif not block.is_manifest:
            check_snippet(block, page)
    check_prose(page)


def check_command(command: Command) -> None:
    if script := RUN_BY_SCRIPT.get(command.text):
        lines = (ROOT / script).read_text().splitlines()
        if not any(command.text in line for line in lines if not line.lstrip().startswith("#")):
            raise PageError(f"{command.place}: {script} does not run `{command.text}`")
    elif not command.text.startswith(SERVERS + CLIENTS):
        raise PageError(
            f"{command.place}: no test runs `{command.text}`; see Tests/System/manual/coverage_rules.py"
        )
    elif not command.output and not command.text.startswith(".ci/node"):
        raise PageError(f'{command.place}: document the output of `{command.text}`, as in # prints "OK"')


def check_snippet(block: Block, page: Page) -> None:
    """The house rules compare a quotation with its example; here the page must also run that example."""
    if block.source is None:
        raise PageError(f"{block.place}: no test runs this snippet; quote it from Sources/Examples")
    run = ["swift", "run", block.source.parent.name]
    if not any(command.text.split()[:3] == run for command in page.commands):
        raise PageError(f"{block.place}: no test runs this snippet; add `{' '.join(run)}` to the page")


def check_prose(page: Page) -> None:
    if indented := re.search(r"\n\n(?: {4}|\t)(.*)", page.prose):
        raise PageError(f"{page.path}: no test runs the indented block `{indented[1]}`; use a fence")
    commands = {command.text for command in page.commands}
    programs = r"swift|redis-cli|gridcached|gridctl|gridsim|apt-get|git|curl|sudo|\.ci/[\w/-]+"
    for inline in re.findall(rf"`((?:{programs}) [^`]+)`", page.prose):
        if inline not in commands | WRAPPED:
            raise PageError(f"{page.path}: no test runs the inline command `{inline}`; put it in a block")
