"""Releases of the Helm chart start, roll, shrink and start again."""

import ssl
from contextlib import closing
from http import HTTPStatus

from Tests.System.deployment.chart import FULLEST
from Tests.System.deployment.clients import Client, http_status
from Tests.System.deployment.machines import Site, require
from Tests.System.deployment.release import (
    CHART,
    DOMAIN,
    NAME,
    REPOSITORY,
    Release,
    Values,
    require_refusal,
)
from Tests.System.rig.network import tool
from Tests.System.rig.node import wait_for

# The last release whose chart has the policy Parallel, and the value replicaCount.
PARALLEL_RELEASE = "ca2ce641"


def require_ended(release: Release, *expected: tuple[str, bool]) -> None:
    ended = release.take_ended()
    require(ended == list(expected), f"these pods have ended, with or without a restart: {ended}")


def roll_past_unready_pod(release: Release, values: Values) -> None:
    """Upgrades while the first pod is unready, which a rollout reaches last."""
    release.gridctl(0, "drain")
    release.kubelet.run_until("the first pod to be unready", lambda: not release.pod(0).is_ready)
    count = len(release.kubelet.pods)
    release.upgrade(values)
    release.kubelet.run_until("the controller", lambda: release.status().get("replicas") == count)
    release.kubelet.run_until("what the controller has done", lambda: True)
    release.gridctl(0, "resume")
    release.await_pods(count)
    require(not release.kubelet.early_stops, "; ".join(release.kubelet.early_stops))


def default_by_ipv4(site: Site) -> None:
    """The rollout also takes the nodes from local reads to the default."""
    release = Release(site, {"reads": "local"})
    release.kubelet.has_dns = False
    release.kubelet.run_until(
        "the first node",
        lambda: any("node.awaiting_members" in pod.log for pod in release.kubelet.pods.values()),
    )
    release.kubelet.run_until("another probe", lambda: True)
    require(not release.pod(0).is_ready, "a pod is ready that cannot know whether there are others")
    release.kubelet.has_dns = True
    release.await_pods(3)
    release.write_keys()
    require_refusal(site, "copiesPerKey cannot change from 3 to 2", {"copiesPerKey": 2}, "upgrade", NAME)
    require_refusal(site, "clusterName cannot change", {"clusterName": "other"}, "upgrade", NAME)
    roll_past_unready_pod(release, {"image": {"tag": "next"}})
    require_ended(release, ("cache-2", True), ("cache-1", True), ("cache-0", True))
    release.require_health()


def other_stops_hand_off(site: Site) -> None:
    """With one copy of each key, a node that does not hand off loses keys."""
    values: Values = {"copiesPerKey": 1, "podManagementPolicy": "Parallel"}
    release = Release(site, {**values, "replicas": 4})
    release.await_pods(4)
    release.write_keys()

    def require_handoff(count: int, *names: str) -> None:
        release.await_pods(count)
        require(
            all("node.restarting" not in pod.log for pod in release.kubelet.ended), "a node expects a restart"
        )
        require_ended(release, *((name, False) for name in names))
        release.require_keys()

    release.api.kubectl("scale", "statefulset", NAME, "--replicas=3")
    require_handoff(3, "cache-3")
    release.api.kubectl("delete", "pod", "cache-1", "--wait=false")
    require_handoff(3, "cache-1")
    # The pod that goes is outdated too, but no other is replaced yet.
    partition = '{"spec": {"updateStrategy": {"rollingUpdate": {"partition": 9}}}}'
    release.api.kubectl("patch", "statefulset", NAME, "--field-manager=test", "--patch", partition)
    release.upgrade({**values, "replicas": 3, "image": {"tag": "next"}})
    release.api.kubectl("scale", "statefulset", NAME, "--replicas=2")
    release.kubelet.run_until("two pods", lambda: len(release.kubelet.pods) == 2)
    # A rollout, about which the pods may not ask.
    release.api.kubectl("delete", "rolebinding", NAME)
    release.api.kubectl("patch", "statefulset", NAME, "--patch", partition.replace("9", "0"))
    require_handoff(2, "cache-2", "cache-1", "cache-0")


def whole_cluster_restarts(site: Site) -> None:
    """Each node awaits all others, which Kubernetes creates one by one. At last one node holds all keys."""
    values: Values = {"copiesPerKey": 1, "snapshots": {"existingClaim": "shared"}}
    release = Release(site, {**values, "settings": {"min_initial_members": 3}})
    release.await_pods(3)
    release.write_keys()
    release.api.kubectl("delete", "pods", "--all", "--wait=false")
    release.await_pods(3)
    require(len(release.take_ended()) == 3, "not all pods were replaced")
    release.require_keys()
    release.kubelet.early_stops.clear()
    release.upgrade({**values, "replicas": 1})
    release.await_pods(1)
    require_ended(release, ("cache-2", False), ("cache-1", False))
    require(not release.kubelet.early_stops, "; ".join(release.kubelet.early_stops))
    release.require_keys()


def upgrade_from_parallel(site: Site) -> None:
    path = CHART.relative_to(REPOSITORY)
    site.run(
        tool("git"), "-C", REPOSITORY, "archive", f"--output={site.folder}/chart.tar", PARALLEL_RELEASE, path
    )
    site.run(tool("tar"), "--extract", "--no-same-owner", "--file=chart.tar")
    release = Release(site, {"replicas": 2}, chart=site.folder / path)
    release.kubelet.run_until("the controller", lambda: bool(release.status()))
    require_refusal(site, "only 0 of 2 pods are available", {"replicas": 2}, "upgrade", NAME)
    release.await_pods(2, "availableReplicas")
    release.write_keys()
    values: Values = {"replicas": 2, "podManagementPolicy": "OrderedReady"}
    require_refusal(site, "--cascade=orphan", values, "upgrade", NAME)
    require_refusal(site, "cannot change from 3 to 2", {"copiesPerKey": 2}, "upgrade", NAME)
    require_refusal(site, "now called copiesPerKey", {}, "upgrade", "--reuse-values", NAME)

    notes = release.upgrade({"copiesPerKey": 3, "replicaCount": None}, "--reuse-values")
    release.await_pods(2)
    require_ended(release, ("cache-1", False), ("cache-0", False))
    release.require_keys()

    command = next(line.split() for line in notes.splitlines() if "--cascade=orphan" in line)
    release.api.kubectl(*command[1:])
    release.kubelet.early_stops.clear()
    roll_past_unready_pod(release, {"replicas": 2})
    require_ended(release, ("cache-1", True), ("cache-0", True))
    release.require_health()


def fullest_by_ipv6(site: Site) -> None:
    values: Values = {**FULLEST, "replicas": 2}
    release = Release(site, values)
    release.api.kubectl("create", "priorityclass", "high", "--value=1")
    release.tls = create_certificate(site, release)
    release.await_pods(2)
    release.write_keys()
    release.upgrade({**values, "settings": {"read_timeout": "600ms"}})
    require_clients_wait_for_name(release)
    require_ended(release, ("cache-1", True), ("cache-0", True))
    release.require_health()

    pod = release.pod(0)
    with closing(Client((pod.machine.ip, 26379), (release.tls, f"{pod.name}.{DOMAIN}"))) as sentinel:
        sentinel.expect("OK", "AUTH", release.secret["password"])
        master = sentinel.call("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "shop")
    masters = [[f"{name}.{DOMAIN}".encode(), b"6380"] for name in release.kubelet.pods]
    require(master in masters, f"the master is {master!r}")
    scraping = release.api.get("servicemonitor", NAME)["spec"]["endpoints"][0]["authorization"]["credentials"]
    token = release.api.secret_files(scraping["name"])[scraping["key"]]
    require(
        http_status((pod.machine.ip, 7980), "/metrics", token) == HTTPStatus.OK, "Prometheus would be refused"
    )
    release.gridctl(0, "snapshot", "save")


def create_certificate(site: Site, release: Release) -> ssl.SSLContext:
    names = f"subjectAltName=DNS:*.{DOMAIN}"
    request = ("req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=cache", "-addext", names)
    site.run(tool("openssl"), *request, "-keyout", "tls.key", "-out", "tls.crt")
    files = (f"--from-file={file}" for file in ("tls.crt", "tls.key", "ca.crt=tls.crt"))
    release.api.kubectl("create", "secret", "generic", "tls", *files)
    context = ssl.create_default_context(cafile=site.folder / "tls.crt")
    context.load_cert_chain(site.folder / "tls.crt", site.folder / "tls.key")
    return context


def require_clients_wait_for_name(release: Release) -> None:
    """Follows a rollout. The slot map omits a new pod until its startup probe, which outlasts DNS caches."""

    def is_named() -> bool:
        with release.connect(0) as client:
            return f"cache-1.{DOMAIN}" in repr(client.call("CLUSTER", "SLOTS"))

    former = release.pod(1)
    release.kubelet.run_until("a new pod", lambda: release.kubelet.pods.get("cache-1", former) is not former)
    wait_for("the new node to join", lambda: "node.ready" in release.pod(1).log)
    wait_for("the new node to sync", lambda: release.is_safe_to_stop(0))
    wait_for("the slot map to omit a name whose former address may be cached", lambda: not is_named())
    probe = release.api.get("pod", "cache-1")["spec"]["containers"][0]["startupProbe"]
    require(probe["initialDelaySeconds"] > 30, "the startup probe comes before CoreDNS has the new address")
    release.kubelet.run_until("the new pod to be ready", lambda: release.pod(1).is_ready)
    wait_for("the slot map to name the new pod", is_named)
    release.await_pods(2)
