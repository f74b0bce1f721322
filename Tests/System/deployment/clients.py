"""What apps, probes and operators do from another machine."""

import http.client
import ssl
from contextlib import closing
from pathlib import Path

from Tests.System.deployment.machines import Site, require
from Tests.System.rig.node import wait_for
from Tests.System.rig.resp import Endpoint, ErrorReply, RESPClient

KEYS = [f"key:{number}" for number in range(2000)]


def http_status(endpoint: Endpoint, path: str, token: str = "") -> int:
    """0 without an answer."""
    with closing(http.client.HTTPConnection(*endpoint, timeout=6)) as connection:
        try:
            connection.request("GET", path, headers={"Authorization": f"Bearer {token}"} if token else {})
            return connection.getresponse().status
        except OSError:
            return 0


class Client(RESPClient):
    """With `tls`, it verifies the server for that name."""

    def __init__(self, endpoint: Endpoint, tls: tuple[ssl.SSLContext, str] | None = None) -> None:
        super().__init__(endpoint)
        if tls:
            self._input.close()
            self.socket = tls[0].wrap_socket(self.socket, server_hostname=tls[1])
            self._input = self.socket.makefile("rb")

    def log_in(self, password: str) -> None:
        """Requires that the client is refused before that."""
        for command in (("GET", KEYS[0]), ("AUTH", password[:-1])):
            reply = self.call(*command)
            require(
                isinstance(reply, ErrorReply) and reply.message.startswith(("NOAUTH", "WRONGPASS")),
                f"{command[0]} without the password got {reply!r}",
            )
        self.expect("OK", "AUTH", password)

    def write_keys(self) -> None:
        self.store(KEYS, b"value")

    def require_keys(self) -> None:
        missing = sum(reply != b"value" for reply in self.pipeline(("GET", key) for key in KEYS))
        require(missing == 0, f"{missing} of {len(KEYS)} keys are missing")


def doctor(site: Site, ip: str, token: Path) -> str:
    address = f"[{ip}]:7980" if ":" in ip else f"{ip}:7980"
    result = site.attempt(site.binaries / "gridctl", "doctor", "--address", address, "--token-file", token)
    return result.stdout + result.stderr


def await_health(site: Site, ip: str, token: Path, member_count: int) -> None:
    expected = f"Found no problem in {member_count} members.\n"
    wait_for(f"gridctl doctor to say {expected!r}", lambda: doctor(site, ip, token) == expected)
