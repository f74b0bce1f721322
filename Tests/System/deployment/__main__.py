"""Starts real nodes in network namespaces, from the Helm chart and from the files of `gridctl init`."""

import tempfile
from pathlib import Path

from Tests.System.deployment import chart, hosts, rollouts
from Tests.System.deployment.machines import Site
from Tests.System.rig import program
from Tests.System.rig.network import Sandbox
from Tests.System.rig.resp import CheckError

CASES = (
    hosts.three_hosts,
    hosts.local_reads,
    chart.acceptance,
    chart.choice_of_reads,
    chart.rendering,
    chart.alerts_of_two_releases,
    rollouts.default_by_ipv4,
    rollouts.other_stops_hand_off,
    rollouts.whole_cluster_restarts,
    rollouts.upgrade_from_parallel,
    rollouts.fullest_by_ipv6,
)


def check() -> list[str]:
    names = [case.__name__ for case in CASES]
    parser = program.bare_parser(__doc__)
    parser.add_argument("--binaries", type=Path, required=True, help="the folder of gridcached and gridctl")
    parser.add_argument(
        "--tools",
        type=Path,
        required=True,
        help="the folder of helm, kubectl, etcd and the servers of Kubernetes",
    )
    parser.add_argument("cases", nargs="*", metavar="CASE", help=f"some of {', '.join(names)}")
    options = parser.parse_args()
    if unknown := set(options.cases) - set(names):
        parser.error(f"no case is named {', '.join(sorted(unknown))}")
    Sandbox()
    findings = []
    for case in CASES:
        if options.cases and case.__name__ not in options.cases:
            continue
        with (
            tempfile.TemporaryDirectory() as folder,
            Site(Path(folder), options.binaries.resolve(), options.tools.resolve()) as site,
        ):
            try:
                case(site)
                print(f"{case.__name__}: passed", flush=True)
            except CheckError as failure:
                findings.append(f"{case.__name__}: {failure}\n{site.last_log_lines()}")
    return findings


if __name__ == "__main__":
    program.run(check)
