"""Hosts in network namespaces, and the faults of the network between them.

Each host has two links. Faults strike the one to its peers, so clients always reach every node.
"""

import ctypes
import os
import shutil
import subprocess
from collections.abc import Iterable
from pathlib import Path
from typing import Self

from Tests.System.rig.node import Host
from Tests.System.rig.resp import CheckError

CLONE_NEWNS, CLONE_NEWUSER, CLONE_NEWNET = 0x20000, 0x10000000, 0x40000000
# Both are reserved for documentation by RFC 5737.
PEER_NETWORK, CLIENT_NETWORK = "192.0.2", "198.51.100"
PEER_PORT = 7946
TOOL_TIMEOUT_SECONDS = 30


def tool(name: str) -> str:
    if (path := shutil.which(name, path=f"{os.environ.get('PATH', os.defpath)}:/usr/sbin:/sbin")) is None:
        raise CheckError(f"{name} is not installed; run .ci/setup --faults")
    return path


def run_tool(*command: str, script: str = "") -> str:
    words = [tool(command[0]), *command[1:]]
    result = subprocess.run(
        words, input=script, capture_output=True, text=True, timeout=TOOL_TIMEOUT_SECONDS, check=False
    )
    if result.returncode != 0:
        raise CheckError(f"{' '.join(command)} failed: {result.stderr.strip()}")
    return result.stdout


class Sandbox:
    """Moves this process, which must not have threads yet, into namespaces of its own for good.

    From there the machine's interfaces and firewall are out of reach, no route leads out, and whatever is
    made vanishes with the last process.
    """

    def __init__(self) -> None:
        user, group = os.geteuid(), os.getegid()
        if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWUSER | CLONE_NEWNS | CLONE_NEWNET) != 0:
            raise CheckError(f"cannot make a user namespace: {os.strerror(ctypes.get_errno())}")
        for name, text in (("setgroups", "deny"), ("uid_map", f"0 {user} 1"), ("gid_map", f"0 {group} 1")):
            Path("/proc/self", name).write_text(text)
        # iproute2 keeps the names of namespaces in the first; libfaketime leaves files in the second.
        for folder in ("/run", "/dev/shm"):
            run_tool("mount", "-t", "tmpfs", "tmpfs", folder)
        script = f"""
            link set dev lo up
            link add name peers up type bridge
            link add name clients up type bridge
            address add {CLIENT_NETWORK}.254/24 dev clients
        """
        run_tool("ip", "-batch", "-", script=script)

    def network(self, names: Iterable[str]) -> "Network":
        return Network(names)


class Network:
    """Hosts that exist within the `with` block. `Sandbox.network` makes it."""

    def __init__(self, names: Iterable[str]) -> None:
        self._numbers = {name: number for number, name in enumerate(names, 1)}

    def __enter__(self) -> Self:
        for name, number in self._numbers.items():
            bridge = self._bridge(name)
            outside = f"""
                netns add {name}
                link add name {name}-peers up master {bridge} type veth peer name peers netns {name}
                link add name {name}-clients up master clients type veth peer name clients netns {name}
            """
            # Without segmentation offload, the firewall sees the packets that a wire would carry.
            inside = f"""
                address add {PEER_NETWORK}.{number}/24 dev peers
                address add {CLIENT_NETWORK}.{number}/24 dev clients
                link set dev peers up gso_max_segs 1
                link set dev clients up
                link set dev lo up
            """
            run_tool("ip", "-batch", "-", script=outside)
            self._run_at(name, "ip", "-batch", "-", script=inside)
        self.heal()
        return self

    def __exit__(self, *_: object) -> None:
        # The kernel removes a namespace some time later, and the names of its links are needed at once.
        lines = (
            f"link delete {name}-peers\nlink delete {name}-clients\nnetns delete {name}\n"
            for name in self._numbers
        )
        run_tool("ip", "-batch", "-", script="".join(lines) + "neighbour flush dev clients\n")

    def host(self, name: str) -> Host:
        # The node dies with this process, even if that is killed.
        launcher = (*self._entrance(name), tool("setpriv"), "--pdeathsig", "KILL")
        return Host(f"{CLIENT_NETWORK}.{self._numbers[name]}", launcher)

    def address(self, name: str) -> str:
        """Where peers reach the node on this host."""
        return f"{self._peer_ip(name)}:{PEER_PORT}"

    def cut(self, senders: Iterable[str], receivers: Iterable[str]) -> None:
        """The receivers no longer hear the senders. The other direction is unaffected."""
        sources = ", ".join(map(self._peer_ip, senders))
        self._drop(receivers, f"ip saddr {{ {sources} }}")

    def partition(self, side: Iterable[str]) -> None:
        inside = set(side)
        outside = self._numbers.keys() - inside
        self.cut(inside, outside)
        self.cut(outside, inside)

    def lose(self, percent: int) -> None:
        self._drop(self._numbers, f"numgen random mod 100 < {percent}")

    def drop_longer_than(self, length: int) -> None:
        """Lowers the path MTU without telling the senders."""
        self._drop(self._numbers, f"meta length > {length}")

    def set_link_mtu(self, length: int) -> None:
        """Lowers the MTU of the hosts' own links, so that sending a longer packet fails."""
        for name in self._numbers:
            self._run_at(name, "ip", "link", "set", "dev", "peers", "mtu", str(length))

    def heal(self) -> None:
        """Stops dropping packets."""
        # The priority is ahead of the reassembly of fragments.
        script = """
            flush ruleset
            add table ip faults
            add chain ip faults arrivals { type filter hook prerouting priority -500; }
        """
        for name in self._numbers:
            self._run_at(name, "nft", "--file", "-", script=script)

    def _drop(self, names: Iterable[str], condition: str) -> None:
        rule = f'add rule ip faults arrivals iifname "peers" {condition} drop\n'
        for name in names:
            self._run_at(name, "nft", "--file", "-", script=rule)

    def _bridge(self, name: str) -> str:
        """What the link of this host to its peers is plugged into."""
        return "peers"

    def _peer_ip(self, name: str) -> str:
        return f"{PEER_NETWORK}.{self._numbers[name]}"

    def _entrance(self, name: str) -> tuple[str, ...]:
        return tool("nsenter"), f"--net=/run/netns/{name}"

    def _run_at(self, name: str, program: str, *arguments: str, script: str = "") -> None:
        run_tool(*self._entrance(name), tool(program), *arguments, script=script)
