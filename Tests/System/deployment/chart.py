"""What the Helm chart renders, and what it refuses."""

import json
import re

from Tests.System.deployment.api_server import APIServer, Object
from Tests.System.deployment.machines import Site, require
from Tests.System.deployment.release import CHART, NAME, Values, helm, require_refusal
from Tests.System.rig.network import tool

MANIFESTS = CHART.parents[1] / "kubernetes"
SMALLEST: Values = {"replicas": 1, "copiesPerKey": 1, "memory": "32Mi", "cpu": "100m"}
IN_BUCKET: Values = {
    "snapshots": {"url": "s3://bucket/cache"},
    "auth": {"existingSecret": "own"},
    "alwaysHandOff": True,
}
FULLEST: Values = {
    "image": {"repository": "example/gridcached", "tag": "1", "pullSecrets": ["registry"]},
    "memory": "16Gi",
    "cpu": 2.5,
    "copiesPerKey": 2,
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
    ({"replicaCount": 5}, "now called copiesPerKey"),
    ({"settings": {"replica_count": 3}, "copiesPerKey": 2}, "remove settings.replica_count"),
    ({"image": {"tag": 1.5}}, "tag"),
    ({"networkPolicy": {"clientNamespaces": ["*"]}}, "clientNamespaces"),
    ({"auth": {"enabled": False}}, "networkPolicy.enabled"),
    ({"tls": {"verifyClients": True}}, "tls.existingSecret"),
    ({"snapshots": {"url": "s3://a", "existingClaim": "b"}}, "not both"),
    ({"reads": "zone"}, "reads"),
    ({"reads": "local", "settings": {"read_from_primary": True}}, "not both"),
]
OPENSHIFT = ["--api-versions=security.openshift.io/v1"]
FIXED_USER = "runAsUser|fsGroup|defaultMode: 0440"
# Values, flags of Helm, a pattern, and whether the result has it.
RENDERINGS: list[tuple[Values, list[str], str, bool]] = [
    ({}, ["--set=image.tag=812"], '"gridcached:812"', True),
    ({"image": {"tag": 20270104}}, [], '"gridcached:20270104"', True),
    ({"image": {"tag": "0.4.0"}}, [], '"gridcached:0.4.0"', True),
    ({"replicas": 1}, [], "replica_count: 3", True),
    ({"copiesPerKey": 5}, [], "replica_count: 5", True),
    ({}, [], "runAsUser: 10001", True),
    ({}, OPENSHIFT, FIXED_USER, False),
    ({"fixedUser": False}, [], FIXED_USER, False),
    ({"fixedUser": True}, OPENSHIFT, "runAsUser: 10001", True),
    ({"alwaysHandOff": True}, [], "preStop|Role|serviceAccountToken", False),
]
# Values, and the setting read_from_primary that they give; without one the nodes choose.
READS: list[tuple[Values, list[str]]] = [
    ({}, []),
    # As after `helm upgrade --reuse-values` from a chart without that value.
    ({"reads": None}, []),
    ({"settings": {"near_cache_size": 1000}}, []),
    ({"reads": "local"}, ["false"]),
    ({"reads": "primary", "settings": {"near_cache_size": 1000}}, ["true"]),
    ({"settings": {"read_from_primary": False}}, ["false"]),
]


def acceptance(site: Site) -> None:
    api = APIServer(site)
    apply = ("apply", "--dry-run=server", "--validate=strict", "--warnings-as-errors")
    for values in ({}, SMALLEST, FULLEST, IN_BUCKET):
        helm(site, values, "lint", "--strict")
        api.kubectl(*apply, "--filename=-", text=helm(site, values, "template", NAME))
    api.kubectl(*apply, f"--filename={MANIFESTS}")
    for values, words in MISTAKES:
        require_refusal(site, words, values, "template")

    values = {"networkPolicy": {"enabled": True, "clientNamespaces": ["shop"]}}
    policy = helm(site, values, "template", NAME, "--show-only=templates/networkpolicy.yaml")
    stored: Object = json.loads(api.kubectl(*apply, "--output=json", "--filename=-", text=policy))
    labelled = {"podSelector": {"matchLabels": {"gridcache-client": "true"}}}
    in_shop = {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "shop"}}}
    clients = stored["spec"]["ingress"][1]["from"]
    require(clients == [labelled, labelled | in_shop], f"the policy admits {clients}")


def choice_of_reads(site: Site) -> None:
    for values, expected in READS:
        settings = helm(site, values, "template", "--show-only=templates/configmap.yaml")
        require(re.findall(r"read_from_primary: (\w+)", settings) == expected, f"{values} gave: {settings}")


def rendering(site: Site) -> None:
    for values, flags, pattern, expected in RENDERINGS:
        text = helm(site, values, "template", *flags)
        require(bool(re.search(pattern, text)) == expected, f"{values} and {flags} are wrong about {pattern}")
    require(
        not re.search(FIXED_USER, (MANIFESTS / "sidecar.yaml").read_text()), "the sidecar has a fixed user"
    )


def alerts_of_two_releases(site: Site) -> None:
    """Both have the same name. One is partitioned, and the other has never reported."""
    for namespace in ("shop", "test"):
        flags = (f"--namespace={namespace}", "--show-only=templates/monitoring.yaml")
        text = helm(site, {"monitoring": {"enabled": True}}, "template", NAME, *flags)
        rules = next(part for part in text.split("---\n") if "kind: PrometheusRule" in part)
        (site.folder / f"{namespace}.yml").write_text(rules.partition("\nspec:\n")[2])
    series = [
        {
            "series": f'{name}{{namespace="shop", job="cache", instance="{count}", state="alive"}}',
            "values": f"{count}x20",
        }
        for name in ("gridcache_ready", "gridcache_members")
        for count in (1, 2)
    ]
    firing = [("GridCacheMembersDisagree", "shop"), ("GridCacheClusterDown", "test")]
    alerts = {
        "expr": 'count by (alertname, namespace) (ALERTS{alertstate="firing"})',
        "eval_time": "15m",
        "exp_samples": [
            {"labels": f'{{alertname="{name}", namespace="{at}"}}', "value": 1} for name, at in firing
        ],
    }
    case = {"interval": "1m", "input_series": series, "promql_expr_test": [alerts]}
    (site.folder / "alerts.yml").write_text(
        json.dumps({"rule_files": ["shop.yml", "test.yml"], "tests": [case]})
    )
    site.run(tool("promtool"), "test", "rules", "alerts.yml")
