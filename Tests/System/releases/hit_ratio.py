"""Compares the hit ratio of a full cluster with that of the last release, under the same load.

The load is cache-aside with Zipf-distributed keys, and clients at all nodes take turns.
"""

import itertools
import random
from contextlib import ExitStack, closing
from pathlib import Path

from Tests.System.releases import baseline
from Tests.System.rig import program
from Tests.System.rig.cluster import SMALL_MEMORY, Cluster
from Tests.System.rig.resp import CheckError

# Nodes, copies, and whether reads go to the primary.
SHAPES = {"primary": (3, 3, True), "local": (5, 2, False)}
KEY_COUNT = 200_000
ZIPF_EXPONENT = 0.9
VALUE_BYTE_COUNT = 2000
KEYS_PER_REQUEST = 50
TOLERANCE_IN_POINTS = 1.0


def measure(binaries: Path, shape: tuple[int, int, bool], read_count: int, seed: int) -> float:
    """Returns the hit ratio in percent; the first third of the load only fills the cluster."""
    dice = random.Random(seed)
    value = dice.randbytes(VALUE_BYTE_COUNT)
    weights = list(itertools.accumulate(rank**-ZIPF_EXPONENT for rank in range(1, KEY_COUNT + 1)))
    turn_count = max(3, read_count // KEYS_PER_REQUEST)
    warm_turn, miss_count = turn_count // 3, 0
    flags = (*SMALL_MEMORY, "--read-from-primary", str(shape[2]).lower())
    with Cluster(shape[1], flags) as cluster, ExitStack() as stack:
        cluster.start(binaries, shape[0])
        clients = [stack.enter_context(closing(node.resp())) for node in cluster.nodes]
        for turn in range(turn_count):
            if turn == warm_turn:
                miss_count = 0
                if not all(node.metrics()["evictions_total"] for node in cluster.nodes):
                    raise CheckError("the warm-up did not fill every node; raise --operations")
            client = clients[turn % len(clients)]
            ranks = dice.choices(range(KEY_COUNT), cum_weights=weights, k=KEYS_PER_REQUEST)
            keys = [f"item:{rank}" for rank in ranks]
            found = client.call("MGET", *keys)
            if not isinstance(found, list):
                raise CheckError(f"MGET was answered with {found!r}")
            missed = [key for key, reply in zip(keys, found, strict=True) if reply is None]
            miss_count += len(missed)
            client.store(missed, value)
    return 100 - 100 * miss_count / ((turn_count - warm_turn) * KEYS_PER_REQUEST)


def check() -> list[str]:
    parser = program.options(__doc__, 900_000, "reads of each cluster")
    baseline.add_option(parser)
    parser.add_argument("--reads", choices=SHAPES, help="only the cluster with such reads (default: both)")
    options = parser.parse_args()
    old_binaries = options.baseline or baseline.build()
    findings = []
    for shape in [SHAPES[options.reads]] if options.reads else SHAPES.values():
        old = measure(old_binaries, shape, options.operations, options.seed)
        new = measure(options.binaries, shape, options.operations, options.seed)
        line = f"{shape[0]} nodes, {shape[1]} copies: {old:.2f} % before, {new:.2f} % now ({new - old:+.2f})"
        print(line, flush=True)
        if new < old - TOLERANCE_IN_POINTS:
            findings.append(line)
    return findings


if __name__ == "__main__":
    program.run(check)
