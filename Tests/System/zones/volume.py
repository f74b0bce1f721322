"""How many bytes replication and handoff send between zones, and how fast."""

import json
import random
import time
from collections.abc import Iterator, Mapping

from Tests.System.rig.node import wait_for
from Tests.System.rig.resp import CheckError
from Tests.System.zones.figures import Figure, despite_noise
from Tests.System.zones.load import random_key
from Tests.System.zones.site import COPIES, HOME, NEWCOMER, Site, perform, slot_of

VALUE_BYTES = 1024
# One copy, with its key, the headers of its packets and their acknowledgements.
CROSSINGS = 1.3
# What crosses in a join is comparisons of slots, whatever their size.
JOIN_PERCENT = 15
BURST_VALUES = 30_000
# Room for a connection that starts slowly.
CATCH_UP_SECONDS = 3


def volume(site: Site) -> Iterator[Figure]:
    """A value crosses once, and small ones cross compressed."""
    dice = site.dice

    def measure_random() -> list[Figure]:
        ratio = _crossings(site, {random_key(dice, 12): dice.randbytes(VALUE_BYTES) for _ in range(6000)})
        if ratio < 1:
            raise CheckError(f"only {ratio:.2f} of each random value crossed: the counters are broken")
        return [Figure("random 1 KiB crosses", ratio, "times", CROSSINGS)]

    def measure_records() -> list[Figure]:
        ratio = _crossings(site, {random_key(dice, 12): _record(dice) for _ in range(6000)})
        return [Figure("JSON of 400 B crosses", ratio, "times", 1)]

    # A round of anti-entropy, or packets that are sent again, can add to one measurement.
    yield from despite_noise(measure_random, 1.2)
    yield from despite_noise(measure_records, 1.2)


def throughput(site: Site) -> Iterator[Figure]:
    """The copies keep up with pipelined SETs of 1 KiB at one primary."""
    node, primaries = site.nodes_in(HOME)[0], site.primaries()

    def measure() -> list[Figure]:
        candidates = (random_key(site.dice, 12) for _ in range(BURST_VALUES * len(site.cluster.nodes)))
        keys = [key for key in candidates if primaries[slot_of(key)] is node]
        commands = [("SET", key, site.dice.randbytes(VALUE_BYTES)) for key in keys]
        entry_count = site.cluster.total("entries") + COPIES * len(keys)
        began = time.monotonic()
        perform(node, commands)
        answered = time.monotonic()
        site.await_entries(entry_count)
        ended = time.monotonic()
        return [
            Figure("SET answered", len(keys) / (answered - began), "1/s"),
            Figure("SET at all owners", len(keys) / (ended - began), "1/s"),
            Figure("last copy after last reply", ended - answered, "s", CATCH_UP_SECONDS),
        ]

    yield from despite_noise(measure, 3)
    yield Figure("abandoned copies", site.cluster.total("abandoned_copies_total"), below=1)


def join(site: Site) -> Iterator[Figure]:
    """A seventh node gets its slots from its own zone."""
    values = {random_key(site.dice, 12): site.dice.randbytes(8 * VALUE_BYTES) for _ in range(4000)}
    site.store(values)
    site.await_replication()
    before, began = site.network.traffic(), time.monotonic()
    newcomer = site.launch(NEWCOMER)
    wait_for("a settled cluster", site.cluster.is_settled)
    seconds = time.monotonic() - began
    # The other former owners compare their copies afterwards.
    site.settle()
    site.await_replication()
    traffic = site.network.traffic() - before
    held = newcomer.metrics()["memory_used_bytes"]
    if min(held, traffic.total) < sum(map(len, values.values())) / 4:
        raise CheckError(f"too little to judge: {traffic.total} bytes were sent, and {held:.0f} are held")
    yield Figure("handoff", traffic.total / 2**20, "MiB")
    yield Figure("handoff crosses", 100 * traffic.crossing / traffic.total, "%", JOIN_PERCENT)
    yield Figure("synced after", seconds, "s")


def _crossings(site: Site, values: Mapping[bytes, bytes]) -> float:
    """All bytes between the zones, in both directions, for each byte of these values."""
    site.await_replication()
    before = site.network.traffic()
    site.store(values)
    site.await_replication()
    return (site.network.traffic() - before).crossing / sum(map(len, values.values()))


def _record(dice: random.Random) -> bytes:
    """Too short to be stored compressed, and like its neighbours rather than repetitive in itself."""
    number = dice.randrange(10**8)
    record = {
        "id": number,
        "email": f"customer{number}@example.org",
        "session": dice.randbytes(8).hex(),
        "plan": dice.choice(["free", "team", "enterprise"]),
        "locale": dice.choice(["en-GB", "de-DE", "pt-BR", "ja-JP"]),
        "created_at": f"2024-{dice.randint(1, 12):02}-{dice.randint(1, 28):02}T00:00:00Z",
        "permissions": ["orders:read", "orders:write", "invoices:read", "profile:write"],
        "preferences": {"newsletter": dice.random() < 0.5, "theme": "system", "items_per_page": 25},
        "basket": {"items": dice.randrange(10), "total_cents": dice.randrange(10**5), "currency": "EUR"},
    }
    return json.dumps(record).encode()
