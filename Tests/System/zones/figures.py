"""What the cases measure, the bounds that it must keep, and the table of it all."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace

MAXIMUM_ATTEMPTS = 3


@dataclass(frozen=True)
class Figure:
    name: str
    value: float
    unit: str = ""
    # The value must be less. Without a bound, the figure only informs.
    below: float | None = None
    # What tells more about a broken bound.
    detail: str = ""
    attempts: int = 1

    @property
    def is_broken(self) -> bool:
        return self.below is not None and self.value >= self.below

    @property
    def finding(self) -> str:
        assert self.below is not None
        unit = f" {self.unit}".rstrip()
        bound = "must be 0" if self.below == 1 and not unit else f"must be below {self.below:g}{unit}"
        return f"{self.name}: {_number(self.value)}{unit}, {bound}" + (self.detail and f"; {self.detail}")


def none_of(name: str, examples: Sequence[str]) -> Figure:
    """A count that must be 0."""
    return Figure(name, len(examples), below=1, detail=f"such as {examples[0]}" if examples else "")


def despite_noise(measure: Callable[[], list[Figure]], factor: float) -> list[Figure]:
    """Repeats a measurement that misses its bounds by less than a factor.

    A busy machine spoils some measurements, and a defect all of them. What is not noise, such as a wrong
    reply, must not be among these figures.
    """
    for attempt in range(1, MAXIMUM_ATTEMPTS + 1):
        figures = [replace(each, attempts=attempt) if each.below else each for each in measure()]
        misses = [each.value / each.below for each in figures if each.below and each.is_broken]
        if not misses or max(misses) >= factor:
            break
    return figures


def table(columns: Mapping[str, Sequence[Figure]]) -> str:
    cells: dict[str, dict[str, str]] = {}
    for column, figures in columns.items():
        for figure in figures:
            marks = "*" * (figure.attempts - 1) + "!" * figure.is_broken
            title = f"{figure.name} ({figure.unit})" if figure.unit else figure.name
            cells.setdefault(title, {})[column] = f"{marks} {_number(figure.value)}"
    # The rows of a case stay together, also if its first columns lack some of them.
    cases = [title.split(":")[0] for title in cells]
    titles = sorted(cells, key=lambda title: cases.index(title.split(":")[0]))
    rows = [("", list(columns)), *((each, [cells[each].get(c, "-") for c in columns]) for each in titles)]
    width = max(len(title) for title, _ in rows)
    lines = (title.ljust(width) + "".join(cell.rjust(12) for cell in row) for title, row in rows)
    return "\n".join([*lines, "! breaks its bound; * measured once more"])


def _number(value: float) -> str:
    return (
        f"{value:.0f}" if value >= 100 or isinstance(value, int) else f"{value:.{1 if value >= 10 else 2}f}"
    )
