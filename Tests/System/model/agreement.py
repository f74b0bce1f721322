"""The check of a quiet cluster: every node agrees with the model, and SCAN with the nodes."""

import time
from collections.abc import Sequence
from contextlib import closing

from Tests.System.model.key_model import MAXIMUM_LAG_SECONDS, Key
from Tests.System.model.oracle import Oracle, has_ttl, has_value
from Tests.System.model.tally import Rule
from Tests.System.model.worker import Worker
from Tests.System.rig.node import Node
from Tests.System.rig.resp import Reply


def check_agreement(worker: Worker, nodes: Sequence[Node], oracle: Oracle, quiet_since: float) -> None:
    """Reads all keys of a resting worker at all nodes; those that differ get time to catch up."""
    with closing(nodes[0].resp(worker.database)) as client:
        # Before the reads: an eviction in between can only take away from what is served.
        listed = client.scan(worker.pattern)
    wrong: set[Key] = set()
    served: set[Key] = set()
    for node in nodes:
        pending = worker.keys
        while pending:
            is_last_try = time.monotonic() > quiet_since + MAXIMUM_LAG_SECONDS
            differing = []
            for key, value, ttl in _read(node, worker.database, pending):
                excuse = _excuse(key, value, ttl, evicts=oracle.evicts)
                if excuse is not None:
                    oracle.tally.holds(Rule.AGREEMENT, excuse or None)
                    if value is not None:
                        served.add(key)
                elif is_last_try:
                    oracle.tally.breaks(Rule.AGREEMENT, f"{node.name} has {value!r:.40}/{ttl!r}; {key}")
                    wrong.add(key)
                else:
                    differing.append(key)
            pending = differing
            time.sleep(0.05 if pending else 0)
    for key in served - wrong:
        if key.name in listed:
            oracle.tally.holds(Rule.LISTING)
        else:
            oracle.tally.breaks(Rule.LISTING, f"SCAN at {nodes[0].name} omits what is served; {key}")
    for key in wrong:
        key.retire()


def _read(node: Node, database: int, keys: Sequence[Key]) -> list[tuple[Key, Reply, Reply]]:
    with closing(node.resp(database)) as client:
        replies = client.pipeline((verb, key.name) for key in keys for verb in ("GET", "TTL"))
    return list(zip(keys, replies[::2], replies[1::2], strict=True))


def _excuse(key: Key, value: Reply, ttl: Reply, *, evicts: bool) -> str | None:
    """Empty if the replies agree with the model, None if nothing excuses the difference."""
    if any(has_value(state, value) and has_ttl(state, ttl) for state in key.states):
        return ""
    states = [*key.states, None]
    if evicts and any(has_value(s, value) for s in states) and any(has_ttl(s, ttl) for s in states):
        return "evicted"
    return None
