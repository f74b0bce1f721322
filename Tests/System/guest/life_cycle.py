"""The stages of the package's life. Each starts from the state that the one before has left."""

from pathlib import Path

from Tests.System.guest import service
from Tests.System.guest.service import MEBIBYTE, SECRET, SETTINGS, UNIT, show, systemctl
from Tests.System.guest.shell import eventually, expect, expect_failure, run


def _processes() -> list[str]:
    """The user and the ID of each node."""
    rows = (line.split() for line in run("ps", "-e", "-o", "comm=,user:32=,pid=").splitlines())
    return [" ".join(row[1:]) for row in rows if row[0] == "gridcached"]


def _version() -> str:
    return run("dpkg-query", "--show", "--showformat", "${Version}", "gridcache")


def install() -> None:
    """Installing neither starts nor enables the service."""
    run("dpkg", "--install", "package.deb")
    expect("the unit's state", show("ActiveState"), "inactive")
    expect("the unit file's state", show("UnitFileState"), "disabled")


def start() -> None:
    """The node serves in the unit's sandbox, as its own user."""
    systemctl("enable", "--now")
    service.expect_serving()
    expect("the unit file's state", show("UnitFileState"), "enabled")
    expect("the nodes", _processes(), [f"gridcached {show('MainPID')}"])
    run("gridctl", "status")


def reload() -> None:
    """A reload applies a changed memory limit, and keeps the process and its keys."""
    process = show("MainPID")
    expect("the default memory limit", service.info("maxmemory"), 1_024 * MEBIBYTE)
    with SETTINGS.open("a") as settings:
        settings.write("storage:\n  max_memory_mb: 300\n")
    systemctl("reload")
    eventually("the memory limit", lambda: service.info("maxmemory"), 300 * MEBIBYTE)
    expect("the process", show("MainPID"), process)
    expect("GET", service.call("GET", "greeting"), b"hello")


def refused_reload() -> None:
    """A reload with an invalid file fails, and the node goes on."""
    process, settings = show("MainPID"), SETTINGS.read_text()
    SETTINGS.write_text(settings + "log: {level: loud}\n")
    expect_failure("failed", "systemctl", "reload", UNIT)
    SETTINGS.write_text(settings)
    eventually("the journal names the mistake", lambda: "log.level" in service.journal(), True)
    expect("the process", show("MainPID"), process)
    service.expect_serving()


def leave() -> None:
    """systemd starts the node again after `gridctl leave --restart`, but not after `gridctl leave`."""
    run("gridctl", "leave", "--restart")
    eventually(
        "the restarts and the state", lambda: (show("NRestarts"), show("ActiveState")), ("1", "active")
    )
    run("gridctl", "leave")
    eventually("the unit's state", lambda: show("ActiveState"), "inactive")
    expect("the failures in the journal", service.failures(), [])
    systemctl("start")


def upgrade() -> None:
    """An upgrade restarts the node from the new program, and keeps the configuration and the secret."""
    version, process, files = _version(), show("MainPID"), (SETTINGS.read_text(), SECRET.read_text())
    run("dpkg", "--install", "upgrade.deb")
    expect("the version", _version(), f"{version}+1")
    service.expect_serving()
    expect("the process is new", show("MainPID") != process, True)
    expect("its program", str(Path(f"/proc/{show('MainPID')}/exe").readlink()), "/usr/bin/gridcached")
    expect("the configuration and the secret", (SETTINGS.read_text(), SECRET.read_text()), files)
    expect("the memory limit", service.info("maxmemory"), 300 * MEBIBYTE)
    expect("the unit file's state", show("UnitFileState"), "enabled")
    expect("the failures in the journal", service.failures(), [])


def crash() -> None:
    """systemd restarts a node that was killed."""
    systemctl("kill", "--signal", "KILL")
    eventually(
        "the restarts and the state", lambda: (show("NRestarts"), show("ActiveState")), ("1", "active")
    )
    service.expect_serving()
    expect("the failures in the journal", service.failures(), ["signal"])


def purge() -> None:
    """A purge stops the node cleanly, and removes the package's files, the secret and the unit's links."""
    files = [Path(name) for name in run("dpkg", "--listfiles", "gridcache").splitlines()]
    files = [file for file in files if not file.is_dir()]
    run("dpkg", "--purge", "gridcache")
    expect("the nodes", _processes(), [])
    expect("the failures in the journal", service.failures(), ["signal"])
    expect("the unit", (show("LoadState"), show("ActiveState")), ("not-found", "inactive"))
    expect("the package's files", [file for file in files if file.exists()], [])
    expect("the files in /etc", run("find", "/etc", "-name", "*gridcache*"), "")


STAGES = (install, start, reload, refused_reload, leave, upgrade, crash, purge)
