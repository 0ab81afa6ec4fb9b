"""A server in Docker with the limits that most users have, and sessions that fail if it closes them."""

import socket
import struct
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

from client import Request, sized

TIMEOUT = 600


def run(*command: str) -> str:
    return subprocess.check_output(command, text=True).strip()


def wait_until(condition: Callable[[], bool], what: str) -> None:
    deadline = time.monotonic() + TIMEOUT
    while not condition():
        assert time.monotonic() < deadline, f"waited in vain until {what}"
        time.sleep(0.5)


class Container:
    def __init__(self, volume: Path) -> None:
        # The limits of files are those of Docker 29. All clients have one address, and send no pings.
        options = f"""--memory=512m --memory-swap=-1 --ulimit=nofile=1024:524288 --volume={volume}:/datalog
            --env=ZOO_MAX_CLIENT_CNXNS=0 --env=ZOO_CFG_EXTRA=maxSessionTimeout={TIMEOUT * 1000}
            --env=ZOO_4LW_COMMANDS_WHITELIST=mntr"""
        self.id = run("docker", "run", "--detach", *options.split(), run("docker", "images", "--quiet"))
        self.address = (self.inspect("{{.NetworkSettings.IPAddress}}"), 2181)
        self.cgroup = Path("/sys/fs/cgroup/docker", self.id)

    def inspect(self, template: str) -> str:
        return run("docker", "inspect", "--format", template, self.id)

    def serves(self) -> bool:
        assert (self.cgroup / "memory.max").read_text() == f"{512 << 20}\n"
        return self.metric("zk_znode_count") > 0

    def metric(self, name: str) -> int:
        """Returns 0 if the server does not answer, or lacks the metric."""
        # A killed process keeps its sockets open for as long as one of its threads waits for the disk.
        assert "oom_kill 0\n" in (self.cgroup / "memory.events").read_text(), "the kernel has killed the server"
        try:
            with socket.create_connection(self.address, timeout=10) as connection:
                connection.sendall(b"mntr")
                lines = connection.makefile().readlines()
        except (ConnectionError, TimeoutError):
            return 0
        return next((int(line.split()[1]) for line in lines if line.startswith(f"{name}\t")), 0)

    def memory(self) -> str:
        used = dict(line.split() for line in (self.cgroup / "memory.stat").read_text().splitlines())
        return f"the process has {int(used['anon']) >> 20} MB, and its sockets {int(used['sock']) >> 20} MB"


class Session:
    def __init__(self, server: Container) -> None:
        self.socket = socket.socket()
        # The kernel takes a whole burst at once, so that one thread can act as all clients.
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 4 << 20)
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 32 << 10)
        self.socket.settimeout(TIMEOUT)
        self.socket.connect(server.address)
        self.socket.sendall(sized(struct.pack(">iqiq", 0, 0, TIMEOUT * 1000, 0) + sized(bytes(16)) + b"\0"))
        self._frame()

    def send(self, request: Request) -> None:
        code, body = request
        self.socket.sendall(struct.pack(">iii", len(body) + 8, 1, code), socket.MSG_MORE)
        self.socket.sendall(body)

    def result(self) -> int:
        """Returns the error code of the next reply."""
        return struct.unpack_from(">iqi", self._frame())[2]

    def ask(self, request: Request) -> int:
        self.send(request)
        return self.result()

    def receive(self, most: int) -> bytes:
        if data := self.socket.recv(most):
            return data
        raise ConnectionError("the server has closed a connection")

    def _frame(self) -> bytes:
        return self._exactly(int.from_bytes(self._exactly(4)))

    def _exactly(self, length: int) -> bytes:
        data = b""
        while len(data) < length:
            data += self.receive(length - len(data))
        return data
