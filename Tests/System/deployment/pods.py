"""Stands in for the kubelet and the controller of a StatefulSet, by the objects in the API server."""

import base64
import re
import subprocess
from dataclasses import dataclass
from http import HTTPStatus

from Tests.System.deployment.api_server import APIServer
from Tests.System.deployment.clients import http_status
from Tests.System.deployment.machines import Machine, Site, require
from Tests.System.rig.node import wait_for

ZONES = ("east", "north", "west")


@dataclass(frozen=True)
class Pod:
    name: str
    machine: Machine
    process: subprocess.Popen[bytes]


def secret_files(api: APIServer, name: str) -> dict[str, str]:
    return {key: base64.b64decode(value).decode() for key, value in api.get("secret", name)["data"].items()}


class StatefulSet:
    def __init__(self, site: Site, api: APIServer, name: str, is_ipv6: bool) -> None:
        self._site, self._api, self._name, self._is_ipv6 = site, api, name, is_ipv6
        self._spec = api.get("statefulset", name)["spec"]
        self.domain = f"{self._spec['serviceName']}.default.svc"
        self.pods: list[Pod] = []
        for ordinal in range(self._spec["replicas"]):
            self.pods.append(self._start(ordinal))
            if ordinal == 0:
                wait_for("the first pod to be alive", lambda: self._passes("livenessProbe", self.pods[0]))
                require(not self._passes("readinessProbe", self.pods[0]), "a pod is ready without any other")
        for pod in self.pods:
            self._await_readiness(pod)

    def adopt_template(self) -> None:
        spec = self._api.get("statefulset", self._name)["spec"]
        require(spec["template"] != self._spec["template"], "the upgrade would restart no pod")
        self._spec = spec

    def replace(self, ordinal: int) -> None:
        """The new pod has another address. The next one follows without `minReadySeconds`."""
        old = self.pods[ordinal]
        old.process.terminate()
        wait_for(f"{old.name} to be unready", lambda: not self._passes("readinessProbe", old))
        require(self._passes("livenessProbe", old), f"{old.name} is not alive while it drains")
        grace = self._spec["template"]["spec"]["terminationGracePeriodSeconds"]
        wait_for(f"the end of {old.name}", lambda: old.process.poll() is not None, grace)
        require(old.process.returncode == 0, f"{old.name} ended with status {old.process.returncode}")
        self.pods[ordinal] = self._start(ordinal)
        self._await_readiness(self.pods[ordinal])

    def _await_readiness(self, pod: Pod) -> None:
        wait_for(f"{pod.name} to be ready", lambda: self._passes("readinessProbe", pod))
        require(
            "configuration.doubtful" not in self._site.log(pod.machine.name),
            f"the settings of {pod.name} have a warning",
        )

    def _passes(self, probe: str, pod: Pod) -> bool:
        container = self._spec["template"]["spec"]["containers"][0]
        request = container[probe]["httpGet"]
        port = next(port["containerPort"] for port in container["ports"] if port["name"] == request["port"])
        return http_status((pod.machine.ip, port), request["path"]) == HTTPStatus.OK

    def _start(self, ordinal: int) -> Pod:
        name, machine = f"{self._name}-{ordinal}", self._site.machine(self._is_ipv6)
        container = self._spec["template"]["spec"]["containers"][0]
        fields = {
            "metadata.name": name,
            "metadata.namespace": "default",
            "status.podIP": machine.ip,
            "metadata.labels['topology.kubernetes.io/zone']": ZONES[ordinal % len(ZONES)],
        }
        environment: dict[str, str] = {}
        for variable in container["env"]:
            environment[variable["name"]] = (
                re.sub(r"\$\((\w+)\)", lambda match: environment[match[1]], variable["value"])
                if "value" in variable
                else fields[variable["valueFrom"]["fieldRef"]["fieldPath"]]
            )
        for mount in container["volumeMounts"]:
            self._mount(mount["name"], mount["mountPath"], machine)
        addresses = [machine.ip, *(pod.machine.ip for pod in self.pods if pod.name != name)]
        self._site.publish([(self.domain, ip) for ip in addresses])
        return Pod(name, machine, self._site.start_node(machine, container["args"], environment))

    def _mount(self, name: str, path: str, machine: Machine) -> None:
        volume = next(
            volume for volume in self._spec["template"]["spec"]["volumes"] if volume["name"] == name
        )
        if "persistentVolumeClaim" in volume:
            require(path == "/var/lib/gridcached", f"the machines share no folder {path}")
            return
        if source := volume.get("secret"):
            files = secret_files(self._api, source["secretName"])
        else:
            source = volume["configMap"]
            files = self._api.get("configmap", source["name"])["data"]
        folder = machine.etc / path.removeprefix("/etc/")
        folder.mkdir()
        for key, text in files.items():
            (folder / key).write_text(text)
            (folder / key).chmod(source["defaultMode"])
