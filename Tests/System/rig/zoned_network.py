"""Hosts in zones, with a wire between every two zones that delays packets, and counters of what they send.

A zone is a bridge. A wire is VDE's wirefilter between two TAP devices, which needs no netem in the kernel.
Clients reach every host without delay.
"""

import itertools
import json
import subprocess
import tempfile
from collections.abc import Mapping
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path
from typing import Self

from Tests.System.rig.network import Network, Sandbox, run_tool, tool
from Tests.System.rig.node import wait_for
from Tests.System.rig.resp import CheckError

# So many packets wait for a wirefilter that is short of CPU time, before any is lost.
WIRE_QUEUE_PACKETS = 20_000


@dataclass(frozen=True)
class Traffic:
    """Bytes of IP packets between peers, headers included, by the zones of sender and receiver."""

    byte_counts: Mapping[tuple[str, str], int]

    def __sub__(self, earlier: "Traffic") -> "Traffic":
        return Traffic({way: count - earlier.byte_counts[way] for way, count in self.byte_counts.items()})

    @property
    def total(self) -> int:
        return sum(self.byte_counts.values())

    @property
    def crossing(self) -> int:
        return sum(count for (source, target), count in self.byte_counts.items() if source != target)

    def leaving(self, zone: str) -> int:
        return sum(count for (source, target), count in self.byte_counts.items() if source == zone != target)


class ZonedNetwork(Network):
    """Exists within the `with` block. `zones` maps hosts to their zones, whose names are single letters."""

    def __init__(self, _: Sandbox, zones: Mapping[str, str], one_way_milliseconds: int) -> None:
        super().__init__(zones)
        self._zone_of = zones
        self._zones = sorted(set(zones.values()))
        self._delay = one_way_milliseconds
        self._wires: list[subprocess.Popen[bytes]] = []

    def __enter__(self) -> Self:
        with ExitStack() as stack:
            for zone in self._zones:
                run_tool("ip", "link", "add", "name", f"zone-{zone}", "up", "type", "bridge")
                stack.callback(run_tool, "ip", "link", "delete", f"zone-{zone}")
            for one, other in itertools.combinations(self._zones, 2):
                self._lay_wire(one, other, stack)
            self._install_counters()
            stack.callback(run_tool, "nft", "delete table bridge zones")
            super().__enter__()
            self._stack = stack.pop_all()
        return self

    def __exit__(self, *_: object) -> None:
        with self._stack:
            super().__exit__()

    def traffic(self) -> Traffic:
        """All that the hosts have sent to their peers so far."""
        if any(wire.poll() is not None for wire in self._wires):
            raise CheckError("a wirefilter has ended")
        listing = json.loads(run_tool("nft", "--json", "list counters table bridge zones"))["nftables"]
        counters = (item["counter"] for item in listing if "counter" in item)
        return Traffic({(each["name"][-2], each["name"][-1]): each["bytes"] for each in counters})

    def isolate(self, zone: str) -> None:
        """Silences all wires of a zone, in both directions and at one instant, for good."""
        rules = (
            f'add rule bridge zones arrivals iifname "wire-{end}" ether type ip drop\n'
            for other in self._zones
            if other != zone
            for end in (zone + other, other + zone)
        )
        run_tool("nft", "--file", "-", script="".join(rules))

    def _bridge(self, name: str) -> str:
        return f"zone-{self._zone_of[name]}"

    def _lay_wire(self, one: str, other: str, stack: ExitStack) -> None:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="gridcache-")))
        ends = {f"wire-{one}{other}": one, f"wire-{other}{one}": other}
        for end, zone in ends.items():
            # A bridge forwards nothing between isolated ports, so three zones make no loop.
            script = f"""
                tuntap add dev {end} mode tap
                link set dev {end} up master zone-{zone} txqueuelen {WIRE_QUEUE_PACKETS}
                link set dev {end} type bridge_slave isolated on
            """
            run_tool("ip", "-batch", "-", script=script)
            stack.callback(run_tool, "ip", "link", "delete", end)
            # A colon separates the ends on the command line, so their URLs come from files.
            (folder / end).write_text(f"tap://{end}\n")
        plugs = ":".join(str(folder / end) for end in ends)
        command = [tool("setpriv"), "--pdeathsig", "KILL", tool("wirefilter"), "-v", plugs]
        with (folder / "log").open("wb") as log:
            # It ends with its input.
            wire = subprocess.Popen(
                [*command, "-d", str(self._delay)], stdin=subprocess.PIPE, stdout=log, stderr=log
            )
        stack.enter_context(wire)
        stack.callback(wire.kill)
        self._wires.append(wire)

        def is_plugged_in() -> bool:
            if wire.poll() is not None:
                raise CheckError(f"wirefilter failed: {(folder / 'log').read_text().strip()}")
            return all("state forwarding" in run_tool("bridge", "link", "show", "dev", end) for end in ends)

        wait_for(f"the wire between the zones {one} and {other}", is_plugged_in, 10)

    def _install_counters(self) -> None:
        lines = [
            "add table bridge zones",
            "add chain bridge zones arrivals { type filter hook prerouting priority 0; }",
        ]
        addresses = {
            zone: ", ".join(self._peer_ip(name) for name, its in self._zone_of.items() if its == zone)
            for zone in self._zones
        }
        for source, target in itertools.product(self._zones, repeat=2):
            # A packet that crosses is counted at the first of its two bridges.
            way = f'iifname != "wire-*" ip saddr {{ {addresses[source]} }} ip daddr {{ {addresses[target]} }}'
            lines += [
                f"add counter bridge zones sent_{source}{target}",
                f"add rule bridge zones arrivals {way} counter name sent_{source}{target}",
            ]
        run_tool("nft", "--file", "-", script="\n".join(lines) + "\n")
