"""The Helm release "zk" in a namespace of its own, as an operator sees it."""
import os
import re
import shlex
import time
from pathlib import Path

from cluster import Cluster, Json, Pod
from commands import attempt, run, until
from manual import Manual

IMAGE = "--set image.repository=registry.example.com/quoll"
# The usual pause between two pods is for clients that depend on DNS, and would only lengthen most scenarios.
QUICK = "--set minReadySeconds=10"
SHARED_NODES = "--set requireSeparateNodes=false"
UPGRADE = f'helm upgrade zk "$CHART" --reuse-values {QUICK}'
AS_SUPER = "--auth digest:super:$(cat /secret/super-password)"


class Release:
    def __init__(self, namespace: str, cluster: Cluster, manual: Manual, variables: dict[str, str]) -> None:
        self.namespace, self.cluster, self.block = namespace, cluster, manual.block
        self.folder, self._logs = cluster.work / namespace, cluster.logs / namespace
        self.folder.mkdir()
        self._logs.mkdir()
        self.variables = {
            **variables, "HOME": str(cluster.work), "KUBECONFIG": str(cluster.kubeconfig(namespace)),
            "PATH": os.environ["PATH"],
        }
        cluster.call("POST", "namespaces", {
            "metadata": {"name": namespace, "labels": {"pod-security.kubernetes.io/enforce": "restricted"}}})
        until("the namespace has its service account", lambda: self.get("serviceaccounts/default"))

    def get(self, path: str) -> Json:
        return self.cluster.call("GET", f"namespaces/{self.namespace}/{path}")

    def remove(self) -> None:
        """Ends the pods, and returns the nodes that the scenario has left off."""
        self.run("kubectl get events; kubectl delete statefulsets,deployments --all --wait=false")
        for node in self.cluster.work.glob("node-?"):
            if not (node / "on").exists():
                self.cluster.power_on(node.name)

    def run(self, script: str) -> str:
        self._note(script)
        output = run(script, self.variables, self.folder)
        self._note(output)
        return output

    def refuses(self, script: str, reason: str) -> None:
        self._note(script)
        result = attempt(script, self.variables, self.folder)
        assert result.returncode and reason in result.stdout, f"{script} did not fail with '{reason}':\n{result.stdout}"

    def follow(self, part: str) -> str:
        """Runs the manual's block of commands that contains this text."""
        return self.run(self.block(part))

    def values(self, part: str, file: str) -> str:
        """Saves the manual's block of values that contains this text, and returns Helm's option for it."""
        (self.folder / file).write_text(self.block(part))
        return f"--values {file}"

    def install(self, options: str = "") -> None:
        self.run(f'helm install zk "$CHART" {IMAGE} {QUICK} --wait {options}')

    def upgrade(self, options: str) -> None:
        self.run(f"{UPGRADE} --wait --timeout 10m {options}")

    def address(self) -> str:
        """The connection string in the chart's notes."""
        return re.search(r"\S+:2[12]81", self.run("helm get notes zk"))[0]

    def claim_folder(self, name: str, folder: str) -> None:
        """Creates a claim for a folder that all nodes share, as they would network storage."""
        volume, common = f"{self.namespace}-{name}", {"accessModes": ["ReadWriteMany"], "storageClassName": ""}
        self.cluster.call("POST", "persistentvolumes", {"metadata": {"name": volume}, "spec": {
            **common, "capacity": {"storage": "1Gi"}, "hostPath": {"path": folder}}})
        self.cluster.call("POST", f"namespaces/{self.namespace}/persistentvolumeclaims", {
            "metadata": {"name": name},
            "spec": {**common, "volumeName": volume, "resources": {"requests": {"storage": "1Gi"}}}})

    def break_server(self, ordinal: int, is_broken: bool = True) -> None:
        """Keeps a server from starting, by giving its volume another server's id."""
        node, volume = self.get(f"persistentvolumeclaims/data-zk-quoll-{ordinal}")["spec"]["volumeName"].rsplit("-", 1)
        (self.cluster.work / node / "lib/volumes" / volume / "myid").write_text(f"{99 if is_broken else ordinal + 1}\n")

    def backup_options(self) -> str:
        self.run("mkdir --mode=777 backups")
        self.claim_folder("backups", f"{self.folder}/backups")
        # A scheduled backup would change the state that a scenario restores.
        return self.values("existingClaim: backups", "backup.yaml") + " --set backup.schedule=@yearly"

    def inside(self, ordinal: int, script: str) -> str:
        return self.run(f"kubectl exec zk-quoll-{ordinal} -- bash -ec {shlex.quote(script)}")

    def servers(self) -> dict[int, Pod]:
        """The newest pod of each ordinal. It may have been deleted."""
        pods = self.cluster.pods(self.namespace)
        return {int(pod.name[-1]): pod for pod in pods if re.fullmatch(r"zk-quoll-\d", pod.name)}

    def ready(self) -> list[int]:
        return sorted(ordinal for ordinal, pod in self.servers().items() if pod.is_ready)

    def hooks(self) -> list[Pod]:
        return [pod for pod in self.cluster.pods(self.namespace) if "members" in pod.name]

    def await_ready(self, *ordinals: int) -> None:
        until(f"exactly the pods {ordinals} are ready", lambda: self.ready() == list(ordinals))

    def assert_voters(self, count: int) -> None:
        self.await_ready(*range(count))
        roles = re.findall("participant|observer", self.inside(0, "quoll sync /; quoll config"))
        assert roles == ["participant"] * count, roles

    def await_names(self) -> None:
        """Unlike the servers, commands depend on DNS, which may not have the new addresses yet."""
        for pod in self.servers().values():
            lookup = f"getent ahostsv4 {pod.name}.zk-quoll-headless.{self.namespace}.svc.cluster.local."
            until(f"DNS knows {pod.name}", lambda: pod.address in attempt(lookup).stdout.split())

    def lose_volumes(self, *ordinals: int) -> None:
        """Runs the manual's block for a lost volume, with the names of these servers."""
        before, example = self.servers(), "pvc/data-zk-quoll-0 pod/zk-quoll-0"
        objects = " ".join(example.replace("0", str(ordinal)) for ordinal in ordinals)
        self.run(self.block(example).replace(example, objects))
        until("the pods are replaced", lambda: all(self.servers().get(n, before[n]) is not before[n] for n in ordinals))

    def delete_pod(self, ordinal: int) -> None:
        # kubectl's own wait can miss a deletion if the StatefulSet recreates the pod at once.
        old = self.servers()[ordinal]
        self.run(f"kubectl delete pod {old.name} --wait=false")
        self.await_replacement(old)

    def await_replacement(self, old: Pod) -> None:
        until(f"{old.name} is replaced", lambda: old not in self.servers().values())

    def _note(self, text: str) -> None:
        with open(self._logs / "commands.log", "a") as log:
            print(time.strftime("%T"), text[:20000], file=log)
