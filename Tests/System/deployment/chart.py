"""The Helm chart, installed in a real API server."""

import json
import ssl
from contextlib import ExitStack, closing
from http import HTTPStatus
from pathlib import Path
from typing import TypeAlias

from Tests.System.deployment.api_server import APIServer
from Tests.System.deployment.clients import Client, await_health, http_status
from Tests.System.deployment.machines import Site, require
from Tests.System.deployment.pods import ZONES, StatefulSet, secret_files
from Tests.System.deployment.sessions import require_fresh_reads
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
    ({"reads": "zone"}, "reads"),
    ({"reads": "local", "settings": {"read_from_primary": True}}, "not both"),
]
# Values, and whether the nodes then read from the primary.
READS: list[tuple[Values, bool]] = [
    ({}, True),
    # As after `helm upgrade --reuse-values` from a chart without that value.
    ({"reads": None}, True),
    ({"reads": "local"}, False),
    ({"reads": "primary", "settings": {"near_cache_size": 1000}}, True),
    ({"settings": {"read_from_primary": False}}, False),
    ({"settings": {"read_from_primary": True, "near_cache_size": 1000}}, True),
    ({"settings": {"near_cache_size": 0, "write_concern": "quorum"}}, True),
    ({"settings": {"near_cache_size": 1000}}, False),
    ({"settings": {"hot_cache_size": "1000"}}, False),
    ({"settings": {"resp": {"replica_addr": "0.0.0.0:6380"}}}, False),
    ({"settings": {"resp.replica_addr": "0.0.0.0:6380"}}, False),
    ({"settings": {"write_concern": "local"}}, False),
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


def choice_of_reads(site: Site) -> None:
    for values, expected in READS:
        settings = helm(site, values, "template", "--show-only=templates/configmap.yaml")
        require(("read_from_primary: true" in settings) == expected, f"{values} gave: {settings}")


def default_by_ipv4(site: Site) -> None:
    """The rollout also takes the nodes from local reads to the default."""
    install_and_roll(site, APIServer(site), {}, None, before={"reads": "local"})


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
    nodes = install_and_roll(site, api, FULLEST, context, before=FULLEST)

    pod = nodes.pods[0]
    with closing(Client((pod.machine.ip, 26379), (context, f"{pod.name}.{nodes.domain}"))) as sentinel:
        sentinel.expect("OK", "AUTH", secret_files(api, RELEASE)["password"])
        master = sentinel.call("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "shop")
    require(
        master in [[f"{pod.name}.{nodes.domain}".encode(), b"6380"] for pod in nodes.pods],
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
    site: Site, api: APIServer, values: Values, context: ssl.SSLContext | None, before: Values
) -> StatefulSet:
    helm(site, before, "install", RELEASE)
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
    with ExitStack() as stack:
        require_fresh_reads([stack.enter_context(connect(ordinal)) for ordinal in range(len(nodes.pods))])
    return nodes
