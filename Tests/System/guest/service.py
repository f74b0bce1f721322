"""The packaged service, as an operator and a client see it."""

from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path

from Tests.System.guest.shell import TIMEOUT_SECONDS, attempt, expect, run
from Tests.System.rig.resp import Argument, CheckError, Reply, RESPClient

UNIT = "gridcached.service"
SETTINGS = Path("/etc/gridcached/gridcached.yaml")
SECRET = Path("/etc/gridcached/secret")
MEBIBYTE = 1 << 20


def systemctl(*command: str) -> str:
    return run("systemctl", *command, UNIT)


def show(name: str) -> str:
    """A property of the unit."""
    return systemctl("show", "--value", "--property", name)


@contextmanager
def configured(text: str) -> Iterator[None]:
    """Replaces the configuration for a while, and leaves the service stopped."""
    original = SETTINGS.read_text()
    SETTINGS.write_text(text)
    yield
    systemctl("stop")
    # This fails for a unit that systemd has unloaded, and so has nothing to reset.
    attempt("systemctl", "reset-failed", UNIT)
    SETTINGS.write_text(original)


def journal() -> str:
    return run("journalctl", "--unit", UNIT, "--lines", "20", "--output", "cat")


def failures() -> list[str]:
    """The result of each run of the unit that has failed, such as `signal` or `oom-kill`."""
    run("journalctl", "--sync")
    return run("journalctl", "--output", "cat", "--output-fields", "UNIT_RESULT", f"UNIT={UNIT}").split()


def connect() -> RESPClient:
    client = RESPClient(("127.0.0.1", 6379))
    client.socket.settimeout(TIMEOUT_SECONDS)
    return client


def call(*command: Argument) -> Reply:
    with closing(connect()) as client:
        return client.call(*command)


def info(field: str) -> int:
    """A number that `INFO` reports."""
    reply = call("INFO")
    for line in reply.decode().splitlines() if isinstance(reply, bytes) else []:
        if line.startswith(f"{field}:"):
            return int(line.partition(":")[2])
    raise CheckError(f"INFO lacks {field}: {reply!r}")


def expect_serving() -> None:
    """The unit is active, and the node serves without a retry: systemd has waited for its notification."""
    expect("the unit's state", show("ActiveState"), "active")
    expect("SET", call("SET", "greeting", "hello"), "OK")
    expect("GET", call("GET", "greeting"), b"hello")
