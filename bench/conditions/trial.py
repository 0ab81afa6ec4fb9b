"""One measurement: the running servers, the programs around them, and the figures."""

import asyncio
import json
import os
import signal
import sys
from asyncio.subprocess import PIPE, Process
from collections.abc import Iterable
from pathlib import Path

from client import Client, create, open_connection

VOTERS = [1, 2, 3]


async def status(server: int, name: str) -> str | None:
    """Returns a value of srvr, or None while the server does not serve."""
    try:
        async with asyncio.timeout(5):
            reader, writer = await open_connection(server)
            try:
                writer.write(b"srvr")
                lines = (await reader.read()).decode().splitlines()
            finally:
                writer.close()
    except OSError:
        return None
    return next((line.split(": ")[1] for line in lines if line.startswith(f"{name}: ")), None)


async def start_program(name: str, *arguments: object) -> Process:
    command = [sys.executable, "-B", Path(__file__).with_name(name), *arguments]
    process = await asyncio.create_subprocess_exec(*map(str, command), stdin=PIPE, stdout=PIPE)
    if not await process.stdout.readline():
        raise RuntimeError(f"{name} did not start")
    return process


async def stop_program(process: Process) -> bytes:
    process.stdin.close()
    output = await process.stdout.read()
    if await process.wait():
        raise RuntimeError("a program of the benchmark failed; its error is above")
    return output


class Trial:
    def __init__(self, members: list[str]) -> None:
        """Each member is given as PID:FOLDER."""
        self.pids = {number: int(each.split(":")[0]) for number, each in enumerate(members, 1)}
        self.folders = [Path(each.split(":", 1)[1]) for each in members]
        self.links: Process | None = None
        self.load_clients: list[Client] = []
        self.unfinished = 0
        self.figures: dict[str, object] = {}

    async def await_ensemble(self) -> None:
        while None in (modes := [await status(each, "Mode") for each in self.pids]):
            await asyncio.sleep(0.1)
        self.leader = modes.index("leader") + 1
        self.followers = [each for each in VOTERS if each != self.leader]
        client = Client([self.leader], 40)
        await client.ask(create("/data"))
        client.disconnect()

    async def begin(
        self, lists: Iterable[object] = ("1,2,3", "2,3,1", "3,1,2"), timeout: int = 10, path: str = ""
    ) -> None:
        """Starts the applications, with these lists of servers. Everything is counted from here."""
        self.applications = await start_program("applications.py", timeout, path, *lists)
        self.first_epoch = self._epoch()

    async def slow_down(self, pairs: Iterable[tuple[int, int]], round_trip_ms: int = 0, megabits: int = 1000) -> None:
        self.links = await start_program("links.py", round_trip_ms, megabits, *(f"{a}-{b}" for a, b in pairs))

    def remove_leader(self, how: signal.Signals) -> None:
        os.kill(self.pids.pop(self.leader), how)

    def running(self) -> list[int]:
        return [pid for pid in self.pids.values() if Path(f"/proc/{pid}/exe").exists()]

    def _epoch(self) -> int:
        return max(int((each / "data/version-2/currentEpoch").read_text()) for each in self.folders)

    async def finish(self) -> dict[str, object]:
        result = json.loads(await stop_program(self.applications))
        mark = "≥" if result.pop("unfinished") + self.unfinished else ""
        result["lost"] = f"{mark}{result['lost'] + sum(each.lost for each in self.load_clients)}"
        result["closed"] += sum(each.closed for each in self.load_clients)
        result["elections"] = self._epoch() - self.first_epoch
        result["ended"] = len(self.pids) - len(self.running())
        if self.links:
            await stop_program(self.links)
        return result | self.figures
