"""The rules of the model check, and how often each was checked, excused and broken."""

import threading
from collections import Counter
from enum import Enum

EXAMPLES_PER_RULE = 3


class Rule(Enum):
    CHANGE = "a change sees every acknowledged change"
    OWN_READ = "a node reads its own last change"
    OTHER_READ = "another node lags briefly, never behind its own change"
    FOUND_MISSING = "what a change found missing is not served again"
    AGREEMENT = "after a quiet moment every node agrees with the model"
    LISTING = "SCAN lists what a node serves"
    COUNTER = "concurrent increments lose nothing"
    ANSWER = "a request is answered without failure"


class Tally:
    """Any thread may count."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._checked: Counter[Rule] = Counter()
        self._broken: Counter[Rule] = Counter()
        self._excused: Counter[tuple[Rule, str]] = Counter()
        self._examples: list[str] = []

    @property
    def violation_count(self) -> int:
        with self._lock:
            return self._broken.total()

    def holds(self, rule: Rule, excuse: str | None = None) -> None:
        with self._lock:
            self._checked[rule] += 1
            if excuse is not None:
                self._excused[rule, excuse] += 1

    def breaks(self, rule: Rule, example: str) -> None:
        with self._lock:
            self._checked[rule] += 1
            self._broken[rule] += 1
            if self._broken[rule] <= EXAMPLES_PER_RULE:
                self._examples.append(f"{rule.name}: {example}")

    def report(self, minimums: dict[Rule, int]) -> list[str]:
        """Prints the table; returns the rules that were broken, or held too rarely without an excuse."""
        findings = []
        print(f"{'rule':<58}{'checked':>9}{'broken':>8}  excused")
        for rule in Rule:
            excuses = {excuse: count for (of, excuse), count in self._excused.items() if of is rule}
            listed = ", ".join(f"{count} {excuse}" for excuse, count in sorted(excuses.items())) or "0"
            print(f"{rule.value:<58}{self._checked[rule]:>9}{self._broken[rule]:>8}  {listed}")
            strict = self._checked[rule] - sum(excuses.values())
            if self._broken[rule]:
                findings.append(f"'{rule.value}' was broken {self._broken[rule]} times")
            elif strict < minimums.get(rule, 0) and not self._broken:
                findings.append(f"'{rule.value}' held only {strict} times; the minimum is {minimums[rule]}")
        for example in self._examples:
            print(example)
        return findings
