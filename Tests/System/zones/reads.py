"""Which share of the reads leaves the zone, told in two ways that do not ask the nodes.

By latency: a read that has waited for another zone takes at least a round trip. That needs a long link.

By bytes: a read that leaves takes its key along, and the keys here are long and random. So the bytes that
leave the zone, divided by the length of a key, are an upper bound of the reads that left, hedges included.
Gossip is not subtracted: it amounts to about one key a second. Where writes cross as well, the same writes
are repeated without the reads, and their bytes are subtracted.

A key also leaves in a report when it becomes hot, and after that at one hit in 1,024. So the keys are either
hot before the bytes are counted, or seldom hit.
"""

import random
import time
from collections.abc import Callable, Iterator, Sequence
from functools import partial

from Tests.System.rig.resp import CheckError, Command
from Tests.System.zones.figures import Figure, despite_noise, none_of
from Tests.System.zones.load import Outcome, Request, converse_together, milliseconds, mixture, random_key
from Tests.System.zones.site import HOME, Site, perform

LEAVING_PERCENT = 1
# A share up to so many times the bound may be the machine's doing.
NOISE_FACTOR = 5
KEY_BYTES, KEY_COUNT = 2048, 500
READ_COUNT = 2400
# Reads that stay in the zone are done long before; this ends a measurement of those that do not.
READ_SECONDS, MIXED_SECONDS = 3, 6
WRITE_SHARE = 0.1
HEATING_ROUNDS, REPORT_SECONDS = 6, 0.3
# On a longer link, a read that has left may be overtaken by its hedge in the zone, before a round trip ends.
SLOW_SECONDS = 0.05


def reads(site: Site) -> Iterator[Figure]:
    """Under 1 % of the reads leave the zone, also among writes and right after one's own."""
    dice = site.dice
    strings, hashes, absent = ([random_key(dice, KEY_BYTES) for _ in range(KEY_COUNT)] for _ in range(3))
    values = {key: dice.randbytes(32) for key in strings + hashes}
    before = site.network.traffic()
    site.store({key: values[key] for key in strings})
    site.store({key: values[key] for key in hashes}, ("HSET", "field"))
    site.await_replication()
    if (site.network.traffic() - before).crossing < len(values) * KEY_BYTES:
        raise CheckError("the counters have missed keys that crossed, so they prove nothing")
    _heat(site, [*(("GET", key) for key in strings), *(("HLEN", key) for key in hashes)])

    def get() -> Request:
        return Request(("GET", key := dice.choice(strings)), values[key])

    def get_ten() -> Request:
        keys = dice.sample(strings, 2) + dice.sample(absent, 8)
        return Request(("MGET", *keys), [values.get(key) for key in keys])

    def get_field() -> Request:
        key = dice.choice(hashes)
        if dice.random() < 0.5:
            return Request(("HGET", key, "field"), values[key])
        return Request(("HGETALL", key), [b"field", values[key]])

    def miss() -> Request:
        return Request(("GET", dice.choice(absent)), None)

    seen: list[Outcome] = []
    for name, make in (("GET", get), ("MGET of 10", get_ten), ("HGET(ALL)", get_field), ("miss", miss)):
        yield from despite_noise(partial(_only_reads, site, name, make, seen), NOISE_FACTOR)
    mixed = _mixed_by_latency if site.variant.is_audible else _mixed_by_bytes
    yield from despite_noise(partial(mixed, site, seen), NOISE_FACTOR)
    yield none_of("wrong replies", [str(each) for each in seen if not each.is_right])


def slow_percent(site: Site, outcomes: Sequence[Outcome]) -> float:
    # The wire counts whole milliseconds, so each way can be up to one shorter.
    threshold = min(site.variant.round_trip_seconds - 0.002, SLOW_SECONDS)
    return 100 * sum(each.seconds >= threshold for each in outcomes) / len(outcomes)


def latencies(name: str, outcomes: Sequence[Outcome]) -> list[Figure]:
    return [Figure(f"{name} p{rank}", milliseconds(outcomes, rank), "ms") for rank in (50, 90)]


def _heat(site: Site, commands: Sequence[Command]) -> None:
    """Makes the keys hot in the home zone, in rounds, because a node keeps only 1 MiB of unsent reports."""
    for _ in range(HEATING_ROUNDS):
        for node in site.nodes_in(HOME):
            perform(node, [*commands, *commands])
        time.sleep(REPORT_SECONDS)


def _only_reads(site: Site, name: str, make: Callable[[], Request], seen: list[Outcome]) -> list[Figure]:
    nodes = site.nodes_in(HOME)
    scripts = [[make() for _ in range(READ_COUNT // len(nodes))] for _ in nodes]
    outcomes, byte_count = _run(site, scripts, READ_SECONDS)
    seen += outcomes
    by_bytes = min(100.0, 100 * byte_count / KEY_BYTES / len(outcomes))
    by_latency = slow_percent(site, outcomes) if site.variant.is_audible else 0
    detail = f"of {len(outcomes)} reads, {by_bytes:.2f} % by bytes"
    detail += f" and {by_latency:.2f} % by latency" if site.variant.is_audible else ""
    share = Figure(f"{name} leaves", max(by_bytes, by_latency), "%", LEAVING_PERCENT, detail)
    return [share, *latencies(name, outcomes)]


def _mixed_by_latency(site: Site, seen: list[Outcome]) -> list[Figure]:
    # The clients spend most of their time waiting for writes, so it takes many of them.
    scripts = _mixed_scripts(site.dice, clients=12, requests=250, key_count=12)
    outcomes, _ = _run(site, scripts, MIXED_SECONDS)
    seen += outcomes
    all_reads = [each for each in outcomes if each.request.is_read]
    own = [each for each in all_reads if each.request.reads_back]
    return [
        Figure("mixed leaves", slow_percent(site, all_reads), "%", LEAVING_PERCENT, "by latency"),
        *latencies("mixed", all_reads),
        Figure("mixed, own write leaves", slow_percent(site, own), "%"),
    ]


def _mixed_by_bytes(site: Site, seen: list[Outcome]) -> list[Figure]:
    scripts = _mixed_scripts(site.dice, clients=3, requests=3000, key_count=3000)
    outcomes, with_reads = _run(site, scripts)
    seen += outcomes
    # The hash tag of a key is the whole of its former self, so the twins have the same owners.
    twins = [
        [
            Request((each.command[0], b"{%b}" % _key(each), *each.command[2:]), each.expected)
            for each in script
            if not each.is_read
        ]
        for script in scripts
    ]
    writes, without_reads = _run(site, twins)
    seen += writes
    all_reads = [each for each in outcomes if each.request.is_read]
    # A large negative difference is noise that could hide reads, so it must not pass either.
    share = 100 * abs(with_reads - without_reads) / KEY_BYTES / len(all_reads)
    detail = f"{with_reads} bytes left with {len(all_reads)} reads, and {without_reads} without"
    return [Figure("mixed leaves", share, "%", LEAVING_PERCENT, detail), *latencies("mixed", all_reads)]


def _mixed_scripts(dice: random.Random, clients: int, requests: int, key_count: int) -> list[list[Request]]:
    keys = ([random_key(dice, KEY_BYTES) for _ in range(key_count)] for _ in range(clients))
    return [list(mixture(dice, each, requests, WRITE_SHARE)) for each in keys]


def _key(request: Request) -> bytes:
    key = request.command[1]
    assert isinstance(key, bytes)
    return key


def _run(site: Site, scripts: Sequence[Sequence[Request]], seconds: float = 60) -> tuple[list[Outcome], int]:
    """The outcomes at the nodes of the home zone, and the bytes that left it meanwhile."""
    before = site.network.traffic()
    outcomes = converse_together(site.nodes_in(HOME), scripts, seconds)
    site.await_replication()
    # What another zone sends in return may cause more.
    time.sleep(site.variant.round_trip_seconds)
    return outcomes, (site.network.traffic() - before).leaving(HOME)
