"""Measures one row of conditions.sh on running servers: main.py ROW PID:FOLDER..., or main.py --list."""

import asyncio
import itertools
import os
import signal
import socket
import sys
import time
from collections.abc import Awaitable, Callable
from functools import partial

from client import DISCONNECTED, EPHEMERAL, Client, create, get, multi, read, write
from one_disk import one_disk
from trial import VOTERS, Trial, status

ALL_LINKS = list(itertools.combinations(VOTERS, 2))
BULK_BYTES = 100_000
PATIENCE_SECONDS = 30


def scaled(amount: int) -> int:
    """Returns a number of seconds or of clients, or about a tenth of it in a quick run."""
    return max(2, amount // 10) if os.environ.get("QUOLL_QUICK") else amount


async def completes(work: Awaitable[object], seconds: float) -> bool:
    try:
        await asyncio.wait_for(work, seconds)
    except TimeoutError:
        return False
    return True


async def record_duration(trial: Trial, work: Awaitable[object]) -> None:
    began = time.monotonic()
    mark = "" if await completes(work, PATIENCE_SECONDS) else "≥"
    trial.figures["done_s"] = f"{mark}{time.monotonic() - began:.1f}"


async def write_in_bulk(trial: Trial, seconds: int, window: int, per_second: float = float("inf")) -> None:
    """Sends a window of writes at once, and then one more for each reply, up to the given rate."""
    client = Client([trial.leader, *trial.followers], 40)
    trial.load_clients.append(client)
    request, confirmed, began = write(BULK_BYTES), 0, time.monotonic()

    async def keep_writing() -> None:
        nonlocal confirmed
        while True:
            await client.connect()
            for _ in range(window):
                client.send(request)
            while await client.receive():
                confirmed += 1
                await asyncio.sleep(began + confirmed / per_second - time.monotonic())
                client.send(request)

    await completes(keep_writing(), seconds)
    trial.figures["mb_per_s"] = f"{confirmed * BULK_BYTES / 1e6 / seconds:.1f}"


async def open_sessions(count: int, timeout: int, ephemerals: int) -> list[Client]:
    clients = [Client(VOTERS, timeout, first=number) for number in range(count)]
    waiting = enumerate(clients)

    async def open_some() -> None:
        for number, client in waiting:
            parents = [f"/{number}-{each}" for each in range(ephemerals)]
            children = [create(f"{parent}/owner", EPHEMERAL) for parent in parents]
            await client.ask(multi([*map(create, parents), *children]))

    await asyncio.gather(*(open_some() for _ in range(100)))
    return clients


async def slow_links(trial: Trial) -> None:
    await trial.begin()
    await trial.slow_down(ALL_LINKS, megabits=40)
    await write_in_bulk(trial, seconds=scaled(12), window=100)


async def slow_follower(trial: Trial) -> None:
    await trial.begin(VOTERS)
    await trial.slow_down([pair for pair in ALL_LINKS if trial.followers[0] in pair], megabits=40)
    await write_in_bulk(trial, seconds=scaled(15), window=120, per_second=50)


async def slow_observer(trial: Trial) -> None:
    await trial.begin()
    await trial.slow_down([(each, 4) for each in VOTERS], megabits=24)
    await write_in_bulk(trial, seconds=scaled(18), window=10, per_second=200)


async def sites(round_trip_ms: int, trial: Trial) -> None:
    await trial.begin()
    await trial.slow_down(ALL_LINKS, round_trip_ms)
    await asyncio.sleep(scaled(6))


async def slow_disks(trial: Trial) -> None:
    await trial.begin()
    marks = [folder / "stall" for folder in trial.folders]
    for mark in marks:
        mark.touch()
    await asyncio.sleep(scaled(10))
    for mark in marks:
        if not mark.read_bytes():
            raise RuntimeError(f"no fsync of {mark.parent.name} was delayed")
        mark.unlink()


async def slow_readers(trial: Trial) -> None:
    trial.load_clients = [Client(trial.followers[:1], 40) for _ in range(scaled(100))]
    for path, size in (("/large", 900_000), ("/config", 20_000)):
        await trial.load_clients[0].ask(create(path, size=size))
    await asyncio.gather(*(client.connect() for client in trial.load_clients))
    await trial.begin(trial.followers[:1], path="/config")

    async def read_slowly(client: Client) -> None:
        client.writer.get_extra_info("socket").setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65_536)
        for _ in range(10):
            client.send(get("/large"))
        try:
            while True:
                await client.reader.readexactly(20_000)
                await asyncio.sleep(0.1)
        except DISCONNECTED:
            client.closed += 1

    await completes(asyncio.gather(*map(read_slowly, trial.load_clients)), scaled(20))
    for client in trial.load_clients:
        client.disconnect()


async def throttled(trial: Trial) -> None:
    await trial.begin()
    for _ in range(scaled(100)):
        for how, seconds in ((signal.SIGSTOP, 0.09), (signal.SIGCONT, 0.01)):
            for pid in trial.running():
                os.kill(pid, how)
            await asyncio.sleep(seconds)


async def mass_expiry(trial: Trial) -> None:
    sessions, ephemerals, timeout = scaled(10_000), 10, 15
    persistent = int(await status(trial.leader, "Node count")) + sessions * ephemerals
    clients = await open_sessions(sessions, timeout, ephemerals)
    for client in clients:
        client.disconnect()
    # asyncio closes the sockets in its next turn, which must not delay the timing below.
    await asyncio.sleep(0.1)
    # The next leader restarts all timeouts, so the sessions expire at the same moment.
    trial.remove_leader(signal.SIGKILL)
    while "leader" not in [await status(each, "Mode") for each in trial.followers]:
        await asyncio.sleep(0.02)
    expiry = time.monotonic() + timeout
    await trial.begin(trial.followers)
    if await status(trial.followers[0], "Node count") != str(persistent + sessions * ephemerals):
        raise RuntimeError("sessions expired before the measurement; is the machine busy?")
    await asyncio.sleep(expiry - time.monotonic())

    async def all_deleted() -> None:
        for server in trial.followers:
            while await status(server, "Node count") != str(persistent):
                await asyncio.sleep(0.1)

    await record_duration(trial, all_deleted())


async def reconnects(trial: Trial) -> None:
    trial.load_clients = await open_sessions(scaled(5_000), timeout=30, ephemerals=1)
    trial.unfinished = len(trial.load_clients)
    await trial.begin()
    waiting = iter(trial.load_clients)

    async def move_some() -> None:
        for client in waiting:
            client.disconnect()
            await client.ask(read())
            trial.unfinished -= 1

    # With all clients at once, this process can become so slow that their handshakes time out.
    await record_duration(trial, asyncio.gather(*(move_some() for _ in range(500))))


async def far_leader_stopped(trial: Trial) -> None:
    await trial.begin(trial.followers, timeout=4)
    await trial.slow_down([(trial.leader, each) for each in trial.followers], round_trip_ms=260)
    await asyncio.sleep(2)
    trial.remove_leader(signal.SIGTERM)
    await asyncio.sleep(5)


async def leader_fails(how: signal.Signals, trial: Trial) -> None:
    await trial.begin(trial.followers)
    await asyncio.sleep(1)
    trial.remove_leader(how)
    await asyncio.sleep(3)


ROWS: dict[str, Callable[[Trial], Awaitable[None]]] = {
    "slow-links": slow_links,
    "slow-follower": slow_follower,
    "slow-observer": slow_observer,
    "sites-100": partial(sites, 100),
    "sites-260": partial(sites, 260),
    "slow-disks": slow_disks,
    "slow-readers": slow_readers,
    "throttled": throttled,
    "mass-expiry": mass_expiry,
    "reconnects": reconnects,
    "far-leader-stopped": far_leader_stopped,
    "leader-killed": partial(leader_fails, signal.SIGKILL),
    "leader-frozen": partial(leader_fails, signal.SIGSTOP),
}


async def main(row: str, members: list[str]) -> None:
    trial = Trial(members)
    await asyncio.wait_for(trial.await_ensemble(), 90)
    if row.startswith("disk-"):
        await one_disk(row.split("-")[1], scaled(15), trial)
        figures = trial.figures
    else:
        await asyncio.wait_for(ROWS[row](trial), 300)
        figures = await trial.finish()
    print(*(f"{name}={value}" for name, value in figures.items()))


if __name__ == "__main__":
    if sys.argv[1] == "--list":
        print(*ROWS, sep="\n")
    else:
        asyncio.run(main(sys.argv[1], sys.argv[2:]))
