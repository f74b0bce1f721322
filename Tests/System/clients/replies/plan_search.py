"""Runs the plans of some seeds, and reports those that fail, shrunk."""

import argparse
import shlex
import time
from contextlib import closing
from dataclasses import dataclass

from Tests.System.clients import references
from Tests.System.clients.replies.plan import Plan, reduced
from Tests.System.clients.replies.plan_dice import PlanDice
from Tests.System.clients.replies.plan_run import PlanRun
from Tests.System.clients.replies.shrinking import shrink
from Tests.System.clients.replies.testbed import Testbed
from Tests.System.clients.replies.typed_replies import TypedClient
from Tests.System.clients.replies.verdicts import TooLargeError, TooSlowError, ViolationError
from Tests.System.rig import program
from Tests.System.rig.resp import CheckError

PATIENCE_SECONDS = 60
# Shrinking is less patient, so its result is run again with the full patience.
SHRINKING_PATIENCE_SECONDS = 4
# A run for which the machine was too slow has no verdict, and is repeated with longer lifetimes.
SLOWNESSES = (1, 3, 9)
# A node that crashes closes its connections before it has an exit status.
CRASH_SECONDS = 0.5


@dataclass(frozen=True)
class Outcome:
    # How many steps were begun.
    step_count: int
    end: ViolationError | TooSlowError | TooLargeError | None = None

    @property
    def invariant(self) -> str | None:
        """The one that was broken."""
        return self.end.invariant if isinstance(self.end, ViolationError) else None

    def __str__(self) -> str:
        if isinstance(self.end, TooSlowError):
            return f"no verdict, because {self.end}"
        if self.invariant:
            return f"breaks '{self.invariant}' after {self.step_count} steps"
        return f"{self.step_count} steps agree" + (", then the data is too large" if self.end else "")


def add_options(parser: argparse.ArgumentParser) -> None:
    group = parser.add_argument_group("plans")
    group.add_argument("--plans", type=program.positive, metavar="COUNT", help="run plans, not sequences")
    group.add_argument("--parts", metavar="PART,...", help="run only these parts, as a failure lists them")
    group.add_argument(
        "--shrink-seconds", type=int, default=300, help="for each plan that fails (default: %(default)s)"
    )


def read_commands(server: str) -> set[str]:
    """The names of the commands that change nothing."""
    with references.redis_server(server) as port, closing(TypedClient((references.HOST, port))) as valkey:
        names = valkey.call(["COMMAND", "LIST", "FILTERBY", "ACLCAT", "read"]).elements
    return {name.text.decode().upper() for name in names}


def check(options: argparse.Namespace) -> list[str]:
    if not options.binaries:
        raise CheckError("--plans needs --binaries")
    search, findings, has_verdict = _Search(options), [], False
    for seed in range(options.seed, options.seed + options.plans):
        began, plan = time.monotonic(), PlanDice(seed, search.reads).plan()
        outcome = search.run(reduced(plan, options.parts.split(",")) if options.parts else plan)
        print(f"plan {seed}: {outcome} ({time.monotonic() - began:.0f} s)", flush=True)
        has_verdict |= not isinstance(outcome.end, TooSlowError)
        if outcome.invariant:
            findings.append(search.account(seed, plan, outcome))
    return findings if has_verdict else ["no plan has a verdict"]


class _Search:
    def __init__(self, options: argparse.Namespace) -> None:
        self._options = options
        self.reads = read_commands(options.redis_server)

    def run(self, plan: Plan, patience_seconds: float = PATIENCE_SECONDS) -> Outcome:
        for slowness in SLOWNESSES:
            outcome = self._run_once(plan, patience_seconds, slowness)
            if not isinstance(outcome.end, TooSlowError):
                break
        return outcome

    def account(self, seed: int, plan: Plan, outcome: Outcome) -> str:
        """The violation, the shrunk plan, and the command that repeats it."""
        options = self._options

        def fails(parts: list[str]) -> bool:
            return self.run(reduced(plan, parts), SHRINKING_PATIENCE_SECONDS).invariant == outcome.invariant

        if options.parts:
            parts = options.parts.split(",")
        else:
            parts = [part for step in plan[: outcome.step_count] for part in step.parts]
            fewer = shrink([step.parts for step in plan[: outcome.step_count]], fails, options.shrink_seconds)
            if fewer != parts and (again := self.run(reduced(plan, fewer))).invariant == outcome.invariant:
                parts, outcome = fewer, again
        command = ["python3", "-B", "-m", str(__package__), "--binaries", str(options.binaries)]
        command += ["--redis-server", options.redis_server, "--seed", str(seed), "--plans", "1"]
        command += ["--parts", ",".join(parts)]
        steps = reduced(plan, parts)[: outcome.step_count]
        return "\n    ".join([f"plan {seed}: {outcome.end}", *map(str, steps), shlex.join(command)])

    def _run_once(self, plan: Plan, patience_seconds: float, slowness: int) -> Outcome:
        with Testbed() as testbed:
            testbed.start(self._options.binaries, self._options.redis_server, plan, patience_seconds)
            run, count = PlanRun(testbed, self.reads, slowness), 0
            try:
                try:
                    for step in plan:
                        count += 1
                        run.take(step)
                    run.finish()
                except (OSError, CheckError) as failure:
                    time.sleep(CRASH_SECONDS)
                    raise ViolationError("connections last", str(failure)) from failure
                finally:
                    testbed.require_alive()
            except (ViolationError, TooSlowError, TooLargeError) as end:
                return Outcome(count, end)
            return Outcome(count)
