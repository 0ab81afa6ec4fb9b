"""The cluster of nodes.sh: its API, its nodes, and the pods that it has had."""

import json
import os
import shutil
import signal
import ssl
import subprocess
from contextlib import suppress
from http.client import HTTPException, HTTPResponse, HTTPSConnection
from pathlib import Path
from typing import Any

import yaml
from commands import background, run, until

Json = dict[str, Any]


class Cluster:
    def __init__(self, work: Path, logs: Path, images: list[Path]) -> None:
        self.work, self.logs = work, logs
        self._pods: dict[str, Pod] = {}
        script = subprocess.Popen([Path(__file__).with_name("nodes.sh"), work, *images], stdout=subprocess.PIPE)
        assert script.stdout.readline() == b"ready\n", f"the cluster did not start; its logs are in {logs}"
        self._config = yaml.safe_load((work / "config").read_text())
        self._tls = ssl.create_default_context(cafile=work / "crt")
        background(self._follow_pods)

    def kubeconfig(self, namespace: str) -> Path:
        context = {"name": "c", "context": {"cluster": "c", "user": "u", "namespace": namespace}}
        path = self.work / f"{namespace}.kubeconfig"
        path.touch(0o600)
        path.write_text(json.dumps(self._config | {"contexts": [context]}))
        return path

    def open(self, method: str, path: str, body: Json | None = None) -> HTTPResponse:
        """The path is below /api/v1."""
        token = self._config["users"][0]["user"]["token"]
        headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/json"}
        connection = HTTPSConnection("10.77.0.1", 6443, context=self._tls)
        connection.request(method, f"/api/v1/{path}", json.dumps(body) if body else None, headers)
        return connection.getresponse()

    def call(self, method: str, path: str, body: Json | None = None) -> Json:
        """Returns an empty dictionary if the object does not exist."""
        with self.open(method, path, body) as response:
            answer: Json = json.load(response)
        assert response.status < 300 or response.status == 404, f"{method} {path}: {answer}"
        return {} if response.status == 404 else answer

    def pods(self, namespace: str) -> list["Pod"]:
        """All pods that the namespace has had, the oldest first."""
        return [pod for pod in list(self._pods.values()) if pod.namespace == namespace]

    def is_ready(self, node: str) -> bool:
        conditions = self.call("GET", f"nodes/{node}")["status"]["conditions"]
        return any((each["type"], each["status"]) == ("Ready", "True") for each in conditions)

    def power_off(self, node: str) -> None:
        (self.work / node / "on").unlink()
        until(f"{node} is off", lambda: node not in run("ip -brief link"))

    def power_on(self, node: str) -> None:
        (self.work / node / "on").touch()
        until(f"{node} is ready", lambda: node in run("ip -brief link") and self.is_ready(node))

    def cut_off(self, node: str) -> None:
        run(f"ip link set {node} nomaster")

    def connect(self, node: str) -> None:
        run(f"ip link set {node} master lan")

    def _follow_pods(self) -> None:
        for line in self.open("GET", "pods?watch=true&resourceVersion=0&timeoutSeconds=86400"):
            event = json.loads(line)
            assert event["type"] != "ERROR", event
            manifest = event["object"]
            if pod := self._pods.get(manifest["metadata"]["uid"]):
                pod.update(manifest, is_gone=event["type"] == "DELETED")
            else:
                self._pods[manifest["metadata"]["uid"]] = Pod(self, manifest, len(self._pods))
        raise ConnectionError("the API server ended the watch of the pods")


class Pod:
    """A pod with one container, as the API server last reported it."""

    def __init__(self, cluster: Cluster, manifest: Json, number: int) -> None:
        self.name: str = manifest["metadata"]["name"]
        self.namespace: str = manifest["metadata"]["namespace"]
        self.labels: Json = manifest["metadata"].get("labels", {})
        self._cluster, self._log = cluster, cluster.logs / self.namespace / f"{self.name}.{number}.log"
        self._exit_codes: dict[str, int] = {}
        self._container = ""
        self.update(manifest, is_gone=False)

    @property
    def exit_codes(self) -> list[int]:
        return list(self._exit_codes.values())

    def update(self, manifest: Json, is_gone: bool) -> None:
        self.spec: Json = manifest["spec"]
        self.address: str = manifest["status"].get("podIP", "")
        self.is_deleted = is_gone or "deletionTimestamp" in manifest["metadata"]
        (container,) = manifest["status"].get("containerStatuses", [{}])
        self.state = container.get("state", manifest["status"]["phase"])
        for state in container.get("lastState", {}), container.get("state", {}):
            if "containerID" in state.get("terminated", {}):
                self._exit_codes[state["terminated"]["containerID"]] = state["terminated"]["exitCode"]
        conditions = {each["type"]: each["status"] for each in manifest["status"].get("conditions", [])}
        self.is_ready = conditions.get("Ready") == "True" and not self.is_deleted
        if container.get("containerID", self._container) != self._container:
            self._container = container["containerID"]
            background(self._copy_log)

    def log(self) -> str:
        return self._cluster.open("GET", f"namespaces/{self.namespace}/pods/{self.name}/log").read().decode()

    def execute(self, *command: str) -> subprocess.CompletedProcess[str]:
        kubectl = ["kubectl", f"--kubeconfig={self._cluster.work}/config", f"--namespace={self.namespace}"]
        return subprocess.run([*kubectl, "exec", self.name, "--", *command], text=True, capture_output=True)

    def processes(self, text: str) -> list[int]:
        """The processes of the container that have this text in their command line."""
        found = []
        for process in Path("/proc").glob("[0-9]*"):
            # A process may end meanwhile.
            with suppress(OSError):
                command = (process / "cmdline").read_text().replace("\0", " ")
                if text in command and self._container.split("/")[-1] in (process / "cgroup").read_text():
                    found.append(int(process.name))
        return found

    def send(self, number: signal.Signals) -> None:
        (server,) = self.processes("quoll serve /conf")
        os.kill(server, number)

    # The log only helps to explain a failure, and ends when the pod's node does.
    def _copy_log(self) -> None:
        with suppress(OSError, HTTPException), open(self._log, "ab", buffering=0) as log:
            path = f"namespaces/{self.namespace}/pods/{self.name}/log?follow=true"
            shutil.copyfileobj(self._cluster.open("GET", path), log, length=256)
