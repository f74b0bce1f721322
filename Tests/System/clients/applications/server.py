"""The server process of an application, which never outlives its `with` block."""

import os
import signal
import socket
import subprocess
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path

from Tests.System.clients.references import HOST
from Tests.System.rig.node import wait_for
from Tests.System.rig.resp import CheckError

# The limit for starting an application, and for one request to it.
SLOWEST_SECONDS = 180


def unpacked(path: str) -> Path:
    """A file of the Debian packages that `.ci/setup --applications` has unpacked."""
    return Path(os.environ["UNPACKED_PACKAGES"]) / path


@contextmanager
def serving(command: Sequence[str], port: int, environment: Mapping[str, str]) -> Iterator[None]:
    """Enters once the command listens at the port; ends it together with its workers."""
    with tempfile.NamedTemporaryFile(prefix="gridcache-") as log:
        process = subprocess.Popen(
            command,
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
            env={"PATH": os.environ["PATH"], **environment},
            process_group=0,
        )

        def is_listening() -> bool:
            if process.poll() is not None:
                raise CheckError(f"{command[0]} ended with status {process.returncode}")
            with socket.socket() as client:
                return client.connect_ex((HOST, port)) == 0

        try:
            wait_for(f"{command[0]} to listen", is_listening, SLOWEST_SECONDS)
            yield
        except Exception:
            print(f"{command[0]} at port {port} logged last:")
            print(*Path(log.name).read_text(errors="replace").splitlines()[-5:], sep="\n")
            raise
        finally:
            with suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()
