"""What systemd says of a node that is not ready. Each stage starts and ends with the service stopped."""

import subprocess
import time

from Tests.System.guest import service
from Tests.System.guest.service import SECRET, show, systemctl
from Tests.System.guest.shell import TIMEOUT_SECONDS, eventually, expect, run

# Longer than systemd's default TimeoutStartSec, and than one request for more time.
LONE_SECONDS = 100
PEER = ("--local-address", "127.0.0.1:7947", "--resp-bind-addr", "off", "--http-bind-addr", "off")


def lone_host() -> None:
    """A host that starts alone keeps its process, and serves and is active only once a peer has come."""
    with service.configured("seed_addrs: [127.0.0.1:7947]\nmin_initial_members: 2\n"):
        systemctl("enable", "--now", "--no-block")
        status = "not ready: the node sees 1 of the 2 members that min_initial_members requires"
        eventually("the status line", lambda: show("StatusText"), status)
        process = show("MainPID")
        expect("PING", "LOADING" in str(service.call("PING")), expected=True)
        time.sleep(LONE_SECONDS)
        expect("the process and the state", (show("MainPID"), show("ActiveState")), (process, "activating"))
        expect("the units that wait for it", show("Before"), "shutdown.target")
        # The configuration names no secret, as those of earlier releases, so the node uses the package's.
        with subprocess.Popen(
            ("gridcached", *PEER, "--network-secret-file", str(SECRET)),
            stderr=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
        ) as peer:
            try:
                eventually("the status line", lambda: show("StatusText"), "serving as one of 2 members")
                expect(
                    "the process and the state", (show("MainPID"), show("ActiveState")), (process, "active")
                )
                expect("SET", service.call("SET", "session", "1"), "OK")
            finally:
                peer.terminate()
                peer.wait(TIMEOUT_SECONDS)
        run("gridctl", "status")


STAGES = (lone_host,)
