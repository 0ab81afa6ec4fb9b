"""The Helm release "zk" in a namespace of its own, as an operator sees it."""
import os
import re
import shlex
import shutil
import time
from pathlib import Path

from commands import attempt, run, until
from control_plane import Json
from kubelet import Kubelet, Pod
from manual import Manual

REGISTRY = "registry.example.com"
IMAGE = f"--set image.repository={REGISTRY}/quoll"
UPGRADE = 'helm upgrade zk "$CHART" --reuse-values'
AS_SUPER = "--auth digest:super:$(cat /secret/super-password)"


class Release:
    def __init__(self, namespace: str, kubelet: Kubelet, manual: Manual, charts: dict[str, str]) -> None:
        self.namespace, self.kubelet, self._manual, self._plane = namespace, kubelet, manual, kubelet.plane
        self.folder, self._logs = self._plane.work / namespace, self._plane.logs / namespace
        self.folder.mkdir()
        self._logs.mkdir()
        self.variables = {
            **charts, "HOME": str(self._plane.work), "KUBECONFIG": str(self._plane.kubeconfig(namespace)),
            "PATH": f"{Path(__file__).with_name('path')}:{os.environ['PATH']}",
            "REAL_KUBECTL": str(shutil.which("kubectl")), "EXEC_SCRIPTS": str(self.folder),
        }
        self._plane.call("POST", "namespaces", {
            "metadata": {"name": namespace, "labels": {"pod-security.kubernetes.io/enforce": "restricted"}}})
        until("the namespace has its service account", lambda: self.get("serviceaccounts/default"))

    def get(self, path: str) -> Json:
        return self._plane.call("GET", f"namespaces/{self.namespace}/{path}")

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
        return self.run(self._manual.block(part))

    def values(self, part: str, file: str) -> str:
        """Saves the manual's block of values that contains this text, and returns Helm's option for it."""
        (self.folder / file).write_text(self._manual.block(part))
        return f"--values {file}"

    def install(self, options: str = "") -> None:
        self.run(f'helm install zk "$CHART" {IMAGE} --wait {options}')

    def upgrade(self, options: str) -> None:
        self.run(f"{UPGRADE} --wait --timeout 10m {options}")

    def backup_options(self) -> str:
        self._plane.call("POST", f"namespaces/{self.namespace}/persistentvolumeclaims", {
            "metadata": {"name": "backups"},
            "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}})
        # A scheduled backup would change the state that a scenario restores.
        return self.values("existingClaim: backups", "backup.yaml") + " --set backup.schedule=@yearly"

    def inside(self, ordinal: int, script: str) -> str:
        return self.run(f"kubectl exec zk-quoll-{ordinal} -- bash -ec {shlex.quote(script)}")

    def servers(self) -> dict[int, Pod]:
        """The newest pod of each ordinal. It may have been deleted."""
        pods = self.kubelet.pods(self.namespace)
        return {int(pod.name[-1]): pod for pod in pods if re.fullmatch(r"zk-quoll-\d", pod.name)}

    def ready(self) -> list[int]:
        return sorted(ordinal for ordinal, pod in self.servers().items() if pod.is_ready)

    def hooks(self) -> list[Pod]:
        return [pod for pod in self.kubelet.pods(self.namespace) if "members" in pod.name]

    def await_ready(self, *ordinals: int) -> None:
        until(f"exactly the pods {ordinals} are ready", lambda: self.ready() == list(ordinals))

    def assert_voters(self, count: int) -> None:
        self.await_ready(*range(count))
        roles = re.findall("participant|observer", self.inside(0, "quoll sync /; quoll config"))
        assert roles == ["participant"] * count, roles

    def await_names(self) -> None:
        """Unlike the servers, commands depend on DNS, which may not have the new addresses yet."""
        for pod in self.servers().values():
            lookup = "getent", "ahostsv4", f"{pod.name}.zk-quoll-headless.{self.namespace}.svc.cluster.local."
            until(f"DNS knows {pod.name}", lambda: pod.address in self.servers()[0].execute(*lookup).stdout.split())

    def lose_volumes(self, *ordinals: int) -> None:
        """Runs the manual's block for a lost volume, with the names of these servers."""
        before, example = self.servers(), "pvc/data-zk-quoll-0 pod/zk-quoll-0"
        objects = " ".join(example.replace("0", str(ordinal)) for ordinal in ordinals)
        self.run(self._manual.block(example).replace(example, objects))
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
            print(time.strftime("%T"), text[:4000], file=log)
