"""Runs real nodes in zones with delay between them, and checks what crosses and what clients wait for.

Six nodes keep three copies, in two zones or, from the case cut on, in three. They have default settings, and
from 75 ms on the profile wan; only then do the cases throughput and healthy run.
"""

import argparse
import time
from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path

from Tests.System.rig import program
from Tests.System.rig.network import Sandbox
from Tests.System.rig.resp import CheckError
from Tests.System.zones.cases import CASES, Case
from Tests.System.zones.figures import Figure, table
from Tests.System.zones.site import Site, Variant

TRANSPORTS = ("tcp", "quic")
ONE_WAY_MILLISECONDS = (1, 20, 75)


def parse_options() -> argparse.Namespace:
    parser = program.bare_parser(__doc__)
    parser.epilog = "cases:\n" + "\n".join(f"  {case.name:<12}{case.run.__doc__}" for case in CASES)
    add = parser.add_argument
    add("cases", nargs="*", metavar="CASE", help="the cases to run (default: all)")
    add("--binaries", type=Path, required=True, help="the folder of the gridcached to check")
    add("--transport", choices=TRANSPORTS, action="append", help="may be repeated (default: both)")
    add(
        "--delay",
        type=program.positive,
        action="append",
        metavar="MS",
        help="between zones, each way; may be repeated (default: 1, 20 and 75)",
    )
    add("--seed", type=int, default=1, help="of keys, values and requests (default: %(default)s)")
    add("--logs", type=Path, help="a folder for the logs of each cluster")
    options = parser.parse_args()
    if unknown := set(options.cases) - {case.name for case in CASES}:
        parser.error(f"no case is named {', '.join(sorted(unknown))}; --help lists them")
    return options


def sharing_a_cluster(cases: Sequence[Case]) -> Iterator[list[Case]]:
    group: list[Case] = []
    for case in cases:
        if group and not (group[-1].leaves_cluster_intact and group[-1].layout == case.layout):
            yield group
            group = []
        group.append(case)
    if group:
        yield group


def run(case: Case, site: Site, figures: list[Figure]) -> list[str]:
    """Adds to the figures, and returns the findings."""
    began, findings = time.monotonic(), []
    try:
        if not case.starts_cold:
            site.warm_up()
        for figure in case.run(site):
            figures.append(replace(figure, name=f"{case.name}: {figure.name}"))
            findings += [figure.finding] if figure.is_broken else []
        for node in site.cluster.nodes:
            node.require_alive()
    except (CheckError, OSError) as failure:
        findings.append(f"{type(failure).__name__}: {failure}")
    title = f"{case.name}, {site.variant}"
    print(f"{'FAIL' if findings else 'pass'} {title} ({time.monotonic() - began:.0f} s)", flush=True)
    return [f"{title}: {finding}" for finding in findings]


def check() -> list[str]:
    options = parse_options()
    selected = [case for case in CASES if case.name in options.cases or not options.cases]
    variants = [
        Variant(transport, delay)
        for delay in options.delay or ONE_WAY_MILLISECONDS
        for transport in options.transport or TRANSPORTS
    ]
    runs = [
        (variant, group)
        for variant in variants
        for group in sharing_a_cluster([case for case in selected if variant.is_wan or not case.needs_wan])
    ]
    if not runs:
        raise CheckError("none of these cases runs at this delay")
    sandbox = Sandbox()
    columns: dict[str, list[Figure]] = {}
    findings = []
    for variant, group in runs:
        with Site(sandbox, options.binaries.resolve(), variant, group[0].layout, options.seed) as site:
            for case in group:
                findings += run(case, site, columns.setdefault(str(variant), []))
            if options.logs:
                site.save_logs(
                    options.logs / f"{group[0].name}-{variant.transport}-{variant.one_way_milliseconds}"
                )
    print(f"\n{table(columns)}\n")
    return findings


if __name__ == "__main__":
    program.run(check)
