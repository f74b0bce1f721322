"""Machines with their own address, /etc and /var/lib, so that files work at the paths that they name."""

import shutil
import subprocess
from collections.abc import Mapping, Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from itertools import count
from pathlib import Path
from typing import Self

from Tests.System.rig.network import CLIENT_NETWORK, run_tool, tool
from Tests.System.rig.resp import CheckError

# Reserved for documentation by RFC 3849.
IPV6_NETWORK = "2001:db8:"
COMMAND_TIMEOUT_SECONDS = 180
HOSTS_FILE_SIZE = 4096
NUMBERS = count(1)


def require(condition: object, failure: str) -> None:
    if not condition:
        raise CheckError(failure)


@dataclass(frozen=True)
class Machine:
    name: str
    ip: str
    etc: Path


class Site:
    """Needs a `Sandbox`. Its processes end with the `with` block."""

    def __init__(self, folder: Path, binaries: Path, tools: Path) -> None:
        self.folder, self.binaries, self.tools = folder, binaries, tools
        self._hosts = folder / "hosts"
        self._stack = ExitStack()

    def __enter__(self) -> Self:
        self._hosts.touch()
        (self.folder / "lib/gridcached").mkdir(parents=True)
        # A bridge otherwise takes the lowest address of its ports, so a new machine could cut off older ones.
        run_tool("ip", "link", "set", "dev", "clients", "address", "02:00:00:00:00:01")
        run_tool("ip", "address", "replace", f"{IPV6_NETWORK}:fffe/64", "dev", "clients", "nodad")
        return self

    def __exit__(self, *_: object) -> None:
        self._stack.close()

    def machine(self, is_ipv6: bool = False) -> Machine:
        """A new one, with an address that none had before."""
        number = next(NUMBERS)
        name, ip = f"m{number}", f"{IPV6_NETWORK}:{number}" if is_ipv6 else f"{CLIENT_NETWORK}.{number}"
        outside = f"""
            netns add {name}
            link add name {name} up master clients type veth peer name eth0 netns {name}
        """
        inside = f"""
            address add {ip}/{"64 nodad" if is_ipv6 else "24"} dev eth0
            link set dev eth0 up
            link set dev lo up
        """
        run_tool("ip", "-batch", "-", script=outside)
        run_tool("nsenter", f"--net=/run/netns/{name}", tool("ip"), "-batch", "-", script=inside)
        etc = self.folder / name
        etc.mkdir()
        (etc / "hosts").hardlink_to(self._hosts)
        (etc / "host.conf").write_text("multi on\n")
        (etc / "nsswitch.conf").write_text("hosts: files\n")
        shutil.copy("/etc/ld.so.cache", etc)
        return Machine(name, ip, etc)

    def publish(self, names: Sequence[tuple[str, str]]) -> None:
        """Has all machines resolve these names to these addresses, and no others."""
        # Overwritten in place and padded, so that a reader never finds the file empty.
        with self._hosts.open("r+") as hosts:
            hosts.write("".join(f"{ip} {name}\n" for name, ip in names).ljust(HOSTS_FILE_SIZE))

    def start_node(
        self, machine: Machine, arguments: Sequence[str], environment: Mapping[str, str]
    ) -> subprocess.Popen[bytes]:
        return self.start(
            machine.name, [*self._entrance(machine), self.binaries / "gridcached", *arguments], environment
        )

    def execute(self, machine: Machine, command: Sequence[str], environment: Mapping[str, str]) -> bool:
        """Whether the command succeeds on that machine. Its output goes to a log."""
        with (self.folder / f"{machine.name}-commands.log").open("ab") as log:
            result = subprocess.run(
                [*self._entrance(machine), *command],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                env=environment,
                timeout=COMMAND_TIMEOUT_SECONDS,
                check=False,
            )
        return result.returncode == 0

    def _entrance(self, machine: Machine) -> list[str | Path]:
        """All machines share /var/lib, as pods share a volume."""
        mounts = f'{tool("mount")} --bind "$0" /var/lib; {tool("mount")} --bind "$1" /etc; shift; exec "$@"'
        namespaces = [tool("nsenter"), f"--net=/run/netns/{machine.name}", tool("unshare"), "--mount"]
        return [*namespaces, "/bin/sh", "-ec", mounts, self.folder / "lib", machine.etc]

    def start(
        self, name: str, command: Sequence[str | Path], environment: Mapping[str, str]
    ) -> subprocess.Popen[bytes]:
        with (self.folder / f"{name}.log").open("wb") as log:
            process = subprocess.Popen(
                [tool("setpriv"), "--pdeathsig", "KILL", *command], stdout=log, stderr=log, env=environment
            )
        self._stack.callback(process.wait)
        self._stack.callback(process.kill)
        return process

    def attempt(self, *command: str | Path, text: str = "") -> subprocess.CompletedProcess[str]:
        environment = {"HOME": str(self.folder), "KUBECONFIG": str(self.folder / "kubeconfig")}
        return subprocess.run(
            command,
            input=text,
            capture_output=True,
            text=True,
            cwd=self.folder,
            env=environment,
            timeout=COMMAND_TIMEOUT_SECONDS,
            check=False,
        )

    def run(self, *command: str | Path, text: str = "") -> str:
        result = self.attempt(*command, text=text)
        require(
            result.returncode == 0, f"{' '.join(map(str, command))} failed: {result.stdout}{result.stderr}"
        )
        return result.stdout

    def log(self, name: str) -> str:
        return (self.folder / f"{name}.log").read_text(errors="replace")

    def last_log_lines(self) -> str:
        names = sorted(path.stem for path in self.folder.glob("*.log"))
        return "\n".join(
            f"{name}: {line[:300]}" for name in names for line in self.log(name).splitlines()[-4:]
        )
