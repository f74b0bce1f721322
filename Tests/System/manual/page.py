"""Reads the commands and code blocks of the pages that a new user follows."""

import re
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
README = Path("README.md")
GETTING_STARTED = Path("Sources/GridCache/GridCache.docc/GettingStarted.md")

FENCED_BLOCK = re.compile(
    r"(?:<!-- quotes: (?P<source>[^#\s]+)#\S+ -->\s*)?"
    r"^ *(?P<fence>```+|~~~+)(?P<language>.*)\n(?P<code>(?:.*\n)*?) *(?P=fence)$",
    re.MULTILINE,
)


class PageError(Exception):
    """A page says something that is untested or untrue."""


@dataclass(frozen=True)
class Command:
    """A line of a shell block. Its comment documents the output in double quotes: `# prints "OK"`."""

    place: str
    text: str
    output: tuple[str, ...]

    def check(self, status: int, output: str) -> None:
        """Requires success, and each documented text as whole words, in order."""
        pattern = ".*".join(rf"(?<!\S){re.escape(text)}(?!\S)" for text in self.output)
        if status != 0 or not re.search(pattern, output, re.DOTALL):
            raise PageError(
                f"{self.place}: `{self.text}` should succeed and print {list(self.output)}; "
                f"it exited with status {status} and printed:\n{output}"
            )


@dataclass(frozen=True)
class Block:
    """A fenced code block."""

    page: Path
    line: int
    language: str
    code: str
    source: Path | None
    """The compiled example that the block quotes."""
    prose: str
    """The text between the previous block and this one."""

    @property
    def place(self) -> str:
        return f"{self.page}:{self.line}"

    @property
    def is_manifest(self) -> bool:
        return self.language == "swift" and ".package(" in self.code

    @property
    def commands(self) -> list[Command]:
        if self.language != "sh":
            return []
        parts = (line.partition(" # ") for line in self.code.splitlines())
        return [
            Command(f"{self.page}:{number}", text.strip(), tuple(re.findall(r'"([^"]*)"', comment)))
            for number, (text, _, comment) in enumerate(parts, self.line + 1)
            if text.strip()
        ]


@dataclass(frozen=True)
class Page:
    path: Path
    text: str

    @staticmethod
    def read(path: Path) -> "Page":
        return Page(path, (ROOT / path).read_text())

    @property
    def blocks(self) -> list[Block]:
        blocks = []
        end = 0
        for match in FENCED_BLOCK.finditer(self.text):
            line = self.text.count("\n", 0, match.start("fence")) + 1
            source = Path(match["source"]) if match["source"] else None
            prose = self.text[end : match.start()]
            blocks.append(Block(self.path, line, match["language"].strip(), match["code"], source, prose))
            end = match.end()
        return blocks

    @property
    def commands(self) -> list[Command]:
        return [command for block in self.blocks for command in block.commands]

    @property
    def prose(self) -> str:
        return FENCED_BLOCK.sub("", self.text)
