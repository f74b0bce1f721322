"""Runs the races of some seeds on one cluster, and reports each kind of those that fail, shrunk."""

import argparse
import shlex
import time
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial

from Tests.System.clients.replies import dialects
from Tests.System.clients.replies import race_forms as forms
from Tests.System.clients.replies.history import History
from Tests.System.clients.replies.listener import Listener
from Tests.System.clients.replies.placeholders import Expiry
from Tests.System.clients.replies.plan import Client, Protocol
from Tests.System.clients.replies.plan_search import PATIENCE_SECONDS, read_commands
from Tests.System.clients.replies.race import Guard, Race
from Tests.System.clients.replies.race_dice import RaceDice
from Tests.System.clients.replies.race_run import RaceRun
from Tests.System.clients.replies.replay import replay
from Tests.System.clients.replies.serial_order import SerialOrder
from Tests.System.clients.replies.shrinking import shrink
from Tests.System.clients.replies.testbed import Testbed, ValkeyTestbed
from Tests.System.clients.replies.verdicts import TooLargeError, ViolationError
from Tests.System.clients.replies.wire import Wire
from Tests.System.rig import program
from Tests.System.rig.resp import CheckError

# A race fails only in some rounds, so shrinking and repeating it take many.
SHRINKING_ROUNDS = 40
REPEATING_ROUNDS = 1_000
# Of `--shrink-seconds`, for each race.
SHRINKING_SHARE = 0.1
MAXIMUM_REPORT_COUNT = 20
MAXIMUM_UNDECIDED_SHARE = 0.02

_NAMED_FEATURES = {
    "a message": forms.MESSAGES.keys(),
    "a listing": {"KEYS", "SCAN", "DBSIZE", "RANDOMKEY"},
    "a server command": forms.REFUSABLE,
    **{name: {name} for name in ("SELECT", "MOVE", "TIME")},
}


def add_options(parser: argparse.ArgumentParser) -> None:
    group = parser.add_argument_group("races, which also take --parts and --shrink-seconds")
    group.add_argument("--races", type=program.positive, metavar="COUNT", help="run races, not sequences")
    group.add_argument(
        "--rounds", type=program.positive, default=3, help="of each race (default: %(default)s)"
    )


def check(options: argparse.Namespace) -> list[str]:
    reads = read_commands(options.redis_server)
    with ValkeyTestbed() if options.reference else Testbed() as testbed:
        testbed.start(options.binaries, options.redis_server, [], PATIENCE_SECONDS)
        search, began = _Search(testbed, reads, options), time.monotonic()
        failures: list[tuple[int, Race, ViolationError]] = []
        for seed in range(options.seed, options.seed + options.races):
            race = RaceDice(seed, reads).race()
            with search.accounting_for(seed, race):
                chosen = race.reduced(options.parts.split(",")) if options.parts else race
                if violation := search.run(chosen, options.rounds):
                    print(f"race {seed}: breaks '{violation.invariant}'", flush=True)
                    failures.append((seed, race, violation))
        counts = search.counts
        print(
            f"{len(failures)} of {options.races} races fail;",
            f"{counts['rounds']} rounds with {counts['events']} requests,",
            f"{counts['undecided']} rounds with too many orders to try ({time.monotonic() - began:.0f} s)",
            flush=True,
        )
        is_vague = counts["undecided"] > MAXIMUM_UNDECIDED_SHARE * counts["rounds"]
        return search.report(failures) + ["too many rounds have no verdict"] * is_vague


def _features(race: Race) -> set[str]:
    """What a failure may be due to. A race with all those of a shrunk one probably fails as that does."""
    sections = [section for section in race.sections if section.number]
    requests = [request for section in sections for request in section.reads + section.requests]
    features = {section.guard.value for section in sections} - {Guard.NONE.value}
    for request in requests:
        features |= {request.wrapper.value} - {""}
        for command in request.commands:
            name = str(command[0])
            features |= {feature for feature, names in _NAMED_FEATURES.items() if name in names}
            durations = {word for word in command if isinstance(word, Expiry) and word.is_relative}
            if durations & {*forms.SHORT_MILLISECONDS}:
                features.add("a short TTL")
            if not request.wrapper.value and len(dialects.keys_of([command])) > 1:
                features.add(f"{name} of several keys")
    return features


class _Search:
    def __init__(self, testbed: Testbed, reads: set[str], options: argparse.Namespace) -> None:
        self.counts: Counter[str] = Counter()
        self._testbed, self._reads, self._options = testbed, reads, options
        self._listener = Listener(testbed)
        self._wires: dict[Client, Wire] = {}
        self._models = {each: testbed.connect_to_reference(each) for each in Protocol if each.is_resp}
        for wire in self._models.values():
            wire.greet()

    def run(self, race: Race, rounds: int) -> ViolationError | None:
        """Raises what leaves a client without its reply."""
        for _ in range(rounds):
            self.counts["rounds"] += 1
            events = RaceRun(self._testbed, self._wires, race, self.counts["rounds"]).run()
            self.counts["events"] += len(events)
            history = History(events, self._reads, race.is_tagged)
            try:
                self._listener.require_messages(events)
                SerialOrder(history, partial(replay, self._models[race.protocol])).require()
                history.require_time_to_advance()
            except TooLargeError:
                self.counts["undecided"] += 1
            except ViolationError as violation:
                if violation.invariant == "answers arrive":
                    raise
                return violation
        return None

    def report(self, failures: list[tuple[int, Race, ViolationError]]) -> list[str]:
        findings: list[str] = []
        known: list[set[str]] = []
        for seed, race, violation in sorted(failures, key=lambda failure: len(_features(failure[1]))):
            if len(findings) == MAXIMUM_REPORT_COUNT or any(each <= _features(race) for each in known):
                continue
            parts = self._options.parts
            if not parts:
                with self.accounting_for(seed, race):
                    parts, violation = self._shrunk(race, violation)
            known.append(_features(race.reduced(parts.split(","))))
            findings.append(self._account(seed, race, violation, parts))
        return findings

    @contextmanager
    def accounting_for(self, seed: int, race: Race) -> Iterator[None]:
        """Ends the check if a reply is missing, because the connections are then in an unknown state."""
        try:
            yield
        except (ViolationError, OSError, CheckError) as failure:
            raise CheckError(self._account(seed, race, failure, self._options.parts)) from failure

    def _account(self, seed: int, race: Race, failure: Exception, parts: str | None) -> str:
        """The failure, the race, and the command that repeats it."""
        options = self._options
        race = race.reduced(parts.split(",")) if parts else race
        command = ["python3", "-B", "-m", str(__package__)]
        command += ["--reference"] if options.reference else ["--binaries", str(options.binaries)]
        command += ["--redis-server", options.redis_server, "--seed", str(seed), "--races", "1"]
        command += ["--rounds", str(REPEATING_ROUNDS), *(["--parts", parts] if parts else [])]
        title = f"race {seed} ({', '.join(sorted(_features(race))) or 'plain commands'})"
        return "\n    ".join([f"{title}: {failure}", f"The race: {race}", shlex.join(command)])

    def _shrunk(self, race: Race, violation: ViolationError) -> tuple[str, ViolationError]:
        violations = [violation]

        def fails(parts: list[str]) -> bool:
            again = self.run(race.reduced(parts), SHRINKING_ROUNDS)
            if again is None or again.invariant != violation.invariant:
                return False
            violations.append(again)
            return True

        parts = shrink(race.parts, fails, self._options.shrink_seconds * SHRINKING_SHARE)
        return ",".join(parts), violations[-1]
