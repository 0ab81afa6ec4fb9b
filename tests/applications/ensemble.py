"""Processes, the manual's blocks, and three servers that the production checklist sets up."""

import ctypes
import json
import os
import re
import shutil
import subprocess
import textwrap
import time
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from pathlib import Path
from typing import TypeVar

HERE = Path(__file__).resolve().parent
HOSTS = ("127.0.0.1", "127.0.0.2", "127.0.0.3")
NAMES = ("zk1", "zk2", "zk3")
PATIENCE_SECONDS = 180
CLONE_NEWNS = 0x20000
T = TypeVar("T")


def say(*words: object) -> None:
    print(time.strftime("%T"), *words, flush=True)


def wait_until(what: str, condition: Callable[[], T | None]) -> T:
    deadline = time.monotonic() + PATIENCE_SECONDS
    while not (result := condition()):
        if time.monotonic() > deadline:
            raise TimeoutError(f"timed out waiting until {what}")
        time.sleep(0.25)
    return result


def run(*command: object, **options: object) -> str:
    words = [str(word) for word in command]
    result = subprocess.run(words, capture_output=True, text=True, timeout=PATIENCE_SECONDS, **options)
    assert result.returncode == 0, f"{' '.join(words)}\n{result.stdout}{result.stderr}"
    return result.stdout


def resolve_names(folder: Path) -> None:
    """Gives this process and its children an /etc/hosts of their own, which has the manual's names."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS) != 0:
        raise OSError(ctypes.get_errno(), "cannot create a mount namespace")
    run("mount", "--make-rprivate", "/")
    lines = [f"{host} {name}\n" for host, name in zip(HOSTS, NAMES, strict=True)]
    (folder / "hosts").write_text("".join(lines) + "127.0.0.1 localhost\n")
    (folder / "hosts").chmod(0o644)
    run("mount", "--bind", folder / "hosts", "/etc/hosts")


def shown(page: str, heading: str, language: str, hosts: Sequence[str] = HOSTS) -> list[str]:
    """Returns the blocks of one section of the manual, with the hosts in place of zk1, zk2 and zk3."""
    sections = re.split(r"(?m)^##+ ", (HERE.parents[1] / "docs" / page).read_text())
    [section] = [each for each in sections if each.startswith(f"{heading}\n")]
    section = re.sub(r"\bzk([123])\b", lambda name: hosts[int(name[1]) - 1], section)
    return [textwrap.dedent(block) for block in re.findall(rf"(?s)```{language}\n(.*?\n) *```", section)]


class Process:
    """A process with a log of its own, which is killed when `cleanup` closes."""

    def __init__(self, cleanup: ExitStack, log: Path, command: Sequence[object], **options: object) -> None:
        self.name, self.log, self.killed = log.stem, log, False
        with open(log, "wb") as file:
            words = [str(word) for word in command]
            self.process = subprocess.Popen(words, stdout=file, stderr=file, **{"stdin": subprocess.DEVNULL, **options})
        cleanup.callback(self.kill)

    def output(self) -> str:
        return self.log.read_text(errors="replace")

    def has_exited(self) -> bool:
        return self.process.poll() is not None

    def kill(self) -> None:
        self.killed = True
        self.process.kill()
        self.process.wait(PATIENCE_SECONDS)

    def connections(self) -> set[tuple[str, str]]:
        """Returns the local port and the server's host of each connection to the ensemble."""
        connections = run("ss", "-Htnp", "state", "established", "dport", "2281")
        return set(re.findall(rf":(\d+) +\S*?([\d.]+)\]?:2281 .*pid={self.process.pid},", connections))


class Ensemble:
    """Has the applications `app` and `billing`. Only the paths and addresses in the generated files are changed."""

    def __init__(self, cleanup: ExitStack, program: Path, folder: Path, logs: Path, hosts: Sequence[str]) -> None:
        self.cleanup, self.program, self.folder, self.logs, self.hosts = cleanup, program, folder, logs, hosts
        self.servers: dict[str, Process] = {}
        self.starts = 0
        init, _, self.connect, subtree = self.checklist("Set up three servers with mutual TLS")
        [add_billing] = self.checklist("Add an application")
        self.follow(init)
        for host in hosts:
            self.install(host)
            self.start(host)
        self.leader()
        self.follow(self.connect + subtree + add_billing)

    def checklist(self, heading: str) -> list[str]:
        return shown("operate/checklist.md", heading, "sh", self.hosts)

    def follow(self, commands: str) -> str:
        script = f'quoll() {{ "$0" "$@"; }}\n{commands}'
        environment = {name: value for name, value in os.environ.items() if not name.startswith("QUOLL_")}
        return run("sh", "-exc", script, self.program, cwd=self.folder, env=environment)

    def install(self, host: str) -> None:
        """Does what `install.sh --new` does on a machine of its own."""
        etc, data = self.folder / host / "etc", self.folder / host / "data"
        shutil.copytree(self.folder / "prod/servers" / host, etc)
        data.mkdir()
        (data / "myid").write_text((etc / "myid").read_text())
        (data / "initialize").touch()
        text = (etc / "zoo.cfg").read_text().replace("/etc/quoll", str(etc)).replace("/var/lib/quoll", str(data))
        addresses = f"secureClientPortAddress={host}\nmetricsProvider.httpHost={host}\n"
        (etc / "zoo.cfg").write_text(text.replace("0.0.0.0", host) + addresses)

    def renew(self, host: str) -> None:
        """Does what `install.sh --renew` does. The server finds the files by itself."""
        for name in ("revoked-certificates", "server.pem"):
            new = shutil.copy(self.folder / "prod/servers" / host / name, self.folder / host / "etc/new")
            os.replace(new, self.folder / host / "etc" / name)

    def start(self, host: str) -> None:
        self.starts += 1
        command = [self.program, "serve", self.folder / host / "etc/zoo.cfg"]
        self.servers[host] = Process(self.cleanup, self.logs / f"server-{host}-{self.starts}.log", command)

    def ask(self, client: str | Path, *words: str, hosts: Sequence[str] = ()) -> subprocess.CompletedProcess[str]:
        """Runs a command of quoll with the certificate of a client, given by its name or its folder's full path."""
        servers = ",".join(f"{host}:2281" for host in hosts or self.running())
        configuration = self.folder / "prod/clients" / client / "client.cfg"
        command = [self.program, *words, "--server", servers, "--client-configuration", configuration]
        return subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE_SECONDS)

    def running(self) -> list[str]:
        return [host for host, server in self.servers.items() if not server.killed]

    def mode(self, host: str) -> str:
        assert not self.servers[host].has_exited(), f"the server {host} has exited"
        [server] = json.loads(self.ask("admin", "status", "--output", "json", hosts=[host]).stdout)
        return server["mode"]

    def leader(self) -> str:
        """Waits until all running servers serve."""

        def find() -> str | None:
            others = {host: mode for host in self.running() if (mode := self.mode(host)) != "follower"}
            return next(iter(others)) if list(others.values()) == ["leader"] else None

        return wait_until("the servers have a leader", find)

    def children(self, path: str) -> list[str]:
        return re.findall(rf"(?m)^{path}/.*", self.ask("admin", "ls", "-R", path).stdout)

    def check_closed(self) -> None:
        """Checks that each znode of `app` has the subtree's ACL, and that `billing` cannot read it."""
        assert self.ask("billing", "ls", "/billing").returncode == 0, "billing cannot read its own subtree"
        closed = 0
        for path in self.children("/app"):
            reads = [self.ask("billing", command, path) for command in ("get", "ls")]
            acl = self.ask("admin", "getAcl", path)
            if "does not exist" in acl.stderr:
                continue  # The application has deleted it meanwhile.
            assert acl.stdout.split() == ["'x509,'CN=app", ":", "cdrwa"], f"{path} has the ACL {acl}"
            for read in reads:
                assert read.returncode != 0 and "Insufficient permission" in read.stderr, f"billing got {read}"
            closed += 1
        assert closed, "the application has no znodes"
        say(f"billing can read none of the {closed} znodes")
