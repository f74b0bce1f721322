"""The cases in the order in which they run, and the clusters that they need."""

from collections.abc import Callable, Iterator
from dataclasses import dataclass

from Tests.System.zones import reads, service, volume, writes
from Tests.System.zones.figures import Figure
from Tests.System.zones.site import Layout, Site

TWO_ZONES = Layout(("a1", "a2", "a3", "b1", "b2", "b3"))
THREE_ZONES = Layout(("a1", "a2", "b1", "b2", "c1", "c2"))
LOCAL_CONCERN = Layout(TWO_ZONES.names, ("--write-concern", "local"))


@dataclass(frozen=True)
class Case:
    name: str
    run: Callable[[Site], Iterator[Figure]]
    layout: Layout
    # Whether the next case may use the cluster, if it has the same layout.
    leaves_cluster_intact: bool = False
    needs_wan: bool = False
    # Whether it begins before the nodes have found each other.
    starts_cold: bool = False


CASES = (
    Case("reads", reads.reads, TWO_ZONES, leaves_cluster_intact=True),
    Case("writes", writes.writes, TWO_ZONES, leaves_cluster_intact=True),
    Case("bytes", volume.volume, TWO_ZONES, leaves_cluster_intact=True),
    Case("join", volume.join, TWO_ZONES),
    Case("throughput", volume.throughput, TWO_ZONES, needs_wan=True),
    Case("local", writes.local_writes, LOCAL_CONCERN),
    Case("congestion", service.congestion, THREE_ZONES),
    Case("cut", service.cut, THREE_ZONES),
    Case("kill", service.kill, THREE_ZONES),
    Case("healthy", service.healthy, THREE_ZONES, needs_wan=True, starts_cold=True),
)
