"""
Imitates the kubelets. Each scheduled pod runs its one container in namespaces, with a new address, its volumes,
variables, user and probes. Resource limits, fsGroup and seccomp are not applied.
"""
import base64
import json
import os
import re
import shlex
import signal
import subprocess
import tempfile
import threading
import time
from contextlib import suppress
from dataclasses import dataclass
from ipaddress import IPv4Address
from pathlib import Path

from commands import background, run, until
from control_plane import GATEWAY, ControlPlane, Json


class CannotStart(Exception):
    """The pod has to wait, for example for its image or for a Secret."""


@dataclass
class Probe:
    spec: Json
    due: float = 0
    failures: int = 0
    passes: bool = False

    @property
    def has_failed(self) -> bool:
        return self.failures >= int(self.spec.get("failureThreshold", 1))

    def update(self, pod: "Pod") -> None:
        if not self.spec:
            self.passes = True
        elif time.monotonic() >= self.due:
            self.due = time.monotonic() + self.spec["periodSeconds"]
            result = pod.execute("timeout", str(self.spec["timeoutSeconds"]), *self.spec["exec"]["command"])
            self.failures = self.failures + 1 if result.returncode else 0
            self.passes = not self.failures or (self.passes and not self.has_failed)
            if self.failures:
                pod.note(f"a probe failed with exit code {result.returncode}: {result.stdout.strip()}")


class Kubelet:
    def __init__(self, plane: ControlPlane) -> None:
        self.plane = plane
        self.images: dict[str, Path] = {}
        # The pods with these namespaces and names do not start, as if their volumes could not be attached.
        self.blocked: set[tuple[str, str]] = set()
        self._pods: dict[str, Pod] = {}

    def load(self, archive: Path, registry: str) -> None:
        root = Path(tempfile.mkdtemp(dir=self.plane.work))
        read = f"tar --extract --to-stdout --file={shlex.quote(str(archive))}"
        manifest, = json.loads(run(f"{read} ./manifest.json"))
        for layer in manifest["Layers"]:
            run(f"{read} ./{layer} | tar --extract --gzip --keep-directory-symlink", folder=root)
        self.images[f"{registry}/{manifest['RepoTags'][0]}"] = root

    def pods(self, namespace: str) -> list["Pod"]:
        """All pods that the namespace has had, the oldest first."""
        return [pod for pod in list(self._pods.values()) if pod.namespace == namespace]

    def serve(self) -> None:
        scheduled = "pods?watch=true&resourceVersion=0&timeoutSeconds=86400&fieldSelector=spec.nodeName!="
        for line in self.plane.open("GET", scheduled):
            event = json.loads(line)
            assert event["type"] != "ERROR", event
            metadata = event["object"]["metadata"]
            if metadata["uid"] not in self._pods:
                self._pods[metadata["uid"]] = pod = Pod(self, event["object"], len(self._pods) + 1)
                background(pod.live)
            if event["type"] == "DELETED" or "deletionTimestamp" in metadata:
                self._pods[metadata["uid"]].deleted.set()
        raise ConnectionError("the API server ended the watch of the pods")


class Pod:
    def __init__(self, kubelet: Kubelet, manifest: Json, number: int) -> None:
        self.name: str = manifest["metadata"]["name"]
        self.namespace: str = manifest["metadata"]["namespace"]
        self.spec: Json = manifest["spec"]
        self.address = str(IPv4Address(GATEWAY) + number)
        self.deleted = threading.Event()
        self.state = "scheduled"
        self.exit_codes: list[int] = []
        self._kubelet, self._plane, self._uid = kubelet, kubelet.plane, manifest["metadata"]["uid"]
        self._container, = self.spec["containers"]
        self._network = f"pod{number}"
        self._folder = self._plane.work / self._network
        self._folder.mkdir()
        self._log = self._plane.logs / self.namespace / f"{self.name}.{number}.log"
        self._projected: dict[Path, Json] = {}
        self._pid = 0
        self._enter = ["false"]

    @property
    def is_ready(self) -> bool:
        return self.state == "ready" and not self.deleted.is_set()

    def log(self) -> str:
        return self._log.read_text()

    def note(self, text: str) -> None:
        with open(self._log, "a") as log:
            print(time.strftime("%T"), "kubelet:", text, file=log)

    def execute(self, *command: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            [*self._enter, *command], text=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT)

    def send(self, number: signal.Signals) -> None:
        assert self._pid, f"{self.name} has not started"
        with suppress(ProcessLookupError):  # The container has just ended by itself.
            os.kill(self._pid, number)

    def live(self) -> None:
        self._connect()
        while not self.deleted.is_set():
            try:
                self.exit_codes.append(self._supervise(self._start()))
            except CannotStart as reason:
                self._report(f"waiting for {reason}", "Pending")
                self.deleted.wait(1)
                continue
            if self.spec["restartPolicy"] == "Never":
                break
            self._report(f"ended with exit code {self.exit_codes[-1]}", "Running")
            self.deleted.wait(min(10, len(self.exit_codes) ** 2))
        run(f"ip link delete {self._network}; ip netns delete {self._network}")
        self._report("finished", "Succeeded" if self.exit_codes[-1:] == [0] else "Failed")
        self.deleted.wait()
        self._call("DELETE", f"pods/{self.name}", {"gracePeriodSeconds": 0, "preconditions": {"uid": self._uid}})

    def _call(self, method: str, path: str, body: Json | None = None) -> Json:
        return self._plane.call(method, f"namespaces/{self.namespace}/{path}", body)

    def _report(self, state: str, phase: str) -> None:
        if state == self.state:
            return
        now = time.strftime("%FT%TZ", time.gmtime())
        ready = {"type": "Ready", "status": str(state == "ready"), "lastTransitionTime": now}
        self._call("PATCH", f"pods/{self.name}/status", {
            "metadata": {"uid": self._uid}, "status": {"phase": phase, "podIP": self.address, "conditions": [ready]},
        })
        self.note(f"{state}, at {self.address}")
        self.state = state

    def _connect(self) -> None:
        run(f"""
            ip netns add {self._network}
            ip link add {self._network} up master pods type veth peer name eth0 netns {self._network}
            printf '%s\\n' 'link set lo up' 'link set eth0 up' 'address add {self.address}/16 dev eth0' |
              ip -netns {self._network} -batch -
            """)
        domain = f"{self.namespace}.svc.cluster.local"
        host = f"{self.name}.{self.spec['subdomain']}.{domain}" if "subdomain" in self.spec else ""
        (self._folder / "hosts").write_text(f"127.0.0.1 localhost\n{self.address} {host} {self.name}\n")
        (self._folder / "resolv.conf").write_text(
            f"nameserver {GATEWAY}\nsearch {domain} svc.cluster.local cluster.local\noptions ndots:5\n")

    def _start(self) -> subprocess.Popen[bytes]:
        if (self.namespace, self.name) in self._kubelet.blocked:
            raise CannotStart("its volume")
        if not (image := self._kubelet.images.get(self._container["image"])):
            raise CannotStart("its image")
        variables, identity = self._variables(), self.spec["securityContext"]
        as_user = [
            "setpriv", f"--reuid={identity['runAsUser']}", f"--regid={identity['runAsGroup']}", "--clear-groups",
            "--no-new-privs", "env", "--ignore-environment", "--chdir=/", *map("=".join, variables.items())]
        command = [expand(word, variables) for word in self._container["command"] + self._container.get("args", [])]
        mounted = self._folder / "mounted"
        mounted.unlink(missing_ok=True)
        with open(self._log, "a") as log:
            process = subprocess.Popen(
                ["nsenter", f"--net=/run/netns/{self._network}", "unshare", "--mount", "--uts", "--pid", "--fork",
                 Path(__file__).with_name("container.sh"), image, self.name, *self._mounts(), "--", *as_user, *command],
                cwd=self._folder, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        until(f"the mounts of {self._log}", mounted.exists)
        # A short command may have ended already.
        self._pid = int(Path(f"/proc/{process.pid}/task/{process.pid}/children").read_text() or process.pid)
        self._enter = ["nsenter", f"--target={self._pid}", "--mount", "--net", "--uts", "--pid", "--root", *as_user]
        (self._plane.work / self.namespace / self.name).write_text(f'exec {shlex.join(self._enter)} "$@"\n')
        return process

    def _supervise(self, process: subprocess.Popen[bytes]) -> int:
        startup, liveness, readiness = (
            Probe(self._container.get(f"{kind}Probe", {})) for kind in ("startup", "liveness", "readiness"))
        refreshed = time.monotonic()
        while process.poll() is None:
            self._report("ready" if readiness.passes else "running", "Running")
            if self.deleted.wait(0.2) or startup.has_failed or liveness.has_failed:
                self._stop(process)
                break
            for probe in [liveness, readiness] if startup.passes else [startup]:
                probe.update(self)
            if time.monotonic() > refreshed + 15:
                refreshed = time.monotonic()
                self._mounts()
        return process.wait()

    def _stop(self, process: subprocess.Popen[bytes]) -> None:
        self.note("stopping the container")
        self.send(signal.SIGTERM)
        try:
            process.wait(self.spec["terminationGracePeriodSeconds"])
        except subprocess.TimeoutExpired:
            self.send(signal.SIGKILL)

    def _variables(self) -> dict[str, str]:
        variables = {"PATH": "/usr/sbin:/usr/bin", "HOME": "/data"}
        for variable in self._container["env"]:
            if source := variable.get("valueFrom"):
                variables[variable["name"]] = {"metadata.name": self.name}[source["fieldRef"]["fieldPath"]]
            else:
                variables[variable["name"]] = expand(variable["value"], variables)
        return variables

    def _mounts(self) -> list[str]:
        """Creates or updates the volumes, and returns the arguments of container.sh for them."""
        volumes = {volume["name"]: volume for volume in self.spec["volumes"]}
        mounts = []
        for mount in self._container["volumeMounts"]:
            volume, folder = volumes[mount["name"]], self._folder / f"volume-{mount['name']}"
            if not folder.exists():
                self._create(volume, folder)
            if source := volume.get("configMap") or volume.get("secret"):
                self._project(source, folder)
            mounts.append(f"{folder}:{mount['mountPath']}:{'ro' if source else 'rw'}")
        return mounts

    def _create(self, volume: Json, folder: Path) -> None:
        if claim := volume.get("persistentVolumeClaim"):
            if not (bound := self._call("GET", f"persistentvolumeclaims/{claim['claimName']}")):
                raise CannotStart(claim["claimName"])
            disk = self._plane.work / bound["spec"]["volumeName"]
            (disk / "lost+found").mkdir(0o700, parents=True, exist_ok=True)
            folder.symlink_to(disk)
        else:
            folder.mkdir()
        folder.chmod(0o777)

    def _project(self, source: Json, folder: Path) -> None:
        """As in a real pod, the keys are links into ..data, which is replaced atomically."""
        is_secret = "secretName" in source
        path = f"secrets/{source['secretName']}" if is_secret else f"configmaps/{source['name']}"
        data = self._call("GET", path).get("data")
        if data is None and not (source.get("optional") or folder in self._projected):
            raise CannotStart(path)
        if data is None or data == self._projected.get(folder):
            return
        version = folder / f"..{time.time_ns()}"
        version.mkdir()
        for key, text in data.items():
            (version / key).write_bytes(base64.b64decode(text) if is_secret else text.encode())
            if not (folder / key).is_symlink():
                (folder / key).symlink_to(f"..data/{key}")
        (folder / "..next").symlink_to(version.name)
        (folder / "..next").replace(folder / "..data")
        self._projected[folder] = data


def expand(text: str, variables: dict[str, str]) -> str:
    """Kubernetes' rules: $$ becomes $, and $(NAME) the variable's value if there is one."""
    return re.sub(r"\$\$|\$\(([^)]*)\)", lambda m: "$" if m[0] == "$$" else variables.get(m[1], m[0]), text)
