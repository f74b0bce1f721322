"""Runs nodes and gridctl against buckets, credential servers, supervisors and folders, all on loopback."""

import tempfile
from pathlib import Path

from Tests.System.rig import program
from Tests.System.rig.resp import CheckError
from Tests.System.snapshots.places import buckets, credentials, hosts, saves
from Tests.System.snapshots.places.stage import Stage

CASES = (
    buckets.connections,
    buckets.private_ca,
    buckets.rotated_ca,
    buckets.region,
    buckets.object_lock,
    buckets.no_rate_limit,
    buckets.outages,
    credentials.web_identity,
    credentials.container,
    credentials.container_token,
    credentials.renewed_file,
    hosts.systemd,
    hosts.private_tmp,
    hosts.restore_as_root,
    hosts.shared_folder,
    saves.slow_save,
    saves.last_save,
    saves.only_a_source,
)


def main() -> list[str]:
    parser = program.options(__doc__, 2_000, "keys of each case")
    parser.add_argument("cases", nargs="*", help="the names of the cases (default: all)")
    options = parser.parse_args()
    cases = {case.__name__: case for case in CASES}
    if unknown := set(options.cases) - cases.keys():
        parser.error(f"there is no case {unknown.pop()}; there are {', '.join(cases)}")
    findings = []
    for name in options.cases or cases:
        with tempfile.TemporaryDirectory(prefix="gridcache-") as folder:
            try:
                cases[name](Stage(options.binaries.resolve(), Path(folder), options.operations))
                print(f"ok: {name}", flush=True)
            except (CheckError, OSError) as failure:
                findings.append(f"{name}: {failure}")
    return findings


if __name__ == "__main__":
    program.run(main)
