"""The clients of rolling.py, and the checks of what the servers have told them."""

import itertools
import threading
import time
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

from kazoo.client import KazooClient
from kazoo.exceptions import ConnectionLoss, NoNodeError, SessionExpiredError

from ensemble import IDS, PATIENCE_SECONDS, connect, wait_until

# The shortest session timeout that the servers grant.
LOCK_TIMEOUT_SECONDS = 4
PAUSE_SECONDS = 0.07


class Worker(threading.Thread, ABC):
    """Repeats a step. An exception ends the thread, which fails the test."""

    def __init__(self, name: str) -> None:
        super().__init__(name=name, daemon=True)
        self.pause = PAUSE_SECONDS
        self.stopping = threading.Event()
        self.stopped = threading.Event()
        self.start()

    @abstractmethod
    def step(self) -> None: ...

    def run(self) -> None:
        while not self.stopping.wait(self.pause):
            self.step()
        self.stopped.set()

    def wait_until(self, what: str, condition: Callable[[], bool]) -> None:
        wait_until(f"{self.name} {what}", lambda: condition() or not self.is_alive())
        assert self.is_alive(), f"{self.name} has failed"

    def stop(self) -> None:
        self.stopping.set()
        self.join(PATIENCE_SECONDS)
        assert self.stopped.is_set(), f"{self.name} has failed"


class Writer(Worker):
    """Creates numbered znodes in one session, and remembers which of them were confirmed."""

    def __init__(self, root: Path, number: int) -> None:
        self.path = f"/writer-{number}"
        self.client = connect(root, *IDS[number - 1:], *IDS[:number - 1])
        self.client.create(self.path)
        self.client.create(f"{self.path}-session", ephemeral=True)
        self.confirmed: set[str] = set()
        self.unanswered: set[str] = set()
        super().__init__(self.path)

    def step(self) -> None:
        name = str(len(self.confirmed) + len(self.unanswered))
        try:
            self.client.create(f"{self.path}/{name}", name.encode())
            self.confirmed.add(name)
        except ConnectionLoss:
            self.unanswered.add(name)

    def verify(self, reader: KazooClient) -> frozenset[str]:
        reader.sync(self.path)
        found = frozenset(reader.get_children(self.path))
        assert self.confirmed <= found, f"{self.path} lost {self.confirmed - found}"
        assert found <= self.confirmed | self.unanswered, f"{self.path} has znodes that nobody created"
        assert reader.exists(f"{self.path}-session"), f"{self.path} lost its session"
        names = iter(found)
        while replies := {name: reader.get_async(f"{self.path}/{name}") for name in itertools.islice(names, 100)}:
            for name, reply in replies.items():
                assert reply.get(timeout=PATIENCE_SECONDS)[0] == name.encode(), f"{self.path}/{name} has wrong data"
        return found


def await_progress(writers: list[Writer]) -> None:
    goals = {writer: len(writer.confirmed) + 10 for writer in writers}
    for writer, goal in goals.items():
        writer.wait_until("has written more", lambda: len(writer.confirmed) >= goal)


@contextmanager
def full_speed(writers: list[Writer]) -> Iterator[None]:
    """Keeps writes in flight. At other times the writers pause, because the test must read all znodes at its end."""
    for writer in writers:
        writer.pause = 0
    await_progress(writers)
    yield
    for writer in writers:
        writer.pause = PAUSE_SECONDS


@dataclass
class Hold:
    """The time in which a contender could rely on holding the lock."""

    znode: str
    began: float
    ends: float
    released: bool = False


class Contender(Worker):
    """Takes and releases the lock through one server. While `keeping` is set, it does not release it.

    Each reply guarantees the session for one timeout from the sending of the request. A hold therefore lasts until
    the release or the end of that guarantee, even if the connection closes earlier.
    """

    def __init__(self, root: Path, number: int) -> None:
        self.prefix = f"server{number}-"
        self.client = connect(root, number, timeout=LOCK_TIMEOUT_SECONDS)
        self.client.ensure_path("/lock")
        self.holds: dict[str, Hold] = {}
        self.keeping = threading.Event()
        self.kept_at = 0.0
        super().__init__(f"the contender at server {number}")

    def step(self) -> None:
        # Partitions cause these errors. kazoo reconnects, and the next step reads the queue again.
        with suppress(ConnectionLoss, SessionExpiredError, NoNodeError):
            queue = sorted(self.client.get_children("/lock"), key=lambda name: name[-10:])
            if not any(name.startswith(self.prefix) for name in queue):
                self.client.create(f"/lock/{self.prefix}", ephemeral=True, sequence=True)
            elif queue[0].startswith(self.prefix):
                self._hold(f"/lock/{queue[0]}")

    def _hold(self, znode: str) -> None:
        sent = time.monotonic()
        _, stat = self.client.get(znode)
        session = self.client.client_id
        if session is None or session[0] != stat.ephemeralOwner:
            return
        hold = self.holds.setdefault(znode, Hold(znode, time.monotonic(), sent))
        if not hold.released:
            hold.ends = sent + LOCK_TIMEOUT_SECONDS
            if self.keeping.is_set():
                self.kept_at = sent
                return
            hold.ends, hold.released = min(hold.ends, time.monotonic()), True
        self.client.delete(znode)

    def take_and_keep(self) -> None:
        asked = time.monotonic()
        self.keeping.set()
        self.wait_until("holds the lock", lambda: self.kept_at > asked)


def double_holders(contenders: Iterable[Contender]) -> list[str]:
    holds = sorted((hold for each in contenders for hold in list(each.holds.values())), key=lambda hold: hold.began)
    # A reply that took longer than the timeout guarantees nothing.
    pairs = itertools.pairwise(hold for hold in holds if hold.began < hold.ends)
    return [f"{b.znode} got the lock {a.ends - b.began:.3f} s before {a.znode} lost it"
            for a, b in pairs if b.began < a.ends]
