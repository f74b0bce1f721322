"""The case of a large bitmap that all nodes write at once."""

import os
import random
import time
from collections.abc import Sequence

from Tests.System.cases.stage import Stage
from Tests.System.cases.traffic import Traffic
from Tests.System.rig.cluster import LOCAL_READS
from Tests.System.rig.meter import sent_bytes
from Tests.System.rig.resp import Reply, RESPClient

BIT_COUNT, BITS_PER_ITEM, SECONDS = 32_000_000, 7, 3
MAXIMUM_BYTES_PER_BIT = 2000


def bloom_filter(stage: Stage) -> None:
    """All nodes set random bits of a 4 MB bitmap: each bit sends little, and every node has them all."""
    cluster, offsets = stage.cluster(flags=LOCAL_READS), set[int]()
    stage.client(cluster.nodes[0]).call("SETBIT", "filter", stage.vary(BIT_COUNT), 0)
    time.sleep(1)

    def add(client: RESPClient, _: int, dice: random.Random) -> Sequence[Reply]:
        bits = [dice.randrange(BIT_COUNT // 2) for _ in range(BITS_PER_ITEM)]
        offsets.update(bits)
        return client.pipeline([("SETBIT", "filter", bit, 1) for bit in bits])

    before = sent_bytes(os.getpid())
    with Traffic(cluster.nodes * 2, add, stage.dice, pause=0) as traffic:
        time.sleep(SECONDS)
    time.sleep(1)
    each = (sent_bytes(os.getpid()) - before) // max(1, traffic.count)
    stage.report(str(traffic), holds=not traffic.failures)
    stage.report(
        f"{each} bytes for each bit, those of the clients included", holds=each <= MAXIMUM_BYTES_PER_BIT
    )
    counts = [stage.client(node).number("BITCOUNT", "filter") for node in cluster.nodes]
    stage.report(
        f"{len(offsets)} bits were set; the nodes count {counts}", holds=set(counts) == {len(offsets)}
    )
