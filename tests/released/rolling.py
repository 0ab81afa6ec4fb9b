#!/usr/bin/python3 -B
"""Upgrades and downgrades an ensemble under load and partitions. Run it as root under `unshare --net`."""

import argparse
import logging
import random
import shutil
import signal
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

from ensemble import FOLLOWERS_OBSERVER, IDS, LEADERS_OBSERVER, OBSERVERS, VOTERS
from ensemble import Server, begin_routing, connect, make_certificate, partition, wait_until
from workload import Contender, Writer, await_progress, double_holders, full_speed

# The servers that a partition cuts off. The lock's holder is connected to the first.
SIDES = (
    ("leader",),
    ("follower",),
    ("leader's observer",),
    ("follower's observer",),
    ("leader's observer", "leader"),
    ("follower's observer", "observer's follower"),
)


def say(*words: object) -> None:
    print(time.strftime("%T"), *words, flush=True)


class Exercise:
    def __init__(self, root: Path, servers: dict[int, Server], old: Path, seed: int) -> None:
        self.root, self.servers, self.old = root, servers, old
        self.random = random.Random(seed)
        self.sides = self.shuffled_sides()
        self.writers = [Writer(root, number) for number in IDS]
        self.contenders = {number: Contender(root, number) for number in IDS}

    def shuffled_sides(self) -> Iterator[tuple[str, ...]]:
        while True:
            yield from self.random.sample(SIDES, len(SIDES))

    def voters(self, state: str) -> list[int]:
        return wait_until(f"there is a {state}",
                          lambda: [each for each in VOTERS if self.servers[each].metric("server_state") == state])

    def find(self, role: str) -> int:
        if role in ("leader", "follower"):
            return self.random.choice(self.voters(role))
        if role == "observer's follower":
            return wait_until("a follower serves the observer", self.servers[FOLLOWERS_OBSERVER].observer_master)
        return {"leader's observer": LEADERS_OBSERVER, "follower's observer": FOLLOWERS_OBSERVER}[role]

    def check(self) -> None:
        servers = self.servers.values()
        wait_until("all servers serve", lambda: all(each.metric("server_state") for each in servers))
        await_progress(self.writers)
        assert all(each.metric("digest_mismatches_count") in ("0", None) for each in servers), "the trees differ"
        assert not (found := double_holders(self.contenders.values())), f"the lock had two holders: {found}"

    def restart(self, number: int, program: Path, how: signal.Signals) -> None:
        with full_speed(self.writers):
            self.servers[number].stop(how)
            await_progress(self.writers[:1])
        self.servers[number].start(program)
        self.check()
        say(how.name, number, *(f"| {'old' if each.program == self.old else 'new'} {each.metric('server_state')}"
                                for each in self.servers.values()))

    def cut_off_holder(self, roles: tuple[str, ...]) -> None:
        """Keeps the lock's holder on the minority's side of a partition, until the other side grants the lock."""
        side = [self.find(role) for role in roles]
        holder = self.contenders[side[0]]
        rivals = [self.contenders[each] for each in IDS if each not in side]
        holder.take_and_keep()
        with partition(side):
            began, before = time.monotonic(), sum(len(each.holds) for each in rivals)
            wait_until("the other side grants the lock", lambda: sum(len(each.holds) for each in rivals) > before)
            say(f"cut off {' and '.join(roles)} {side}: the holder had answers for {holder.kept_at - began:.1f} s,",
                f"and a rival had the lock after {time.monotonic() - began:.1f} s")
        holder.keeping.clear()

    def roll(self, program: Path, how: signal.Signals) -> None:
        """Restarts the voters by SIGTERM with the leader last, or by SIGKILL with the leader first.

        The observers are upgraded first and downgraded last. Partitions occur while any voter is new.
        """
        leader = self.find("leader")
        order = sorted(self.random.sample(VOTERS, len(VOTERS)), key=lambda each: each == leader)
        voters = order if how is signal.SIGTERM else order[::-1]
        for number in [*voters, *OBSERVERS] if program == self.old else [*OBSERVERS, *voters]:
            self.restart(number, program, how)
            if any(self.servers[each].program != self.old for each in VOTERS):
                self.cut_off_holder(next(self.sides))
                self.check()

    def verify(self) -> None:
        for worker in (*self.writers, *self.contenders.values()):
            worker.stop()
        assert not (found := double_holders(self.contenders.values())), f"the lock had two holders: {found}"
        say(f"The lock was taken {sum(len(each.holds) for each in self.contenders.values())} times, by one at a time.")
        readers = [connect(self.root, number) for number in IDS]
        for writer in self.writers:
            assert len({writer.verify(reader) for reader in readers}) == 1, f"the servers differ below {writer.path}"
        confirmed = sum(len(each.confirmed) for each in self.writers)
        say(f"Each server has all {confirmed} confirmed writes, and the writers' sessions.")
        for client in readers + [each.client for each in (*self.writers, *self.contenders.values())]:
            client.stop()

    def provoke_two_holders(self) -> None:
        """Proves that the check can fail: without leases, an isolated follower answers an expired session."""
        for server in self.servers.values():
            server.stop(signal.SIGKILL)
        for server in self.servers.values():
            server.configure("leaderTimeout=0")
            server.start(self.old)
        self.contenders = {number: Contender(self.root, number) for number in IDS}
        self.cut_off_holder(("follower",))
        found = wait_until("the check finds two holders", lambda: double_holders(self.contenders.values()))
        say(f"With leaderTimeout=0, the check fails as it should: {found[0]}.")

        # Python can crash if it exits while another thread is in OpenSSL.
        for contender in self.contenders.values():
            contender.stop()
            contender.client.stop()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("old", type=Path, help="the release's program")
    parser.add_argument("new", type=Path, help="the current program")
    parser.add_argument("--seed", type=int, default=1, help="chooses the order of restarts and partitions")
    parser.add_argument("--logs", type=Path, help="a folder in which to keep the servers' logs")
    arguments = parser.parse_args()
    old, new = arguments.old.resolve(strict=True), arguments.new.resolve(strict=True)
    if old == new:
        parser.error("old and new are the same program")
    if arguments.logs:
        arguments.logs.mkdir(parents=True, exist_ok=True)
    logging.basicConfig(level=logging.ERROR)
    begin_routing()
    say("seed", arguments.seed)
    with tempfile.TemporaryDirectory(prefix="quoll-rolling-") as folder:
        root = Path(folder)
        make_certificate(root)
        servers: dict[int, Server] = {}
        try:
            for number in IDS:
                servers[number] = Server(root, number, old)
            exercise = Exercise(root, servers, old, arguments.seed)
            for how in (signal.SIGTERM, signal.SIGKILL):
                exercise.roll(new, how)
                exercise.roll(old, how)
            exercise.verify()
            exercise.provoke_two_holders()
        except Exception:
            for server in servers.values():
                print(f"Log of server {server.number}:\n{(server.folder / 'log').read_text()[-5000:]}")
            raise
        finally:
            for server in servers.values():
                server.stop(signal.SIGKILL)
                if arguments.logs:
                    shutil.copy(server.folder / "log", arguments.logs / f"server-{server.number}.log")


if __name__ == "__main__":
    main()
