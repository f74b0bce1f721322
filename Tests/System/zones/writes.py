"""How long writers wait for other zones."""

import time
from collections.abc import Iterator

from Tests.System.rig.resp import CheckError
from Tests.System.zones.figures import Figure, despite_noise, none_of
from Tests.System.zones.load import Outcome, Request, converse_together, milliseconds, random_key
from Tests.System.zones.reads import LEAVING_PERCENT, NOISE_FACTOR, latencies, slow_percent
from Tests.System.zones.site import HOME, Site

# Halfway between one crossing and back, and two.
ROUND_TRIPS = 1.5
SLACK_MILLISECONDS = 10
# A forwarded write waits for a processor about so many times as often as a PING.
WAITS_PER_PING = 3
# Less than a node waits for a silent primary: 35 % of the shorter write timeout.
CUT_OFF_MILLISECONDS = 300


def writes(site: Site) -> Iterator[Figure]:
    """An ordered SET or INCR takes at most one crossing and back."""
    seen: list[Outcome] = []
    bound = ROUND_TRIPS * 1000 * site.variant.round_trip_seconds + SLACK_MILLISECONDS

    def script() -> Iterator[Request]:
        for _ in range(10):
            string, counter = random_key(site.dice, 16), random_key(site.dice, 16)
            for count in (1, 2):
                yield Request(("SET", string, count), "OK")
                yield Request(("INCR", counter), count)
                yield Request(("PING",), "PONG")

    def measure() -> list[Figure]:
        everything = converse_together(site.cluster.nodes, [list(script()) for _ in range(12)])
        seen.extend(everything)
        pings = [each for each in everything if each.request.command[0] == "PING"]
        outcomes = [each for each in everything if each.request.command[0] != "PING"]
        # About half of the keys have their primary in the other zone.
        if site.variant.is_audible and slow_percent(site, outcomes) < 25:
            raise CheckError("hardly a write took a round trip: the wire or the order of writes is broken")
        # Only the tail gets room for a busy machine, so the check never becomes empty.
        noise = WAITS_PER_PING * milliseconds(pings, 99)
        bounds = {90: bound, 99: round(bound + noise)} if site.variant.is_audible else {}
        return [
            Figure(f"SET, INCR p{rank}", milliseconds(outcomes, rank), "ms", bounds.get(rank))
            for rank in (50, 90, 99)
        ]

    yield from despite_noise(measure, NOISE_FACTOR)
    yield none_of("wrong replies", [str(each) for each in seen if not each.is_right])


def local_writes(site: Site) -> Iterator[Figure]:
    """With the write concern local, SET and DEL are answered within the zone, and read back there."""
    seen: list[Outcome] = []
    nodes = site.nodes_in(HOME)

    def prepare(key_count: int) -> list[list[Request]]:
        """Deletes of keys that were written at their primaries, and then the whole life of a key."""
        keys = [random_key(site.dice, 16) for _ in range(key_count)]
        # `store` counts entries, so earlier deletes must have arrived everywhere.
        time.sleep(0.1 + 2 * site.variant.round_trip_seconds)
        site.store(dict.fromkeys(keys, b"old"))
        return [[r for key in keys[n :: len(nodes)] for r in _life(key)] for n in range(len(nodes))]

    def measure() -> list[Figure]:
        outcomes = converse_together(nodes, prepare(300), seconds=3)
        seen.extend(outcomes)
        figures = []
        for name in ("SET", "DEL", "GET"):
            some = [each for each in outcomes if each.request.command[0] == name]
            if site.variant.is_audible:
                figures.append(Figure(f"{name} waits", slow_percent(site, some), "%", LEAVING_PERCENT))
            figures += latencies(name, some)
        return figures

    yield from despite_noise(measure, NOISE_FACTOR)

    # At any delay, what is answered while the link is silent has not waited for it.
    scripts = prepare(60)
    time.sleep(2 * site.variant.round_trip_seconds)
    site.network.isolate(HOME)
    outcomes = converse_together(nodes, scripts, seconds=2)
    slowest = max(outcomes, key=lambda each: each.seconds)
    detail = f"{slowest.request.command[0]!s} at {slowest.node}"
    yield Figure("slowest with the link cut", 1000 * slowest.seconds, "ms", CUT_OFF_MILLISECONDS, detail)
    yield none_of("wrong replies", [str(each) for each in seen + outcomes if not each.is_right])


def _life(key: bytes) -> list[Request]:
    return [
        Request(("DEL", key), 1),
        Request(("GET", key), None),
        Request(("SET", key, "first"), "OK"),
        Request(("GET", key), b"first"),
        Request(("SET", key, "second"), "OK"),
        Request(("GET", key), b"second"),
        Request(("DEL", key), 1),
        Request(("GET", key), None),
        Request(("DEL", key), 0),
    ]
