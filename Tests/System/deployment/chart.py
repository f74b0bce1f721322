"""The Helm chart, installed in a real API server."""

import json
import ssl
from contextlib import closing
from http import HTTPStatus
from pathlib import Path
from typing import TypeAlias

from Tests.System.deployment.api_server import APIServer
from Tests.System.deployment.clients import Client, await_health, http_status
from Tests.System.deployment.machines import Site, require
from Tests.System.deployment.pods import ZONES, StatefulSet, secret_files
from Tests.System.rig.network import tool

Values: TypeAlias = dict[str, object]

FILES = Path(__file__).resolve().parents[3] / "configs/deploy"
CHART = FILES / "helm/gridcache"
RELEASE = "cache"
SMALLEST: Values = {"replicas": 1, "replicaCount": 1, "memory": "32Mi", "cpu": "100m"}
IN_BUCKET: Values = {"snapshots": {"url": "s3://bucket/cache"}, "auth": {"existingSecret": "own"}}
FULLEST: Values = {
    "image": {"repository": "example/gridcached", "tag": "1", "pullSecrets": ["registry"]},
    "memory": "16Gi",
    "cpu": 2.5,
    "replicaCount": 2,
    "clusterName": "shop",
    "ipv6": True,
    "sentinel": {"enabled": True, "names": ["shop"]},
    "clusterMode": {"enabled": True},
    "tls": {"existingSecret": "tls", "verifyClients": True},
    "snapshots": {"existingClaim": "shared"},
    "monitoring": {"enabled": True, "labels": {"release": "prometheus"}},
    "networkPolicy": {"enabled": True},
    "settings": {"ttl": "1h", "storage": {"compression": False}},
    "serviceAccount": {"annotations": {"role": "cache"}},
    "envFrom": [{"secretRef": {"name": "tls"}}],
    "podAnnotations": {"team": "a"},
    "podLabels": {"team": "a"},
    "nodeSelector": {"pool": "memory"},
    "tolerations": [{"operator": "Exists"}],
    "priorityClassName": "high",
    "affinity": {
        "nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 1, "preference": {}}]}
    },
}
MISTAKES: list[tuple[Values, str]] = [
    ({"memory": "4GB"}, "memory"),
    ({"memory": "8Mi"}, "at least 32Mi"),
    ({"settings": {"storage": {"max_memory_mb": 8192}}}, "set memory instead"),
    ({"replica": 5}, "replica"),
    ({"auth": {"enabled": False}}, "networkPolicy.enabled"),
    ({"tls": {"verifyClients": True}}, "tls.existingSecret"),
    ({"snapshots": {"url": "s3://a", "existingClaim": "b"}}, "not both"),
]


def helm(site: Site, values: Values, *command: str) -> str:
    (site.folder / "values.json").write_text(json.dumps(values))
    return site.run(site.tools / "helm", *command, CHART, "--values=values.json")


def acceptance(site: Site) -> None:
    api = APIServer(site)
    apply = ("apply", "--dry-run=server", "--validate=strict", "--warnings-as-errors")
    for values in ({}, SMALLEST, FULLEST, IN_BUCKET):
        helm(site, values, "lint", "--strict")
        api.kubectl(*apply, "--filename=-", text=helm(site, values, "template", RELEASE))
    api.kubectl(*apply, f"--filename={FILES}/kubernetes")
    for values, words in MISTAKES:
        result = site.attempt(site.tools / "helm", "template", CHART, "--values=-", text=json.dumps(values))
        require(result.returncode != 0 and words in result.stderr, f"{values} gave: {result.stderr}")


def default_by_ipv4(site: Site) -> None:
    install_and_roll(site, APIServer(site), {}, None)


def fullest_by_ipv6(site: Site) -> None:
    api = APIServer(site)
    names = f"subjectAltName=DNS:*.{RELEASE}-members.default.svc"
    request = ("req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=cache", "-addext", names)
    site.run(tool("openssl"), *request, "-keyout", "tls.key", "-out", "tls.crt")
    api.kubectl(
        "create",
        "secret",
        "generic",
        "tls",
        "--from-file=tls.crt",
        "--from-file=tls.key",
        "--from-file=ca.crt=tls.crt",
    )
    context = ssl.create_default_context(cafile=site.folder / "tls.crt")
    context.load_cert_chain(site.folder / "tls.crt", site.folder / "tls.key")
    nodes = install_and_roll(site, api, FULLEST, context)

    pod = nodes.pods[0]
    with closing(Client((pod.machine.ip, 26379), (context, f"{pod.name}.{nodes.domain}"))) as sentinel:
        sentinel.expect("OK", "AUTH", secret_files(api, RELEASE)["password"])
        master = sentinel.call("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "shop")
    require(
        master in [[f"{pod.name}.{nodes.domain}".encode(), b"6379"] for pod in nodes.pods],
        f"the master is {master!r}",
    )
    scraping = api.get("servicemonitor", RELEASE)["spec"]["endpoints"][0]["authorization"]["credentials"]
    token = secret_files(api, scraping["name"])[scraping["key"]]
    require(
        http_status((pod.machine.ip, 7980), "/metrics", token) == HTTPStatus.OK, "Prometheus would be refused"
    )
    require(api.get("prometheusrule", RELEASE)["spec"]["groups"][0]["rules"], "there are no alerts")
    site.run(
        site.binaries / "gridctl",
        "snapshot",
        "save",
        "--address",
        f"[{pod.machine.ip}]:7980",
        "--token-file=token",
    )


def install_and_roll(
    site: Site, api: APIServer, values: Values, context: ssl.SSLContext | None
) -> StatefulSet:
    helm(site, values, "install", RELEASE)
    secret = secret_files(api, RELEASE)
    (site.folder / "token").write_text(secret["token"])
    nodes = StatefulSet(site, api, RELEASE, is_ipv6="ipv6" in values)

    def connect(ordinal: int) -> closing[Client]:
        pod = nodes.pods[ordinal]
        client = Client((pod.machine.ip, 6379), (context, f"{pod.name}.{nodes.domain}") if context else None)
        client.log_in(secret["password"])
        return closing(client)

    with connect(0) as client:
        client.write_keys()
    helm(site, {**values, "settings": {"read_timeout": "600ms"}}, "upgrade", RELEASE)
    require(secret_files(api, RELEASE) == secret, "the upgrade has changed the secrets")
    nodes.adopt_template()
    for ordinal in reversed(range(len(nodes.pods))):
        nodes.replace(ordinal)
        with connect(ordinal) as client:
            client.require_keys()
            info = client.call("INFO", "server")
        require(
            isinstance(info, bytes) and f"availability_zone:{ZONES[ordinal]}".encode() in info,
            "the zone is not the pod's",
        )
    await_health(site, nodes.pods[0].machine.ip, site.folder / "token", len(nodes.pods))
    return nodes
