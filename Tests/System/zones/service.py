"""What clients notice when a zone is lost, when its links are full, and when only the distance is long."""

import itertools
import json
import re
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack

from Tests.System.rig.node import wait_for
from Tests.System.rig.resp import CheckError
from Tests.System.zones.figures import Figure, none_of
from Tests.System.zones.load import (
    BackgroundLoad,
    Outcome,
    Request,
    converse_together,
    milliseconds,
    random_key,
)
from Tests.System.zones.site import NEWCOMER, Site

LOST_ZONE = "c"
# With fewer writes that a node has acknowledged, a run proves nothing.
MINIMUM_EVIDENCE = 10
LARGE_VALUE_BYTES, CONGESTION_WRITES, CONGESTION_SECONDS = 8 << 20, 1000, 10


def cut(site: Site) -> Iterator[Figure]:
    """When the links of one zone of three fall silent, errors end within the write timeout."""
    return _lose_zone(site, lambda: site.network.isolate(LOST_ZONE))


def kill(site: Site) -> Iterator[Figure]:
    """The same when its nodes are killed."""

    def kill_all() -> None:
        for node in site.nodes_in(LOST_ZONE):
            node.process.kill()

    return _lose_zone(site, kill_all)


def healthy(site: Site) -> Iterator[Figure]:
    """From a cold start through a join and a leave, no request fails and no member is suspected."""
    cluster = site.cluster
    leaver = site.nodes_in(LOST_ZONE)[0]
    loads: dict[str, BackgroundLoad] = {}
    premature: list[str] = []
    with ExitStack() as staying, ExitStack() as leaving:

        def serve_at_ready_nodes() -> bool:
            for node in cluster.nodes:
                if node.name not in loads and node.is_ready():
                    stack = leaving if node is leaver else staying
                    loads[node.name] = stack.enter_context(BackgroundLoad(node, site.dice))
                    members = json.loads(node.get("/v1/ring")[1])["members"]
                    if not set(site.layout.names) <= set(members):
                        premature.append(f"{node.name} with {members}")
            return len(loads) == len(cluster.nodes)

        wait_for("all nodes to be ready", serve_at_ready_nodes)
        site.settle()
        time.sleep(3)
        site.launch(NEWCOMER)
        wait_for(f"{NEWCOMER} to be ready", serve_at_ready_nodes)
        site.settle()
        # A leaving node may refuse requests, so its clients go first.
        leaving.close()
        cluster.leave(leaver)
        site.settle()
        time.sleep(2)
    outcomes = [outcome for load in loads.values() for outcome in load.outcomes]
    _require_evidence(outcomes, list(loads))
    yield none_of("ready without all seeds", premature)
    yield Figure("requests", len(outcomes))
    yield Figure("slowest request", milliseconds(outcomes, 100), "ms")
    yield none_of("errors", [str(each) for each in outcomes if each.has_failed])
    # After an error, its client no longer knows what the key holds.
    unknown = {each.request.command[1] for each in outcomes if each.has_failed}
    wrong = [each for each in outcomes if not each.is_right and each.request.command[1] not in unknown]
    yield none_of("wrong replies", list(map(str, wrong)))
    alarm = re.compile(r"member\.(?:suspected|died) .*")
    alarms = [f"at {node.name}: {line}" for node in cluster.started for line in alarm.findall(node.log)]
    yield none_of("suspicions and deaths", alarms)


def congestion(site: Site) -> Iterator[Figure]:
    """While large values fill the links, a request may fail, but a node never misses its own write."""
    large = site.dice.randbytes(LARGE_VALUE_BYTES)

    def script(keys: Sequence[bytes], value: bytes) -> Iterator[Request]:
        for number in range(CONGESTION_WRITES):
            key, numbered = keys[number % len(keys)], b"%08d%b" % (number, value)
            yield Request(("SET", key, numbered), "OK")
            yield Request(("GET", key), numbered, reads_back=True)

    def new_keys(count: int) -> list[bytes]:
        return [random_key(site.dice, 16) for _ in range(count)]

    scripts = [script(new_keys(10), large) for _ in range(2)]
    scripts += [script(new_keys(CONGESTION_WRITES), b"small") for _ in range(14)]
    outcomes = converse_together(site.cluster.nodes[:1], scripts, CONGESTION_SECONDS)
    answered = [
        read
        for write, read in itertools.pairwise(outcomes)
        if read.request.reads_back and not write.has_failed and not read.has_failed
    ]
    if len(answered) < MINIMUM_EVIDENCE:
        raise CheckError(f"too little to judge: {len(answered)} writes were read back")
    yield Figure("writes read back", len(answered))
    yield Figure("errors", sum(each.has_failed for each in outcomes))
    yield none_of("wrong replies", [str(each) for each in answered if not each.is_right])


def _lose_zone(site: Site, harm: Callable[[], None]) -> Iterator[Figure]:
    """Watches until the zone is declared dead, and for some seconds of the handoff that follows."""
    cluster, timeout = site.cluster, site.variant.write_timeout_seconds
    survivors = [node for node in cluster.nodes if node not in site.nodes_in(LOST_ZONE)]

    def is_given_up() -> bool:
        time.sleep(0.2)
        lost_count = len(site.layout.names) - len(survivors)
        return all(node.metrics()['members{state="dead"}'] == lost_count for node in survivors)

    with ExitStack() as stack:
        loads = [stack.enter_context(BackgroundLoad(node, site.dice)) for node in survivors]
        time.sleep(1.5)
        harm()
        struck = time.monotonic()
        cluster.nodes = survivors
        wait_for("the survivors to declare the zone dead", is_given_up)
        given_up = time.monotonic()
        time.sleep(timeout + 2)
    outcomes = [outcome for load in loads for outcome in load.outcomes]
    _require_evidence(
        [each for each in outcomes if each.start > struck + timeout], [n.name for n in survivors]
    )
    failures = sorted((each for each in outcomes if each.has_failed), key=lambda each: each.start)
    yield Figure("errors", len(failures))
    last = max(0.0, failures[-1].start - struck) if failures else 0.0
    yield Figure("last failed request began after", last, "s", timeout, str(failures[-1]) if failures else "")
    yield Figure("slowest request", milliseconds(outcomes, 100), "ms")
    yield Figure("declared dead after", given_up - struck, "s")


def _require_evidence(outcomes: Sequence[Outcome], names: Sequence[str]) -> None:
    for name in names:
        count = sum(
            each.node == name and not each.request.is_read and not each.has_failed for each in outcomes
        )
        if count < MINIMUM_EVIDENCE:
            raise CheckError(f"too little to judge: {name} acknowledged {count} writes")
