"""Runs real nodes in network namespaces through faults and rollouts, and checks what their clients saw.

By default each case runs once with each transport and each state of memory; the seed pairs them.
With --transport or --memory, every combination of the selected ones runs.
"""

import argparse
import itertools
import time
from pathlib import Path

from Tests.System.faults.cases import CASES, MEMORIES, TRANSPORTS, Case
from Tests.System.faults.trial import Trial, Variant
from Tests.System.rig import program
from Tests.System.rig.network import Sandbox
from Tests.System.rig.resp import CheckError


def parse_options() -> argparse.Namespace:
    parser = program.bare_parser(__doc__)
    parser.epilog = "cases:\n" + "\n".join(f"  {case.name:<23}{case.run.__doc__}" for case in CASES)
    add = parser.add_argument
    add("cases", nargs="*", metavar="CASE", help="the cases to run (default: all)")
    add("--binaries", type=Path, required=True, help="the folder of the gridcached to check")
    add("--transport", choices=[*TRANSPORTS, "both"])
    add("--memory", choices=[*MEMORIES, "both"])
    add("--reads", choices=["primary", "local"], default="primary", help="with primary, no read may lag")
    add("--one-variant", action="store_true", help="run each case once; four seeds cover all combinations")
    add("--runs", type=program.positive, default=1, help="of each, with consecutive seeds (default: 1)")
    add("--seed", type=int, default=1, help="varies sizes and timings; 1 gives those stated below (default)")
    add("--logs", type=Path, help="a folder for the logs and the history of each run")
    options = parser.parse_args()
    if unknown := set(options.cases) - {case.name for case in CASES}:
        parser.error(f"no case is named {', '.join(sorted(unknown))}; --help lists them")
    return options


def variants(case: Case, options: argparse.Namespace, seed: int) -> list[Variant]:
    transport, memory, turn = options.transport, options.memory, seed + CASES.index(case)
    transports = [each for each in case.transports if transport in (None, "both", each)]
    memories = [each for each in case.memories if memory in (None, "both", each)]
    pairs = list(itertools.product(transports, memories))
    if transport is None and memory is None and len(transports) == len(memories):
        pairs = list(zip(transports, memories[::-1] if turn % 2 else memories, strict=True))
    if options.one_variant and pairs:
        pairs = [pairs[turn // 2 % len(pairs)]]
    return [Variant(*pair, seed, options.reads == "primary") for pair in pairs]


def run(sandbox: Sandbox, case: Case, variant: Variant, options: argparse.Namespace) -> str | None:
    """Prints the outcome of one run; if it failed, returns the arguments that repeat it."""
    began = time.monotonic()
    with Trial(sandbox, options.binaries.resolve(), variant) as trial:
        try:
            case.run(trial)
        except (CheckError, OSError) as failure:
            trial.findings.append(f"{type(failure).__name__}: {failure}")
        if options.logs:
            trial.save(options.logs / f"{case.name}-{variant.transport}-{variant.memory}-{variant.seed}")
    title = f"{case.name} {variant.transport} {variant.memory} seed {variant.seed}, {options.reads} reads"
    verdict = "FAIL" if trial.findings else "pass"
    summary = f"{verdict} {title} ({time.monotonic() - began:.0f} s): {'; '.join(trial.figures)}"
    print(summary, *trial.findings, sep="\n    ", flush=True)
    arguments = f"{case.name} --transport {variant.transport} --memory {variant.memory} --seed {variant.seed}"
    return f"{arguments} --reads {options.reads}" if trial.findings else None


def check() -> list[str]:
    options = parse_options()
    runs = [
        (case, variant)
        for seed in range(options.seed, options.seed + options.runs)
        for case in CASES
        if case.name in options.cases or not options.cases
        for variant in variants(case, options, seed)
    ]
    if not runs:
        raise CheckError("none of these cases runs with this transport and memory")
    sandbox = Sandbox()
    return [failed for case, variant in runs if (failed := run(sandbox, case, variant, options))]


if __name__ == "__main__":
    program.run(check)
