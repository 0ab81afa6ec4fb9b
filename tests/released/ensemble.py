"""The servers of rolling.py. Server N is 10.0.N.2, in a network namespace of its own; ours routes between them."""

import signal
import socket
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import TypeVar

from kazoo.client import KazooClient

VOTERS = (1, 2, 3)
LEADERS_OBSERVER, FOLLOWERS_OBSERVER = 4, 5
OBSERVERS = (LEADERS_OBSERVER, FOLLOWERS_OBSERVER)
IDS = VOTERS + OBSERVERS
OBSERVER_MASTER_PORT = 2191
PATIENCE_SECONDS = 120
T = TypeVar("T")


def wait_until(what: str, condition: Callable[[], T | None]) -> T:
    deadline = time.monotonic() + PATIENCE_SECONDS
    while not (result := condition()):
        if time.monotonic() > deadline:
            raise TimeoutError(f"timed out waiting until {what}")
        time.sleep(0.05)
    return result


def run(command: str, folder: Path | None = None) -> str:
    result = subprocess.run(command.split(), cwd=folder, capture_output=True, text=True)
    assert result.returncode == 0, f"{command}: {result.stderr}"
    return result.stdout


def make_certificate(root: Path) -> None:
    """Writes ca.pem, and member.pem with the key and the certificate that all servers and clients use."""
    request = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2"
    names = ",".join(f"IP:10.0.{each}.2" for each in IDS)
    run(f"{request} -subj /CN=CA -keyout ca.key -out ca.pem", root)
    member = run(f"{request} -subj /CN=member -CA ca.pem -CAkey ca.key -keyout - "
                 f"-addext basicConstraints=CA:FALSE -addext subjectAltName={names}", root)
    (root / "member.pem").write_text(member)


def connect(root: Path, *ids: int, timeout: int = 40) -> KazooClient:
    member = str(root / "member.pem")
    client = KazooClient(
        ",".join(f"10.0.{each}.2:2281" for each in ids), timeout=timeout, randomize_hosts=False,
        connection_retry={"max_tries": -1, "max_delay": 0.5},
        use_ssl=True, ca=str(root / "ca.pem"), certfile=member, keyfile=member)
    client.start(PATIENCE_SECONDS)
    return client


def begin_routing() -> None:
    if run("ip -oneline address"):
        raise SystemExit("this test changes the network's configuration, so run it under `unshare --net`")
    run("ip link set lo up")
    Path("/proc/sys/net/ipv4/ip_forward").write_text("1")


@contextmanager
def partition(side: list[int]) -> Iterator[None]:
    """Silently drops all packets between these servers and the others. Clients still reach every server."""
    rules = [f"iif server{a} to 10.0.{b}.2 blackhole" for a in IDS for b in IDS if (a in side) != (b in side)]
    for rule in rules:
        run(f"ip rule add {rule}")
    yield
    for rule in rules:
        run(f"ip rule delete {rule}")


class Server:
    def __init__(self, root: Path, number: int, program: Path) -> None:
        self.number = number
        self.folder = root / str(number)
        self.folder.mkdir()
        (self.folder / "myid").write_text(str(number))
        self.configure(f"dataDir={self.folder}", "tickTime=2000", "initLimit=10", "syncLimit=5")
        self.configure("admin.enableServer=false", "4lw.commands.whitelist=mntr")
        # Frequent snapshots let each version load snapshots of the other, as well as logs.
        self.configure("snapCount=500")
        self.configure("sslQuorum=true", "secureClientPort=2281")
        for ssl in ("ssl", "ssl.quorum"):
            self.configure(f"{ssl}.keyStore.location={root}/member.pem", f"{ssl}.trustStore.location={root}/ca.pem")
        if number != LEADERS_OBSERVER:
            self.configure(f"observerMasterPort={OBSERVER_MASTER_PORT}")
        for each in IDS:
            role = "participant" if each in VOTERS else "observer"
            self.configure(f"server.{each}=10.0.{each}.2:2888:3888:{role};2181")
        self._join_network()
        self.start(program)

    def _join_network(self) -> None:
        # cat keeps the namespace alive until this test ends.
        command = ["unshare", "--net", "sh", "-c", "echo; exec cat"]
        self.namespace = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert self.namespace.stdout.readline(), "cannot create a network namespace"
        self.inside = f"nsenter --net --target {self.namespace.pid}"
        run(f"ip link add server{self.number} up type veth peer name eth0 netns {self.namespace.pid}")
        run(f"ip address add 10.0.{self.number}.1/24 dev server{self.number}")
        run(f"{self.inside} ip address add 10.0.{self.number}.2/24 dev eth0")
        run(f"{self.inside} ip link set lo up")
        run(f"{self.inside} ip link set eth0 up")
        run(f"{self.inside} ip route add 10.0.0.0/16 via 10.0.{self.number}.1")

    def configure(self, *settings: str) -> None:
        with open(self.folder / "zoo.cfg", "a") as file:
            print(*settings, sep="\n", file=file)

    def start(self, program: Path) -> None:
        self.program = program
        command = [*self.inside.split(), program, "serve", self.folder / "zoo.cfg"]
        with open(self.folder / "log", "ab") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log)

    def stop(self, how: signal.Signals) -> None:
        self.process.send_signal(how)
        self.process.wait(PATIENCE_SECONDS)

    def metric(self, name: str) -> str | None:
        """Returns a value of mntr, or None while the server does not serve."""
        assert self.process.poll() is None, f"server {self.number} has exited"
        try:
            with socket.create_connection((f"10.0.{self.number}.2", 2181), PATIENCE_SECONDS) as connection:
                connection.sendall(b"mntr")
                lines = connection.makefile().read().splitlines()
        except ConnectionError:
            return None
        return next((line.split("\t")[1] for line in lines if line.startswith(f"zk_{name}\t")), None)

    def observer_master(self) -> int | None:
        """Returns the follower to whose observerMasterPort this server is connected."""
        connections = run(f"{self.inside} ss -Htn state established dport {OBSERVER_MASTER_PORT}")
        return next((each for each in VOTERS if f"10.0.{each}.2" in connections), None)
