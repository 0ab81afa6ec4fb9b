#!/usr/bin/python3
"""Upgrades and downgrades three servers while clients write. Run it as root under `unshare --net`."""

import argparse
import logging
import signal
import socket
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable
from pathlib import Path

from kazoo.client import KazooClient
from kazoo.exceptions import ConnectionLoss

IDS = (1, 2, 3)
PATIENCE_SECONDS = 120


def wait_until(what: str, condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + PATIENCE_SECONDS
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(f"timed out waiting until {what}")
        time.sleep(0.05)


def connect(*ids: int) -> KazooClient:
    hosts = ",".join(f"127.0.0.1:218{each}" for each in ids)
    client = KazooClient(hosts, timeout=40, randomize_hosts=False, connection_retry={"max_tries": -1, "max_delay": 1})
    client.start(PATIENCE_SECONDS)
    return client


class Server:
    def __init__(self, root: Path, number: int, program: Path) -> None:
        self.number = number
        self.folder = root / str(number)
        self.folder.mkdir()
        (self.folder / "myid").write_text(str(number))
        lines = [f"dataDir={self.folder}", "tickTime=2000", "initLimit=10", "syncLimit=5", "admin.enableServer=false"]
        # Frequent snapshots let each version load snapshots of the other, as well as logs.
        lines += ["snapCount=500", "4lw.commands.whitelist=mntr"]
        lines += [f"server.{each}=127.0.0.1:288{each}:388{each};218{each}" for each in IDS]
        (self.folder / "zoo.cfg").write_text("\n".join(lines))
        self.start(program)

    def start(self, program: Path) -> None:
        with open(self.folder / "log", "ab") as log:
            self.process = subprocess.Popen([program, "serve", self.folder / "zoo.cfg"], stdout=log, stderr=log)

    def stop(self, how: signal.Signals) -> None:
        self.process.send_signal(how)
        self.process.wait(PATIENCE_SECONDS)

    def metric(self, name: str) -> str | None:
        """Returns a value of mntr, or None while the server does not serve."""
        assert self.process.poll() is None, f"server {self.number} has exited"
        try:
            with socket.create_connection(("127.0.0.1", 2180 + self.number), PATIENCE_SECONDS) as connection:
                connection.sendall(b"mntr")
                lines = connection.makefile().read().splitlines()
        except ConnectionError:
            return None
        return next((line.split("\t")[1] for line in lines if line.startswith(f"zk_{name}\t")), None)


class Writer(threading.Thread):
    """Creates numbered znodes in one session, and remembers which of them were confirmed."""

    def __init__(self, number: int) -> None:
        super().__init__(daemon=True)
        self.path = f"/writer-{number}"
        self.client = connect(*IDS[number - 1:], *IDS[:number - 1])
        self.client.create(self.path)
        self.client.create(f"{self.path}-session", ephemeral=True)
        self.confirmed: set[str] = set()
        self.unanswered: set[str] = set()
        self.stopping = threading.Event()
        self.start()

    def run(self) -> None:
        while not self.stopping.is_set():
            name = str(len(self.confirmed) + len(self.unanswered))
            try:
                self.client.create(f"{self.path}/{name}", name.encode())
                self.confirmed.add(name)
            except ConnectionLoss:
                self.unanswered.add(name)

    def await_progress(self) -> None:
        goal = len(self.confirmed) + 50
        wait_until(f"{self.path} has written more", lambda: len(self.confirmed) >= goal)

    def verify(self, reader: KazooClient) -> frozenset[str]:
        reader.sync(self.path)
        found = frozenset(reader.get_children(self.path))
        assert self.confirmed <= found, f"{self.path} lost {self.confirmed - found}"
        assert found <= self.confirmed | self.unanswered, f"{self.path} has znodes that nobody created"
        assert reader.exists(f"{self.path}-session"), f"{self.path} lost its session"
        for name in found:
            assert reader.get(f"{self.path}/{name}")[0] == name.encode(), f"{self.path}/{name} has wrong data"
        return found


def roll(servers: list[Server], writers: list[Writer], program: Path, how: signal.Signals) -> None:
    """Restarts each server with the program: by SIGTERM with the leader last, or by SIGKILL with the leader first."""
    leader_last = sorted(servers, key=lambda each: each.metric("server_state") == "leader")
    for server in leader_last if how is signal.SIGTERM else reversed(leader_last):
        server.stop(how)
        writers[0].await_progress()
        server.start(program)
        wait_until("all servers serve", lambda: all(each.metric("server_state") for each in servers))
        for writer in writers:
            writer.await_progress()
        assert all(each.metric("digest_mismatches_count") in ("0", None) for each in servers), "the trees differ"
        print(how.name, *(f"| {each.metric('server_state')} {each.metric('version')}" for each in servers), flush=True)


def exercise(servers: list[Server], old: Path, new: Path) -> None:
    writers = [Writer(number) for number in IDS]
    for how in (signal.SIGTERM, signal.SIGKILL):
        roll(servers, writers, new, how)
        roll(servers, writers, old, how)
    for writer in writers:
        writer.stopping.set()
        writer.join(PATIENCE_SECONDS)
    readers = [connect(number) for number in IDS]
    for writer in writers:
        assert len({writer.verify(reader) for reader in readers}) == 1, f"the servers differ below {writer.path}"
    print(f"Each server has all {sum(len(each.confirmed) for each in writers)} confirmed writes, and all sessions.")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("old", type=Path, help="the release's program")
    parser.add_argument("new", type=Path, help="the current program")
    arguments = parser.parse_args()
    logging.basicConfig(level=logging.ERROR)
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    with tempfile.TemporaryDirectory(prefix="quoll-rolling-") as root:
        servers = [Server(Path(root), number, arguments.old.resolve()) for number in IDS]
        try:
            exercise(servers, arguments.old.resolve(), arguments.new.resolve())
        except Exception:
            for server in servers:
                print(f"Log of server {server.number}:\n{(server.folder / 'log').read_text()[-5000:]}")
            raise
        finally:
            for server in servers:
                server.stop(signal.SIGKILL)


if __name__ == "__main__":
    main()
