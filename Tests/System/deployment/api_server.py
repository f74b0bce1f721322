"""The API server of Kubernetes alone: it validates and stores objects, and runs nothing."""

import json
import secrets
from typing import Any

from Tests.System.deployment.machines import Site
from Tests.System.rig.network import CLIENT_NETWORK, tool
from Tests.System.rig.node import wait_for

ETCD_URL, PORT = "http://127.0.0.1:2379", 6443


class APIServer:
    def __init__(self, site: Site) -> None:
        self._site = site
        token, key, tokens = secrets.token_hex(16), site.folder / "accounts.key", site.folder / "tokens.csv"
        site.run(tool("openssl"), "genrsa", "-out", key, "2048")
        tokens.write_text(f"{token},admin,1,system:masters\n")
        site.start("etcd", [site.tools / "etcd", f"--data-dir={site.folder}/etcd", "--unsafe-no-fsync"], {})
        flags = {
            "etcd-servers": ETCD_URL,
            "bind-address": "127.0.0.1",
            "secure-port": PORT,
            "advertise-address": f"{CLIENT_NETWORK}.254",
            "cert-dir": site.folder / "certificates",
            "token-auth-file": tokens,
            "service-account-issuer": "https://kubernetes.default.svc",
            "service-account-key-file": key,
            "service-account-signing-key-file": key,
            "service-cluster-ip-range": "203.0.113.0/24",
        }
        site.start(
            "apiserver",
            [site.tools / "kube-apiserver", *(f"--{name}={value}" for name, value in flags.items())],
            {},
        )
        cluster = {
            "server": f"https://127.0.0.1:{PORT}",
            "certificate-authority": f"{site.folder}/certificates/apiserver.crt",
        }
        configuration = {
            "apiVersion": "v1",
            "kind": "Config",
            "current-context": "test",
            "clusters": [{"name": "test", "cluster": cluster}],
            "users": [{"name": "test", "user": {"token": token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
        }
        (site.folder / "kubeconfig").write_text(json.dumps(configuration))
        (site.folder / "kubeconfig").chmod(0o600)
        wait_for(
            "the API server",
            lambda: site.attempt(site.tools / "kubectl", "get", "namespace", "default").returncode == 0,
            180,
        )
        for kind in ("ServiceMonitor", "PrometheusRule"):
            self._define(kind)

    def kubectl(self, *arguments: str, text: str = "") -> str:
        return self._site.run(self._site.tools / "kubectl", *arguments, text=text)

    def get(self, kind: str, name: str) -> dict[str, Any]:
        found: dict[str, Any] = json.loads(self.kubectl("get", kind, name, "--output=json"))
        return found

    def _define(self, kind: str) -> None:
        """A kind of the Prometheus Operator, without its schema."""
        group, plural = "monitoring.coreos.com", f"{kind.lower()}s"
        schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
        definition = {
            "apiVersion": "apiextensions.k8s.io/v1",
            "kind": "CustomResourceDefinition",
            "metadata": {"name": f"{plural}.{group}"},
            "spec": {
                "group": group,
                "scope": "Namespaced",
                "names": {"kind": kind, "plural": plural},
                "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}],
            },
        }
        self.kubectl("apply", "--filename=-", text=json.dumps(definition))
        self.kubectl("wait", "--for=condition=Established", f"crd/{plural}.{group}")
