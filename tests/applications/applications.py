"""The applications. All their settings for ZooKeeper come from the blocks of docs/program/other-clients.md."""

import json
import re
import struct
import zipfile
from abc import ABC, abstractmethod
from collections.abc import Callable
from contextlib import closing
from http.client import HTTPConnection, HTTPException
from pathlib import Path

from ensemble import HERE, PATIENCE_SECONDS, Ensemble, Process, T, run, say, shown, wait_until

MASTER_HOSTS = ("127.0.0.11", "127.0.0.12")
SMALL_JVM = ("-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData")

# Curator logs each unhandled error in this class, also if the application has no listener for them.
UNHANDLED_ERROR = re.compile(r"(?m)^\S+ ERROR \S+\.CuratorFrameworkImpl .*|^.*Unhandled error.*")


class Application(ABC):
    """Two masters, of which one is active."""

    def __init__(self, ensemble: Ensemble, packages: Path) -> None:
        self.ensemble, self.packages, self.folder = ensemble, packages, ensemble.folder
        self.masters: dict[str, Process] = {}
        self.processes: list[Process] = []
        self.disconnected: Process | None = None

    @abstractmethod
    def start(self, host: str) -> None:
        """Starts the master of a host."""

    @abstractmethod
    def await_work(self) -> str:
        """Waits until a master does new work that needs the ensemble, and returns its host."""

    @abstractmethod
    def has_standby(self) -> bool:
        """Tells whether the other master has joined the election."""

    @abstractmethod
    def has_recovered(self, host: str) -> bool:
        """Tells whether a master has read what its predecessor stored in the ensemble."""

    def setting(self, heading: str, language: str) -> str:
        [block] = shown("program/other-clients.md", heading, language)
        return block.replace("/etc/app", str(self.folder / "prod/clients/app"))

    def java(self, name: str, *arguments: object) -> Process:
        log = self.ensemble.logs / f"{name}-{len(self.processes) + 1}.log"
        places = (f"-Djava.io.tmpdir={self.folder}", f"-Dlog4j.configurationFile={HERE}/log4j2.properties")
        self.processes.append(Process(self.ensemble.cleanup, log, ["java", *SMALL_JVM, *places, *arguments]))
        return self.processes[-1]

    def compile(self, source: str, class_path: str) -> None:
        options = [f"-J{each}" for each in SMALL_JVM]
        run("javac", *options, "-proc:none", "-cp", class_path, "-d", self.folder / "classes", HERE / source)

    def check(self) -> None:
        for each in self.processes:
            assert not (error := UNHANDLED_ERROR.search(each.output())), f"{each.name} has logged: {error[0]}"
            assert each.killed or not each.has_exited(), f"{each.name} has exited"

    def wait_until(self, what: str, condition: Callable[[], T | None]) -> T:
        return wait_until(what, lambda: self.check() or condition())

    def await_line(self, text: str) -> str:
        """Waits until exactly one master has logged the text again, and returns its host."""
        before = {host: master.output().count(text) for host, master in self.masters.items()}

        def writers() -> list[str]:
            # The first line may be the end of work that began earlier.
            return [host for host, master in self.masters.items() if master.output().count(text) > before[host] + 1]

        hosts = self.wait_until(f"a master logs '{text}'", writers)
        assert len(hosts) == 1, "both masters are active"
        return hosts[0]


def without_shading(code: bytes) -> bytes:
    """Makes a class file of Hadoop's client refer to ZooKeeper's own packages."""
    result, offset, index = bytearray(code[:10]), 10, 1
    while index < struct.unpack_from(">H", code, 8)[0]:
        tag = code[offset]
        if tag == 1:
            end = offset + 3 + struct.unpack_from(">H", code, offset + 1)[0]
            text = re.sub(rb"org.apache.hadoop.shaded.(?=org.apache.zookeeper)", b"", code[offset + 3 : end])
            result += struct.pack(">BH", tag, len(text)) + text
        else:
            # The sizes of the other constants: The Java Virtual Machine Specification, section 4.4.
            end = offset + {5: 9, 6: 9, 7: 3, 8: 3, 15: 4, 16: 3, 19: 3, 20: 3}.get(tag, 5)
            result += code[offset:end]
        offset, index = end, index + (2 if tag in (5, 6) else 1)
    return bytes(result) + code[offset:]


class Hadoop(Application):
    def __init__(self, ensemble: Ensemble, packages: Path) -> None:
        super().__init__(ensemble, packages)

        # Hadoop's client jars refer to a renamed copy of ZooKeeper's client, which they lack. Its servers use the
        # ordinary one, so this restores the names.
        jars, classes = packages / "pyspark/jars", self.folder / "classes"
        for jar in jars.glob("hadoop-client-*.jar"):
            with zipfile.ZipFile(jar) as archive:
                for name in archive.namelist():
                    if name.endswith(".class") and b"shaded/org/apache/zookeeper" in (code := archive.read(name)):
                        (classes / name).parent.mkdir(parents=True, exist_ok=True)
                        (classes / name).write_bytes(without_shading(code))
        self.class_path = f"{classes}:{jars}/*"
        self.compile("Elector.java", self.class_path)
        self.configure(self.setting("Hadoop", "xml"))

    def configure(self, properties: str) -> None:
        (self.folder / "classes/core-site.xml").write_text(f"<configuration>\n{properties}</configuration>\n")

    def use_default_acl(self) -> None:
        acl = r"<property>\s*<name>hadoop\.zk\.acl</name>.*?</property>"
        properties, count = re.subn(acl, "", self.setting("Hadoop", "xml"), flags=re.DOTALL)
        assert count == 1, "the manual does not set hadoop.zk.acl"
        self.configure(properties)

    def start(self, host: str) -> None:
        flags = self.setting("Java", "text").split()
        self.masters[host] = self.java("elector", *flags, "-cp", self.class_path, "Elector", host)

    def await_work(self) -> str:
        return self.await_line("Elector: holds the lock")

    def has_standby(self) -> bool:
        roles = [re.findall(r"Elector: is (\w+)", master.output())[-1:] for master in self.masters.values()]
        return sorted(roles) == [["active"], ["standby"]]

    def has_recovered(self, host: str) -> bool:
        [other] = set(MASTER_HOSTS) - {host}
        return f"Elector: fences {other}" in self.masters[host].output()


class Flink(Application):
    """Two JobManagers and a TaskManager, which run a job with checkpoints."""

    def __init__(self, ensemble: Ensemble, packages: Path) -> None:
        super().__init__(ensemble, packages)
        self.class_path = f"{self.folder}/classes:{packages}/pyflink/lib/*"
        self.compile("Job.java", self.class_path)
        settings = self.setting("Flink", "yaml").replace("/mnt/shared", str(self.folder))
        (self.folder / "config.yaml").write_text(settings + (HERE / "flink.yaml").read_text())
        self.flink("taskmanager", "org.apache.flink.runtime.taskexecutor.TaskManagerRunner")

    def flink(self, name: str, main: str, *options: str) -> Process:
        # Flink's own config.yaml, which the package lacks, opens these packages of Java.
        flags = [f"--add-opens=java.base/java.{each}=ALL-UNNAMED" for each in ("lang", "util")]
        flags += self.setting("Flink", "properties").split()
        return self.java(name, *flags, "-cp", self.class_path, main, "--configDir", self.folder, *options)

    def start(self, host: str) -> None:
        main = "org.apache.flink.container.entrypoint.StandaloneApplicationClusterEntryPoint"
        keys = ("jobmanager.rpc.address", "jobmanager.bind-host", "rest.address", "rest.bind-address")
        addresses = [f"-D{key}={host}" for key in keys]
        self.masters[host] = self.flink("jobmanager", main, "--job-classname", "Job", *addresses)

    def await_work(self) -> str:
        return self.await_line("Completed checkpoint")

    def has_standby(self) -> bool:
        return len(self.ensemble.children("/app/flink/default/leader/latch")) == 2

    def has_recovered(self, host: str) -> bool:
        return bool(re.search(r"Restoring job \w+ from Checkpoint", self.masters[host].output()))


class Spark(Application):
    """Two masters of a standalone cluster. Their work is to store new workers."""

    def __init__(self, ensemble: Ensemble, packages: Path) -> None:
        super().__init__(ensemble, packages)
        self.workers = 0

    def spark(self, name: str, main: str, *arguments: object) -> Process:
        flags = self.setting("Java", "text").split() + self.setting("Spark", "properties").split()
        return self.java(name, *flags, "-cp", f"{self.packages}/pyspark/jars/*", main, *arguments)

    def start(self, host: str) -> None:
        port = 8081 + MASTER_HOSTS.index(host)
        main = "org.apache.spark.deploy.master.Master"
        self.masters[host] = self.spark("master", main, "--host", host, "--webui-port", port)

    def check(self) -> None:
        # By design, an active master exits when it loses its connection. This stands in for its service manager.
        for host, master in list(self.masters.items()):
            if master.has_exited() and not master.killed and "Leadership has been revoked" in master.output():
                assert master is self.disconnected, f"{master.name} has lost its role, although its server is running"
                say(f"{host} has exited, because it has lost its connection")
                master.kill()
                self.start(host)
        super().check()

    def state(self, host: str) -> dict:
        found = re.search(r"Bound MasterWebUI to .* started at http://\S+:(\d+)", self.masters[host].output())
        if not found:
            return {}
        try:
            with closing(HTTPConnection(host, int(found[1]), timeout=PATIENCE_SECONDS)) as connection:
                connection.request("GET", "/json/")
                return json.load(connection.getresponse())
        except (ConnectionError, HTTPException, json.JSONDecodeError):
            return {}

    def active(self) -> list[str]:
        """Returns the masters that are active, and have all workers."""
        states = {host: state for host in self.masters if (state := self.state(host)).get("status") == "ALIVE"}
        assert len(states) <= 1, "both masters are active"
        return [host for host, state in states.items() if state["aliveworkers"] == self.workers]

    def await_work(self) -> str:
        self.wait_until("a master is active", self.active)
        self.workers += 1
        masters = "spark://" + ",".join(f"{host}:7077" for host in MASTER_HOSTS)
        options = ("--host", "127.0.0.21", "--webui-port", 0, "--work-dir", self.folder / "work", masters)
        self.spark("worker", "org.apache.spark.deploy.worker.Worker", *options)
        [host] = self.wait_until("the active master has the new worker", self.active)
        assert len(self.ensemble.children("/app/spark/master_status")) == self.workers, "a worker was not stored"
        return host

    def has_standby(self) -> bool:
        return len(self.ensemble.children("/app/spark/leader_election")) == 2

    def has_recovered(self, host: str) -> bool:
        return "Trying to recover worker" in self.masters[host].output()
