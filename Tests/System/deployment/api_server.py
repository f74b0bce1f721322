"""The API server of Kubernetes, and on request the controllers that a StatefulSet needs."""

import base64
import http.client
import json
import secrets
import ssl
from contextlib import closing
from http import HTTPStatus
from typing import Any, TypeAlias

from Tests.System.deployment.machines import IPV6_NETWORK, Site, require
from Tests.System.rig.network import CLIENT_NETWORK, tool
from Tests.System.rig.node import wait_for

ETCD_URL, PORT = "http://127.0.0.1:2379", 6443
# Where machines reach it, by IPv4 and by IPv6.
ADDRESSES = (f"{CLIENT_NETWORK}.254", f"{IPV6_NETWORK}:fffe")

Object: TypeAlias = dict[str, Any]


class APIServer:
    def __init__(self, site: Site) -> None:
        self._site = site
        token, key, tokens = secrets.token_hex(16), site.folder / "accounts.key", site.folder / "tokens.csv"
        self._token, self._certificate = token, site.folder / "certificates/apiserver.crt"
        site.run(tool("openssl"), "genrsa", "-out", key, "2048")
        tokens.write_text(f"{token},admin,1,system:masters\n")
        site.start("etcd", [site.tools / "etcd", f"--data-dir={site.folder}/etcd", "--unsafe-no-fsync"], {})
        flags = {
            "etcd-servers": ETCD_URL,
            "bind-address": "0.0.0.0",
            "authorization-mode": "RBAC",
            "secure-port": PORT,
            "advertise-address": ADDRESSES[0],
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
            "server": f"https://{ADDRESSES[0]}:{PORT}",
            "certificate-authority": str(self._certificate),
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
        self._await("namespace", "default")
        for kind in ("ServiceMonitor", "PrometheusRule"):
            self._define(kind)

    def start_controllers(self) -> None:
        flags = {
            "kubeconfig": self._site.folder / "kubeconfig",
            "controllers": "statefulset,garbagecollector,root-ca-cert-publisher",
            "root-ca-file": self._certificate,
            "leader-elect": "false",
            "secure-port": 0,
        }
        program = self._site.tools / "kube-controller-manager"
        self._site.start(
            "controllers", [program, *(f"--{name}={value}" for name, value in flags.items())], {}
        )
        self._await("configmap", "kube-root-ca.crt")

    def request(self, method: str, path: str, body: Object | None = None) -> Object:
        """Far cheaper than kubectl."""
        headers = {
            "Authorization": f"Bearer {self._token}",
            "Content-Type": "application/merge-patch+json" if method == "PATCH" else "application/json",
        }
        context = ssl.create_default_context(cafile=self._certificate)
        with closing(
            http.client.HTTPSConnection(ADDRESSES[0], PORT, timeout=60, context=context)
        ) as connection:
            connection.request(method, path, json.dumps(body) if body else None, headers)
            response = connection.getresponse()
            found: Object = json.load(response)
        require(response.status < HTTPStatus.MULTIPLE_CHOICES, f"{method} {path} gave: {found}")
        return found

    def secret_files(self, name: str) -> dict[str, str]:
        return {
            key: base64.b64decode(text).decode() for key, text in self.get("secret", name)["data"].items()
        }

    def kubectl(self, *arguments: str, text: str = "") -> str:
        return self._site.run(self._site.tools / "kubectl", *arguments, text=text)

    def get(self, kind: str, name: str) -> Object:
        found: Object = json.loads(self.kubectl("get", kind, name, "--output=json"))
        return found

    def _await(self, kind: str, name: str) -> None:
        command = (self._site.tools / "kubectl", "get", kind, name)
        wait_for(f"the {kind} {name}", lambda: self._site.attempt(*command).returncode == 0, 180)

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
