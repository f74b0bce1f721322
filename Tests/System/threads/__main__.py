"""Races many connections on a few keys of nodes with several I/O threads, and checks each key's history.

Blind, conditional, collection and transactional changes meet expiry, eviction, flushes and invalidations.
Every history must be linearizable. Only with full memory may a key vanish without a cause.
"""

import argparse
import gc
import itertools
import random
import time
from collections import Counter, defaultdict
from collections.abc import Sequence
from dataclasses import dataclass

from Tests.System.rig import program
from Tests.System.rig.cluster import LOCAL_READS, Cluster
from Tests.System.rig.node import LOOPBACK, Node
from Tests.System.rig.resp import encode
from Tests.System.threads.clients import PROCESS_COUNT, Clients, Script
from Tests.System.threads.linearizability import Operation, find_violation
from Tests.System.threads.load import Round

TINY_MEMORY = ("--storage-max-memory-mb", "4", "--storage-max-value-mb", "1")
FILLER_BYTE_COUNT, FILLER_BYTES_PER_ROUND = 20_000, 12 * 2**20
# A phase ends early after so many violations.
MAXIMUM_VIOLATION_COUNT = 3


@dataclass(frozen=True)
class Phase:
    node_count: int
    # Its part of all operations.
    share: float
    is_full: bool = False
    # Without them the nodes have local reads, which may lag, so only changes are sent.
    reads: bool = True

    @property
    def flags(self) -> list[str]:
        return [*LOCAL_READS * (not self.reads), *TINY_MEMORY * self.is_full]


PHASES = {
    "one": Phase(1, 0.4),
    "one-full": Phase(1, 0.1, is_full=True),
    "three": Phase(3, 0.25),
    "three-local": Phase(3, 0.15, reads=False),
    "three-full": Phase(3, 0.1, is_full=True),
}


def filling(node: Node, turn_count: int, dice: random.Random) -> Script:
    """Turns the memory over several times in a round."""
    value, count = (
        dice.randbytes(FILLER_BYTE_COUNT),
        FILLER_BYTES_PER_ROUND // FILLER_BYTE_COUNT // turn_count,
    )
    pipelines = [
        (b"".join(encode(("SET", f"filler:{dice.random()}", value)) for _ in range(count)), count)
        for _ in range(turn_count)
    ]
    return Script((LOOPBACK.client_ip, node.port("resp")), False, pipelines)


def play(
    plan: Round, phase: Phase, nodes: Sequence[Node], clients: Clients, dice: random.Random
) -> dict[str, list[list[Operation]]]:
    """Returns the operations by key and connection."""
    encoded = [[[request.encoded() for request in each] for each in part.pipelines] for part in plan.parts]
    scripts = [
        Script(
            (LOOPBACK.client_ip, dice.choice(nodes).port("memcached" if part.is_memcached else "resp")),
            part.is_memcached,
            [(b"".join(itertools.chain(*each)), sum(map(len, each))) for each in pipelines],
        )
        for part, pipelines in zip(plan.parts, encoded, strict=True)
    ]
    if phase.is_full:
        scripts.append(filling(dice.choice(nodes), plan.turn_count, dice))
    results = clients.play(scripts, dice.randint(1, min(PROCESS_COUNT, len(scripts))))

    histories: dict[str, list[list[Operation]]] = defaultdict(lambda: [[] for _ in plan.parts])
    may_miss = phase.is_full and phase.node_count > 1
    for number, part in enumerate(plan.parts):
        for requests, commands, exchange in zip(
            part.pipelines, encoded[number], results[number], strict=True
        ):
            replies = iter(exchange.replies)
            for request, sent in zip(requests, commands, strict=True):
                own = [next(replies) for _ in sent]
                for key, operation in request.operations(
                    own, exchange.start, exchange.end, reads_may_miss=may_miss
                ):
                    histories[key][number].append(operation)
    return histories


def check_phase(name: str, clients: Clients, options: argparse.Namespace) -> list[str]:
    phase, dice, began = PHASES[name], random.Random(f"{name} {options.seed}"), time.monotonic()
    counts, findings = Counter[str](), list[str]()
    with Cluster(2, ["--io-threads", str(options.io_threads), *phase.flags]) as cluster:
        cluster.start(options.binaries, phase.node_count)
        while (
            counts["operations"] < phase.share * options.operations
            and len(findings) < MAXIMUM_VIOLATION_COUNT
        ):
            counts["rounds"] += 1
            plan = Round(counts["rounds"], dice, reads=phase.reads)
            for key, history in play(plan, phase, cluster.nodes, clients, dice).items():
                counts["keys"] += 1
                counts["operations"] += sum(map(len, history))
                if violation := find_violation(history, evicts=phase.is_full):
                    findings.append(f"{name}, key {key}: {violation}")
        for event in ("evictions", "expirations", "invalidations"):
            counts[event] = cluster.total(f"{event}_total")
    figures = ", ".join(f"{count} {what}" for what, count in counts.items())
    print(f"{name} ({time.monotonic() - began:.0f} s): {len(findings)} violations in {figures}", flush=True)
    if phase.is_full != (counts["evictions"] > 0):
        findings.append(f"{name}: {counts['evictions']} evictions do not fit the phase")
    return findings


def check() -> list[str]:
    parser = program.options(__doc__, 240_000, "in all phases together")
    parser.add_argument("--phase", choices=PHASES, action="append", help="run only this one; may be repeated")
    parser.add_argument("--io-threads", type=program.positive, default=3, help="of each node (default: 3)")
    options = parser.parse_args()
    # A round makes many objects and hardly any cycles.
    gc.set_threshold(200_000)
    with Clients() as clients:
        return [
            finding for name in options.phase or PHASES for finding in check_phase(name, clients, options)
        ]


if __name__ == "__main__":
    program.run(check)
