"""Starts etcd, Kubernetes' API server, controllers and scheduler, and CoreDNS. Nodes and volumes are only objects."""
import json
import secrets
import ssl
import subprocess
from http.client import HTTPResponse, HTTPSConnection
from pathlib import Path
from typing import Any

from commands import run, until

Json = dict[str, Any]

GATEWAY = "10.244.0.1"
CONTROLLERS = [
    "cronjob", "disruption", "endpointslice", "garbagecollector", "job", "persistentvolume-binder", "pvc-protection",
    "resourcequota", "serviceaccount", "statefulset", "ttl-after-finished",
]
COREFILE = f""". {{
    bind {GATEWAY}
    kubernetes cluster.local {{
        kubeconfig default.kubeconfig trial
        ttl 30
    }}
    cache 30
}}
"""


class ControlPlane:
    def __init__(self, work: Path, logs: Path) -> None:
        self.work, self.logs, self._token = work, logs, secrets.token_hex()
        run(f"""
            # Without a fixed hardware address, the bridge would change its own as pods come and go.
            ip link add pods address 02:00:0a:f4:00:01 up type bridge
            ip address add {GATEWAY}/16 dev pods
            openssl req -x509 -newkey rsa:2048 -nodes -keyout api.key -out api.crt -subj /CN=kubernetes \\
              -addext subjectAltName=IP:127.0.0.1
            """, folder=work)
        self._tls = ssl.create_default_context(cafile=work / "api.crt")
        (work / "tokens.csv").write_text(f"{self._token},operator,1,system:masters\n")
        (work / "Corefile").write_text(COREFILE)

    def start(self) -> None:
        etcd = "http://127.0.0.1:2379"
        self._launch(f"etcd --listen-client-urls={etcd} --advertise-client-urls={etcd}")
        self._launch(f"""kube-apiserver --etcd-servers={etcd} --bind-address=127.0.0.1 --advertise-address={GATEWAY}
            --tls-cert-file=api.crt --tls-private-key-file=api.key --token-auth-file=tokens.csv
            --service-account-key-file=api.key --service-account-signing-key-file=api.key
            --service-account-issuer=https://127.0.0.1 --service-cluster-ip-range=10.96.0.0/24
            --disable-admission-plugins=TaintNodesByCondition""")
        until("the API server is ready", self._is_ready)
        options = f"--kubeconfig={self.kubeconfig('default').name} --leader-elect=false --secure-port=0"
        self._launch(f"kube-scheduler {options}")
        self._launch(
            f"kube-controller-manager {options} --flex-volume-plugin-dir=flex --controllers={','.join(CONTROLLERS)}")
        self._launch("coredns")
        self._add_nodes_and_volumes()

    def kubeconfig(self, namespace: str) -> Path:
        cluster = {"server": "https://127.0.0.1:6443", "certificate-authority": f"{self.work}/api.crt"}
        path = self.work / f"{namespace}.kubeconfig"
        path.touch(0o600)
        path.write_text(json.dumps({
            "current-context": "trial",
            "clusters": [{"name": "trial", "cluster": cluster}],
            "users": [{"name": "trial", "user": {"token": self._token}}],
            "contexts": [{"name": "trial", "context": {"cluster": "trial", "user": "trial", "namespace": namespace}}],
        }))
        return path

    def open(self, method: str, path: str, body: Json | None = None) -> HTTPResponse:
        """A relative path is below /api/v1."""
        content = "application/strategic-merge-patch+json" if method == "PATCH" else "application/json"
        connection = HTTPSConnection("127.0.0.1", 6443, context=self._tls)
        connection.request(
            method, path if path.startswith("/") else f"/api/v1/{path}", json.dumps(body) if body else None,
            {"Authorization": f"Bearer {self._token}", "Content-Type": content})
        return connection.getresponse()

    def call(self, method: str, path: str, body: Json | None = None) -> Json:
        """Returns an empty dictionary if the object is gone, or was replaced by another of the same name."""
        with self.open(method, path, body) as response:
            answer: Json = json.load(response)
        if response.status in (404, 409) or "metadata.uid" in answer.get("message", ""):
            return {}
        assert response.status < 300, f"{method} {path}: {answer}"
        return answer

    def _launch(self, command: str) -> None:
        words = command.split()
        with open(self.logs / f"{words[0]}.log", "w") as log:
            subprocess.Popen(words, cwd=self.work, stdout=log, stderr=log)

    def _is_ready(self) -> bool:
        try:
            return self.open("GET", "/readyz").status == 200
        except ConnectionError:
            return False

    def _add_nodes_and_volumes(self) -> None:
        capacity = {"cpu": "32", "memory": "64Gi", "pods": "110"}
        for name in (f"node-{number}" for number in range(7)):
            self.call("POST", "nodes", {
                "metadata": {"name": name, "labels": {"kubernetes.io/hostname": name}},
                "status": {"capacity": capacity, "conditions": [{"type": "Ready", "status": "True"}]},
            })
        self.call("POST", "/apis/storage.k8s.io/v1/storageclasses", {
            "metadata": {"name": "disks", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}},
            "provisioner": "kubernetes.io/no-provisioner", "allowVolumeExpansion": True,
        })
        for name in (f"disk-{number}" for number in range(80)):
            self.call("POST", "persistentvolumes", {"metadata": {"name": name}, "spec": {
                "storageClassName": "disks", "capacity": {"storage": "8Gi"}, "accessModes": ["ReadWriteOnce"],
                "hostPath": {"path": f"{self.work}/{name}"},
            }})
