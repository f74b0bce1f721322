"""Runs real nodes with default settings in large numbers, or for long while members come and go."""

import argparse
from pathlib import Path

from Tests.System.rig import program
from Tests.System.scale.many_members import many_members
from Tests.System.scale.restart import restart
from Tests.System.scale.turnover import turnover

CASES = {"many-members": many_members, "restart": restart, "turnover": turnover}


def parse_options() -> argparse.Namespace:
    parser = program.bare_parser(__doc__)
    parser.epilog = "cases:\n" + "\n".join(f"  {name:<14} {case.__doc__}" for name, case in CASES.items())
    add = parser.add_argument
    add("case", choices=CASES, metavar="CASE", help="the case to run")
    add("--binaries", type=Path, required=True, help="the folder of the gridcached to check")
    add("--members", type=program.positive, default=100, help="of many-members (default: %(default)s)")
    add("--minutes", type=program.positive, default=60, help="of turnover (default: %(default)s)")
    return parser.parse_args()


def check() -> list[str]:
    options = parse_options()
    return CASES[options.case](options)


if __name__ == "__main__":
    program.run(check)
