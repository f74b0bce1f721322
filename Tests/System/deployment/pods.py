"""Runs the container of a pod as a kubelet would: with its variables, volumes, hooks and probes."""

import re
import time
from collections.abc import Mapping
from datetime import UTC, datetime
from http import HTTPStatus

from Tests.System.deployment.api_server import PORT, APIServer, Object
from Tests.System.deployment.clients import http_status
from Tests.System.deployment.machines import Machine, Site, require

ZONES = ("east", "north", "west")


class Pod:
    def __init__(self, site: Site, api: APIServer, pod: Object, machine: Machine) -> None:
        self._site, self._api, self._spec = site, api, pod["spec"]
        self.name: str = pod["metadata"]["name"]
        self.machine = machine
        self.zone = ZONES[int(self.name.rpartition("-")[2]) % len(ZONES)]
        self.is_ready = self.is_stopping = False
        # When `is_ready` last changed, in whole seconds as the API server keeps it.
        self.changed_at = datetime.now(UTC).replace(microsecond=0)
        self._container = self._spec["containers"][0]
        self._environment = self._variables(pod["metadata"])
        for mount in self._container["volumeMounts"]:
            self._mount(mount["name"], mount["mountPath"])
        self._process = site.start_node(machine, self._container["args"], self._environment)
        self._started_at = time.monotonic()
        self._startup_probe = self._container.get("startupProbe")
        require(self._run_hook("postStart"), f"the postStart hook of {self.name} has failed")

    @property
    def log(self) -> str:
        return self._site.log(self.machine.name)

    def probe(self) -> None:
        require(self._process.poll() is None, f"{self.name} ended with status {self._process.returncode}")
        if startup := self._startup_probe:
            if time.monotonic() < self._started_at + startup["initialDelaySeconds"] or not self._succeeds(
                startup
            ):
                return
            self._startup_probe = None
        if self._succeeds(self._container["readinessProbe"]) != self.is_ready:
            self.is_ready, self.changed_at = not self.is_ready, datetime.now(UTC).replace(microsecond=0)

    def stop(self) -> None:
        """As in Kubernetes, the signal follows even if the hook fails."""
        self.is_stopping, self.is_ready = True, False
        self._run_hook("preStop")
        self._process.terminate()
        require(self._succeeds(self._container["livenessProbe"]) or self.has_ended(), f"{self.name} hangs")

    def has_ended(self) -> bool:
        status = self._process.poll()
        require(not status, f"{self.name} ended with status {status}")
        return status is not None

    def _run_hook(self, name: str) -> bool:
        hook = self._container.get("lifecycle", {}).get(name)
        return hook is None or self._succeeds(hook)

    def _succeeds(self, action: Object) -> bool:
        if request := action.get("httpGet"):
            ports = {port["name"]: port["containerPort"] for port in self._container["ports"]}
            return http_status((self.machine.ip, ports[request["port"]]), request["path"]) == HTTPStatus.OK
        return self._site.execute(self.machine, action["exec"]["command"], self._environment)

    def _variables(self, metadata: Object) -> Mapping[str, str]:
        labels = {**metadata["labels"], "topology.kubernetes.io/zone": self.zone}
        fields = {
            "metadata.name": self.name,
            "metadata.namespace": metadata["namespace"],
            "status.podIP": self.machine.ip,
            **{f"metadata.labels['{label}']": value for label, value in labels.items()},
        }
        environment = {"PATH": f"{self._site.binaries}:/usr/bin:/bin", "KUBERNETES_SERVICE_PORT": str(PORT)}
        for variable in self._container["env"]:
            environment[variable["name"]] = (
                re.sub(r"\$\((\w+)\)", lambda match: environment[match[1]], variable["value"])
                if "value" in variable
                else fields[variable["valueFrom"]["fieldRef"]["fieldPath"]]
            )
        return environment

    def _mount(self, name: str, path: str) -> None:
        volume = next(volume for volume in self._spec["volumes"] if volume["name"] == name)
        if "persistentVolumeClaim" in volume:
            require(path == "/var/lib/gridcached", f"the machines share no folder {path}")
            return
        kind = next(kind for kind in ("secret", "configMap", "projected") if kind in volume)
        folder = self.machine.etc / path.removeprefix("/etc/")
        folder.mkdir()
        for source in volume[kind].get("sources", [volume]):
            for key, text in self._files(source).items():
                (folder / key).write_text(text)
                (folder / key).chmod(volume[kind]["defaultMode"])

    def _files(self, source: Object) -> Mapping[str, str]:
        if secret := source.get("secret"):
            return self._api.secret_files(secret["secretName"])
        if token := source.get("serviceAccountToken"):
            return {token["path"]: self._api.kubectl("create", "token", self._spec["serviceAccountName"])}
        return dict(self._api.get("configmap", source["configMap"]["name"])["data"])
