"""The rows in which one server's disk is slow: a lock that clients of all servers share, and writes at that server."""

import asyncio
import itertools
import statistics
import time

from client import EPHEMERAL, NO_NODE, SEQUENTIAL, Client, children, create, delete, names_in, write
from trial import Trial

OBSERVER = 4
POLL_SECONDS = 0.005


async def take_turns(client: Client, name: str, turns: list[float]) -> None:
    """Takes and releases a fair lock. A create that is repeated after a lost connection only adds another turn."""
    while True:
        await client.ask(children("/lock"))
        queue = sorted(names_in(client.reply), key=lambda each: each[-10:])
        if not any(each.startswith(name) for each in queue):
            await client.ask(create(f"/lock/{name}", EPHEMERAL | SEQUENTIAL))
        elif queue[0].startswith(name):
            turns.append(time.monotonic())
            await client.ask(delete(f"/lock/{queue[0]}"), tolerated=NO_NODE)
        else:
            await asyncio.sleep(POLL_SECONDS)


async def time_writes(client: Client, writes: list[tuple[float, float]]) -> None:
    while True:
        began = time.monotonic()
        await client.ask(write(100))
        writes.append((began, time.monotonic() - began))
        await asyncio.sleep(0.01)


def median_ms(durations: list[float]) -> str:
    return f"{statistics.median(durations) * 1000:.1f}" if durations else "none"


async def one_disk(role: str, seconds: int, trial: Trial) -> None:
    slow = {"leader": trial.leader, "follower": trial.followers[0], "observer": OBSERVER}[role]
    servers = list(trial.pids)
    holders = [Client(servers, 10, first=index) for index in range(len(servers))]
    writer = Client([slow], 40)
    await writer.ask(create("/lock"))
    turns: list[float] = []
    writes: list[tuple[float, float]] = []
    mark = trial.folders[slow - 1] / "stall"
    async with asyncio.TaskGroup() as group:
        tasks = [group.create_task(take_turns(each, f"c{i}-", turns)) for i, each in enumerate(holders)]
        tasks.append(group.create_task(time_writes(writer, writes)))
        await asyncio.sleep(seconds / 5)
        began = time.monotonic()
        mark.touch()
        await asyncio.sleep(seconds)
        for task in tasks:
            task.cancel()
    if not mark.read_bytes():
        raise RuntimeError(f"no fsync of server {slow} was delayed")
    moments = [began, *(each for each in turns if each > began), began + seconds]
    trial.figures["gap_s"] = f"{max(b - a for a, b in itertools.pairwise(moments)):.2f}"
    trial.figures["before_ms"] = median_ms([took for at, took in writes if at + took < began])
    trial.figures["during_ms"] = median_ms([took for at, took in writes if at > began])
