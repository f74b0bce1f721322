"""`gridcached check` agrees with the service. Each stage starts and ends with the service stopped."""

from pathlib import Path

from Tests.System.guest import service
from Tests.System.guest.service import SETTINGS, UNIT, systemctl
from Tests.System.guest.shell import expect, expect_failure, run

CHECK = ("gridcached", "check", "--config", str(SETTINGS))
AS_SERVICE_USER = ("setpriv", "--reuid", "gridcached", "--regid", "gridcached", "--init-groups")


def _both_refuse(cause: str) -> None:
    for command in (CHECK, CHECK[:2], AS_SERVICE_USER + CHECK):
        expect_failure(cause, *command)
    expect_failure("failed", "systemctl", "start", UNIT)
    expect("the service's exit status", service.show("ExecMainStatus"), "2")


def _both_accept() -> str:
    """Returns what the check prints."""
    output = run(*CHECK)
    systemctl("start")
    service.expect_serving()
    return output


def _certificates(folder: Path) -> str:
    files = f"ca_file: {folder}/ca.pem, certificate_file: {folder}/a.pem, key_file: {folder}/a.key"
    return f"local_node_id: a\nnetwork: {{tls: {{{files}}}}}\n"


def certificates() -> None:
    """The service can use the files of `gridctl pki` neither as they are written, nor in a home folder."""
    written, home = Path("/srv/pki"), Path("/home", "pki")
    for command in (("init",), ("issue", "--node", "a")):
        run("gridctl", "pki", *command, "--directory", str(written), "--cluster", "gridcache")
    home.mkdir()
    for folder in (home, SETTINGS.parent):
        files = (str(written / name) for name in ("ca.pem", "a.pem", "a.key"))
        run("install", "--group", "gridcached", "--mode", "0640", *files, str(folder))
    for folder, cause in ((written, "install --group gridcached"), (home, "ProtectHome=")):
        with service.configured(_certificates(folder)):
            _both_refuse(cause)
    with service.configured(_certificates(SETTINGS.parent)):
        expect("the check", _both_accept(), "configuration is valid")


def missing_secret() -> None:
    """The secret that the file names is not replaced by the package's."""
    with service.configured("network: {secret_file: /etc/gridcached/missing}\n"):
        _both_refuse("/etc/gridcached/missing")


def cluster_address() -> None:
    """An address that needs a secret is valid in the packaged file, and in one that names no secret."""
    packaged = SETTINGS.read_text()
    # The guest has no other address than loopback, so the node listens on all.
    address = "local_address: 192.0.2.1:7946"
    for text in (packaged, "local_address: 127.0.0.1:7946\nnetwork:\n"):
        edited = text.replace("local_address: 127.0.0.1:7946", address)
        with service.configured(edited.replace("\nnetwork:\n", "\nnetwork:\n  bind_addr: 0.0.0.0:7946\n")):
            expect("the check", _both_accept(), "configuration is valid")


def snapshots() -> None:
    """A snapshot that is reported as saved is there after a restart."""
    for folder in ("/tmp/cache", "/var/tmp/cache"):
        with service.configured(f"snapshot: {{url: 'file://{folder}'}}\n"):
            expect("the check warns", "PrivateTmp=" in _both_accept(), True)
            expect_failure("PrivateTmp=", "gridctl", "snapshot", "save")
    for folder in ("/var/lib/gridcached", "/run/gridcached/cache", "/dev/shm/cache"):
        with service.configured(f"snapshot: {{url: 'file://{folder}'}}\n"):
            expect("the check", _both_accept(), "configuration is valid")
            run("gridctl", "snapshot", "save")
            systemctl("stop")
            systemctl("start")
            expect(f"the key from {folder}", service.call("GET", "greeting"), b"hello")


STAGES = (certificates, missing_secret, cluster_address, snapshots)
