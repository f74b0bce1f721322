"""The stored snapshot of each release opens, and gives the replies that the release itself gave.

With --record, the gridcached of --binaries adds a snapshot of its own. GridCacheTests has those of 0.2.0.
"""

import shutil
import subprocess
import tempfile
from contextlib import closing
from pathlib import Path

from Tests.System.rig import program
from Tests.System.rig.node import Node
from Tests.System.rig.resp import CheckError, Command, ErrorReply, Reply
from Tests.System.snapshots.site import Site

STORE = Path(__file__).with_name("snapshots")
CLUSTER_NAME = "stored"
# The year 2100, in milliseconds.
LATE = 4_102_444_800_000
# Small and large collections are stored differently.
SIZES = (3, 300)


def writes() -> list[Command]:
    commands: list[Command] = [
        ("SET", "plain", "value"),
        ("SET", "compressed", "compress " * 200),
        ("SET", "expiring", "value", "PXAT", LATE),
        ("SET", "deleted", "value"),
        ("TAG.SET", "tagged", "value", "TAGS", "kept"),
        ("TAG.SET", "invalidated", "value", "TAGS", "gone"),
    ]
    for size in SIZES:
        pairs = [part for number in range(size) for part in (f"{number}.5", number)]
        commands += [
            ("HSET", f"hash:{size}", *pairs),
            ("HPEXPIREAT", f"hash:{size}", LATE, "FIELDS", 1, "1.5"),
            ("ZADD", f"ranking:{size}", *pairs),
            ("SADD", f"set:{size}", *range(size)),
            ("RPUSH", f"list:{size}", *range(size)),
        ]
    return [*commands, ("SELECT", 5), ("SET", "flushed", "value"), ("FLUSHDB",), ("SET", "five", "value")]


def read(node: Node) -> list[str]:
    """A line for each question, with its reply."""
    strings = ("plain", "compressed", "expiring", "deleted", "tagged", "invalidated")
    commands: list[Command] = [*(("GET", key) for key in strings), ("PEXPIRETIME", "expiring")]
    for size in SIZES:
        commands += [
            ("HMGET", f"hash:{size}", *(f"{number}.5" for number in range(size))),
            ("HPEXPIRETIME", f"hash:{size}", "FIELDS", 2, "0.5", "1.5"),
            ("ZRANGE", f"ranking:{size}", 0, -1, "WITHSCORES"),
            ("SMISMEMBER", f"set:{size}", *range(size + 1)),
            ("LRANGE", f"list:{size}", 0, -1),
        ]
    commands += [("SELECT", 5), ("GET", "flushed"), ("GET", "five")]
    with closing(node.resp()) as client:
        replies = zip(commands, client.pipeline(commands), strict=True)
    return [f"{ask[0]!s} {ask[1]!s}: {reply!r}" for ask, reply in replies if is_known(ask, reply)]


def is_known(command: Command, reply: Reply) -> bool:
    """Whether the release has the command; any other error ends the check."""
    if isinstance(reply, ErrorReply) and "unknown command" not in str(reply):
        raise CheckError(f"{command[0]!s} failed: {reply}")
    return not isinstance(reply, ErrorReply)


def site_in(folder: Path, binaries: Path) -> Site:
    site = Site(binaries, 0, 1, f"file://{folder}")
    site.cluster_name = CLUSTER_NAME
    return site


def record(binaries: Path) -> None:
    """Two clusters follow each other, so that the snapshot has an ancestor, a tombstone and a fence."""
    version = subprocess.check_output([binaries / "gridcached", "--version"], text=True).split()[-1]
    site = site_in(STORE / version, binaries)
    for commands in (writes(), [("DEL", "deleted"), ("TAG.INVALIDATE", "gone")]):
        with site.cluster(2) as cluster:
            node = site.start(cluster, "ab")[0]
            with closing(node.resp()) as client:
                for command in [("CONCERN.SET", "all"), *commands]:
                    if not is_known(command, client.call(*command)):
                        print(f"{version} lacks {command[0]!s}")
            (STORE / f"{version}.txt").write_text("".join(f"{line}\n" for line in read(node)))
            cluster.leave(*cluster.nodes)


def differences(replies: Path, binaries: Path) -> list[str]:
    expected = set(replies.read_text().splitlines())
    with tempfile.TemporaryDirectory(prefix="gridcache-") as folder:
        site = site_in(shutil.copytree(STORE / replies.stem, Path(folder, "snapshots")), binaries)
        with site.cluster(2) as cluster:
            lacking = {line for node in site.start(cluster, "ab") for line in expected - set(read(node))}
    print(f"{replies.stem}: {len(expected)} replies compared at each node")
    return [f"the snapshot of {replies.stem} no longer gives {line[:100]}" for line in sorted(lacking)]


def check() -> list[str]:
    parser = program.bare_parser(__doc__)
    parser.add_argument("--binaries", type=Path, required=True, help="the folder of the gridcached to check")
    parser.add_argument("--record", action="store_true", help="store a snapshot instead")
    options = parser.parse_args()
    if options.record:
        record(options.binaries)
        return []
    return [
        line for replies in sorted(STORE.glob("*.txt")) for line in differences(replies, options.binaries)
    ]


if __name__ == "__main__":
    program.run(check)
