"""Stands in for the scheduler, the kubelets and the DNS server. It works only within `run_until`."""

import time
from collections.abc import Callable
from datetime import datetime, timedelta

from Tests.System.deployment.api_server import ADDRESSES, APIServer, Object
from Tests.System.deployment.machines import Site
from Tests.System.deployment.pods import Pod
from Tests.System.rig.node import wait_for

PODS = "/api/v1/namespaces/default/pods"
PERIOD_SECONDS = 0.5
# How long all other pods must have been ready when a pod is stopped.
SETTLING_TIME = timedelta(seconds=15)


class Kubelet:
    def __init__(self, site: Site, api: APIServer, domain: str, is_ipv6: bool) -> None:
        self._site, self._api, self._domain, self._is_ipv6 = site, api, domain, is_ipv6
        self.pods: dict[str, Pod] = {}
        self.ended: list[Pod] = []
        # A sentence for each pod that was stopped while another was not settled.
        self.early_stops: list[str] = []
        self.has_dns = True

    def run_until(self, what: str, condition: Callable[[], bool]) -> None:
        def step() -> bool:
            time.sleep(PERIOD_SECONDS)
            self._sync()
            return condition()

        wait_for(what, step, 400)

    def _sync(self) -> None:
        for stored in self._api.request("GET", PODS)["items"]:
            metadata = stored["metadata"]
            pod = self.pods.get(metadata["name"]) or self._start(stored)
            self._publish()
            if "deletionTimestamp" not in metadata:
                pod.probe()
            elif not pod.is_stopping:
                self._note_stop(metadata)
                pod.stop()
            elif pod.has_ended():
                self._api.request("DELETE", f"{PODS}/{pod.name}", {"gracePeriodSeconds": 0})
                self.ended.append(self.pods.pop(pod.name))
                continue
            self._report(pod)

    def _start(self, stored: Object) -> Pod:
        name = stored["metadata"]["name"]
        # Only a pod that has a node is deleted gracefully.
        self._api.request(
            "POST", f"{PODS}/{name}/binding", {"metadata": {"name": name}, "target": {"name": "node"}}
        )
        self.pods[name] = Pod(self._site, self._api, stored, self._site.machine(self._is_ipv6))
        return self.pods[name]

    def _publish(self) -> None:
        names = [("kubernetes.default.svc", ADDRESSES[self._is_ipv6])]
        for pod in self.pods.values():
            names += [(self._domain, pod.machine.ip), (f"{pod.name}.{self._domain}", pod.machine.ip)]
        self._site.publish(names if self.has_dns else [])

    def _report(self, pod: Pod) -> None:
        condition = {
            "type": "Ready",
            "status": str(pod.is_ready),
            "lastTransitionTime": pod.changed_at.isoformat(),
        }
        status = {"phase": "Running", "conditions": [condition]}
        self._api.request("PATCH", f"{PODS}/{pod.name}/status", {"status": status})

    def _note_stop(self, metadata: Object) -> None:
        deadline = datetime.fromisoformat(metadata["deletionTimestamp"])
        deleted_at = deadline - timedelta(seconds=metadata["deletionGracePeriodSeconds"])
        self.early_stops += [
            f"{metadata['name']} was stopped before {other.name} had settled"
            for other in self.pods.values()
            if other.name != metadata["name"]
            and (not other.is_ready or deleted_at < other.changed_at + SETTLING_TIME)
        ]
