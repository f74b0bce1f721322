"""redis-server and memcached on loopback, which never outlive their `with` blocks."""

import getpass
import os
import socket
import subprocess
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from pathlib import Path

from Tests.System.rig.node import wait_for
from Tests.System.rig.ports import reserve_port
from Tests.System.rig.resp import CheckError

HOST = "127.0.0.1"


@contextmanager
def _server(command: Sequence[str], environment: Mapping[str, str]) -> Iterator[int]:
    """Starts a command that ends with the option for its port; gives the port."""
    port = reserve_port()
    process = subprocess.Popen(
        [*command, str(port)], stdout=subprocess.DEVNULL, env={**os.environ, **environment}
    )

    def is_listening() -> bool:
        if process.poll() is not None:
            raise CheckError(f"{command[0]} ended with status {process.returncode}")
        with socket.socket() as client:
            return client.connect_ex((HOST, port)) == 0

    try:
        wait_for(f"{command[0]} to listen", is_listening)
        yield port
    finally:
        process.kill()
        process.wait()


@contextmanager
def redis_server(program: str = "redis-server") -> Iterator[int]:
    with tempfile.TemporaryDirectory(prefix="gridcache-") as folder:
        # Blocking commands time out at the next tick.
        command = [program, "--bind", HOST, "--dir", folder, "--save", "", "--hz", "100", "--port"]
        with _server(command, {}) as port:
            yield port


@contextmanager
def memcached(credentials: tuple[str, str] | None = None, flags: Sequence[str] = ()) -> Iterator[int]:
    """With a user and a password it requires SASL PLAIN."""
    with tempfile.TemporaryDirectory(prefix="gridcache-") as folder:
        command = ["memcached", "-l", HOST, "-U", "0", "-u", getpass.getuser(), *flags]
        if credentials:
            database = Path(folder) / "passwords"
            (Path(folder) / "memcached.conf").write_text(f"mech_list: plain\nsasldb_path: {database}\n")
            add = ["/usr/sbin/saslpasswd2", "-p", "-c", "-a", "memcached", "-f", str(database)]
            subprocess.run([*add, credentials[0]], input=credentials[1].encode(), check=True)
            command.append("-S")
        with _server([*command, "-p"], {"SASL_CONF_PATH": folder}) as port:
            yield port
