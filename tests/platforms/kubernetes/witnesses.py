"""
Clients in Java, kazoo and .NET that run beside the cluster, with sessions of 30 s. By default, they use the
address in the chart's notes.
Each has two sessions that contend for a lock, and creates znodes in one. It prints "holds NAME", "lost NAME",
"expired NAME", "wrote ZNODE" and "unconfirmed ZNODE".
"""

import itertools
import os
import re
import subprocess
import time
from pathlib import Path

from commands import background, until
from release import Release

SOURCES = Path(__file__).with_name("witnesses")
JARS = "curator-recipes curator-framework curator-client zookeeper zookeeper-jute guava slf4j-api slf4j-nop netty-all"


class Witness:
    def __init__(self, name: str, command: list[str], release: Release) -> None:
        self.name = name
        self.written: dict[str, float] = {}
        self.events: list[str] = []
        # As in a pod of the namespace.
        names = {"LOCALDOMAIN": f"{release.namespace}.svc.cluster.local cluster.local", "RES_OPTIONS": "ndots:5"}
        with open(release.cluster.logs / release.namespace / "witnesses.log", "a") as log:
            self.process = subprocess.Popen(
                command, env=os.environ | names, stdout=subprocess.PIPE, stderr=log, text=True
            )
        background(self._listen)

    def await_writes(self) -> None:
        count = len(self.written)
        until(f"{self.name} writes", lambda: len(self.written) > count + 2 or self.process.poll() is not None)
        assert self.process.poll() is None, f"{self.name} has ended with {self.process.returncode}: {self.events}"

    def longest_pause(self) -> float:
        return max(later - earlier for earlier, later in itertools.pairwise(list(self.written.values())))

    def assert_one_holder(self) -> None:
        holders: set[str] = set()
        for event, name in (line.split(maxsplit=1) for line in self.events):
            holders = holders | {name} if event == "holds" else holders - {name}
            assert len(holders) < 2 and event != "failed", f"{self.name}: {self.events}"

    def _listen(self) -> None:
        for line in self.process.stdout:
            if line.startswith("wrote "):
                self.written[line.split()[1]] = time.monotonic()
            elif not line.startswith("unconfirmed "):
                self.events.append(line.strip())


class Witnesses:
    def __init__(self, release: Release, servers: str | None = None) -> None:
        self._release, self._servers = release, servers

    def __enter__(self) -> "Witnesses":
        self._release.await_names()
        servers = self._servers or self._release.address()
        jars = ":".join(f"/usr/share/java/{jar}.jar" for jar in JARS.split())
        programs = self._release.variables["PROGRAMS"]
        commands = {
            "Java": ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", jars, f"{SOURCES}/Witness.java"],
            "kazoo": ["/usr/bin/python3", "-Bu", f"{SOURCES}/witness.py"],
            ".NET": ["dotnet", f"{programs}/witness/witness.dll"],
        }
        self.all = [Witness(name, [*command, servers], self._release) for name, command in commands.items()]
        self.await_writes()
        until("each lock has a holder", lambda: all(witness.events for witness in self.all))
        return self

    def __exit__(self, *error: object) -> None:
        for witness in self.all:
            witness.process.kill()

    def await_writes(self) -> None:
        for witness in self.all:
            witness.await_writes()

    def written(self) -> set[str]:
        return {name for witness in self.all for name in list(witness.written)}

    def assert_stored(self, expected: set[str]) -> None:
        self._release.assert_voters(3)
        for ordinal in range(3):
            found = set(re.findall(r"\w+", self._release.inside(ordinal, "quoll sync /; quoll ls /")))
            assert expected <= found, f"pod {ordinal} lacks {sorted(expected - found)}"

    def check(self) -> None:
        """Writes continue, each server has all confirmed ones, and no session or lock has been lost."""
        self.await_writes()
        self.assert_stored(self.written())
        for witness in self.all:
            assert [line.split()[0] for line in witness.events] == ["holds"], f"{witness.name}: {witness.events}"
        pauses = ", ".join(f"{witness.name} {witness.longest_pause():.1f} s" for witness in self.all)
        print(f"{self._release.namespace}: {len(self.written())} writes; longest pauses: {pauses}")
