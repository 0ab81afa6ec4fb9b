"""Clients that observe a release while a scenario changes it."""
import itertools
import re
import socket
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress

from kazoo.client import KazooClient
from kazoo.exceptions import ConnectionLoss, SessionExpiredError, SessionMovedError

from commands import background, until
from release import Release


@contextmanager
def session_at(release: Release, ordinal: int) -> Iterator[str]:
    """Keeps a session with client.pem at one server, and yields its id as the console shows it."""
    own = f"{release.folder}/client.pem"
    client = KazooClient(
        f"{release.servers()[ordinal].address}:2281", timeout=20,
        use_ssl=True, certfile=own, keyfile=own, ca=f"{release.folder}/trust.pem")
    client.start(timeout=120)
    try:
        yield hex(client.client_id[0])
    finally:
        client.stop()


class Writer:
    """Creates znodes in one session at the Service. With TLS, each connection reads client.pem and trust.pem."""

    def __init__(self, release: Release) -> None:
        self._release, self._stopped = release, threading.Event()
        self._acknowledged: dict[str, float] = {}
        service = release.get("services/zk-quoll")["spec"]
        port = service["ports"][0]["port"]
        own = f"{release.folder}/client.pem"
        self._client = KazooClient(
            f"{service['clusterIP']}:{port}", timeout=20, connection_retry={"max_tries": -1, "max_delay": 0.2},
            use_ssl=port == 2281, certfile=own, keyfile=own, ca=f"{release.folder}/trust.pem")

    def __enter__(self) -> "Writer":
        self._client.start(timeout=120)
        self._client.create("/session", ephemeral=True)
        background(self._write)
        return self

    def __exit__(self, *error: object) -> None:
        self._stopped.set()
        self._client.stop()

    def longest_pause(self) -> float:
        return max(later - earlier for earlier, later in itertools.pairwise(list(self._acknowledged.values())))

    def check(self, voters: int = 3) -> None:
        """Writes continue, and each server has all acknowledged writes and the first session."""
        self._release.assert_voters(voters)
        count = len(self._acknowledged)
        until("writes continue", lambda: len(self._acknowledged) > count + 2)
        expected = {"session", *list(self._acknowledged)}
        for ordinal in range(voters):
            found = set(re.findall(r"\w+", self._release.inside(ordinal, "quoll sync /; quoll ls /")))
            assert expected <= found, f"pod {ordinal} lacks {sorted(expected - found)}"

    def _write(self) -> None:
        for name in (f"n{number}" for number in itertools.count()):
            if self._stopped.wait(0.1):
                return
            # Such a write was not acknowledged. check() detects a lost session.
            with suppress(ConnectionLoss, SessionExpiredError, SessionMovedError):
                self._client.create(f"/{name}")
                self._acknowledged[name] = time.monotonic()


class LeaderWatch:
    """Asks each of three servers for its role every 50 ms."""

    def __init__(self, release: Release) -> None:
        self._release, self._stopped = release, threading.Event()
        # The times of the first and the last answer of a leader, for each unbroken series of such answers.
        self._terms: list[list[float]] = []
        for ordinal in range(3):
            background(self._watch, ordinal)
        until("a server leads", lambda: self._terms)

    def stop(self) -> float:
        """Returns the longest time between two leaders."""
        now = time.monotonic()
        until("a server leads", lambda: self._terms[-1][1] > now)
        self._stopped.set()
        assert len(self._terms) > 1, "the leader never changed"
        return max(later[0] - earlier[1] for earlier, later in itertools.pairwise(self._terms))

    def _watch(self, ordinal: int) -> None:
        term: list[float] = []
        while not self._stopped.wait(0.05):
            if not self._leads(ordinal):
                term = []
            elif term:
                term[1] = time.monotonic()
            else:
                term = [time.monotonic()] * 2
                self._terms.append(term)

    def _leads(self, ordinal: int) -> bool:
        try:
            # A deleted pod's address never answers, and its successor may lead a second later.
            with socket.create_connection((self._release.servers()[ordinal].address, 2181), timeout=0.2) as connection:
                connection.settimeout(3)
                connection.sendall(b"srvr")
                return "Mode: leader" in connection.makefile().read()
        except OSError:
            return False
