"""A release of the Helm chart, whose pods the real controller manages."""

import json
import ssl
from contextlib import ExitStack, closing
from pathlib import Path
from typing import TypeAlias

from Tests.System.deployment.api_server import APIServer
from Tests.System.deployment.clients import Client, await_health
from Tests.System.deployment.kubelet import Kubelet
from Tests.System.deployment.machines import Site, require
from Tests.System.deployment.pods import Pod
from Tests.System.deployment.sessions import require_fresh_reads

Values: TypeAlias = dict[str, object]

REPOSITORY = Path(__file__).resolve().parents[3]
CHART = REPOSITORY / "configs/deploy/helm/gridcache"
NAME = "cache"
DOMAIN = f"{NAME}-members.default.svc"


def helm(site: Site, values: Values, *command: str, chart: Path = CHART) -> str:
    return site.run(site.tools / "helm", *command, chart, "--values=-", text=json.dumps(values))


def require_refusal(site: Site, words: str, values: Values, *command: str) -> None:
    result = site.attempt(site.tools / "helm", *command, CHART, "--values=-", text=json.dumps(values))
    require(result.returncode != 0 and words in result.stderr, f"{values} gave: {result.stderr}")


def has_restarted(pod: Pod) -> bool:
    """Whether its node was stopped for a restart, and has handed nothing off."""
    events = [json.loads(line) for line in pod.log.splitlines()]
    return any(event.get("skips_handoff") in (True, "true") for event in events)


class Release:
    def __init__(self, site: Site, values: Values, chart: Path = CHART) -> None:
        self._site = site
        self.api = APIServer(site)
        self.api.start_controllers()
        helm(site, values, "install", NAME, chart=chart)
        self.kubelet = Kubelet(site, self.api, DOMAIN, is_ipv6="ipv6" in values)
        self.secret = self.api.secret_files(NAME)
        (site.folder / "token").write_text(self.secret["token"])
        self.tls: ssl.SSLContext | None = None

    def pod(self, ordinal: int) -> Pod:
        return self.kubelet.pods[f"{NAME}-{ordinal}"]

    def upgrade(self, values: Values, *flags: str) -> str:
        notes = helm(self._site, values, "upgrade", *flags, NAME)
        former, self.secret = self.secret, self.api.secret_files(NAME)
        # A newer chart may add secrets.
        require(former.items() <= self.secret.items(), "the upgrade has changed the secrets")
        return notes

    def status(self) -> dict[str, object]:
        """Empty until the controller has seen the latest change."""
        found = self.api.request("GET", f"/apis/apps/v1/namespaces/default/statefulsets/{NAME}")
        is_current = found["status"].get("observedGeneration") == found["metadata"]["generation"]
        return dict(found["status"]) if is_current else {}

    def await_pods(self, count: int, state: str = "readyReplicas") -> None:
        """Waits until there are so many, all of the latest revision and in that state."""

        def is_done() -> bool:
            status, pods = self.status(), self.kubelet.pods.values()
            counts = {len(pods), *(status.get(key) for key in ("replicas", "updatedReplicas", state))}
            return counts == {count} and all(pod.is_ready for pod in pods)

        self.kubelet.run_until(f"{count} {state}", is_done)
        for pod in self.kubelet.pods.values():
            require("configuration.doubtful" not in pod.log, f"the settings of {pod.name} have a warning")

    def take_ended(self) -> list[tuple[str, bool]]:
        """The pods that have ended since the last call, and whether each has restarted."""
        ended, self.kubelet.ended = self.kubelet.ended, []
        return [(pod.name, has_restarted(pod)) for pod in ended]

    def gridctl(self, ordinal: int, *command: str) -> None:
        self._site.run(self._site.binaries / "gridctl", *command, *self._access(ordinal))

    def is_safe_to_stop(self, ordinal: int) -> bool:
        return not self._site.attempt(
            self._site.binaries / "gridctl", "safe-to-stop", *self._access(ordinal)
        ).returncode

    def _access(self, ordinal: int) -> list[str]:
        ip = self.pod(ordinal).machine.ip
        return ["--address", f"[{ip}]:7980" if ":" in ip else f"{ip}:7980", "--token-file=token"]

    def connect(self, ordinal: int) -> closing[Client]:
        pod = self.pod(ordinal)
        client = Client((pod.machine.ip, 6379), (self.tls, f"{pod.name}.{DOMAIN}") if self.tls else None)
        client.log_in(self.secret["password"])
        return closing(client)

    def write_keys(self) -> None:
        with self.connect(0) as client:
            client.write_keys()

    def require_keys(self) -> None:
        for ordinal in range(len(self.kubelet.pods)):
            with self.connect(ordinal) as client:
                client.require_keys()

    def require_health(self) -> None:
        """The nodes also have all keys, know their zones, and read from the primary."""
        self.require_keys()
        count = len(self.kubelet.pods)
        await_health(self._site, self.pod(0).machine.ip, self._site.folder / "token", count)
        with ExitStack() as stack:
            pool = [stack.enter_context(self.connect(ordinal)) for ordinal in range(count)]
            for ordinal, client in enumerate(pool):
                info, zone = client.call("INFO", "server"), f"availability_zone:{self.pod(ordinal).zone}"
                require(isinstance(info, bytes) and zone.encode() in info, "the zone is not the pod's")
            require_fresh_reads(pool)
