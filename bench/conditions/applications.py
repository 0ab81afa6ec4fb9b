"""The clients whose requests are timed. They have a process of their own, so that generating load does not delay them.

The arguments are the session timeout, a path, and lists of servers, such as 2,3,1. Each list gets two readers and a
writer. The readers get the value at the path, or call exists if the path is empty.
They run until standard input ends. The result is printed as JSON.
"""

import asyncio
import json
import sys
import time

from client import Client, Request, get, read, sync, write

WARM_UP_REQUESTS = 100
PATIENCE_SECONDS = 15


class Application:
    def __init__(self, servers: str, timeout: int, request: Request, pause: float) -> None:
        self.client = Client([int(each) for each in servers.split(",")], timeout)
        self.request, self.pause = request, pause
        self.longest = 0.0
        self.finished = False

    async def warm_up(self) -> None:
        await self.client.ask(sync())
        for _ in range(WARM_UP_REQUESTS):
            await self.client.ask(self.request)
        self.client.lost = self.client.closed = 0

    async def run(self, stop: asyncio.Task[str]) -> None:
        while not stop.done():
            began = time.monotonic()
            try:
                await self.client.ask(self.request)
            finally:
                self.longest = max(self.longest, time.monotonic() - began)
            await asyncio.sleep(self.pause)
        # A lagging server may not know yet that the session has expired.
        await self.client.ask(sync())
        self.finished = True


def longest(applications: list[Application]) -> str:
    mark = "" if all(each.finished for each in applications) else "≥"
    return f"{mark}{max(each.longest for each in applications) * 1000:.0f}"


async def main(timeout: int, path: str, lists: list[str]) -> None:
    readers = [Application(servers, timeout, get(path) if path else read(), 0.02) for servers in lists * 2]
    writers = [Application(servers, timeout, write(100), 0.01) for servers in lists]
    applications = readers + writers
    await asyncio.wait_for(asyncio.gather(*(each.warm_up() for each in applications)), 60)
    print("ready", flush=True)
    stop = asyncio.create_task(asyncio.to_thread(sys.stdin.read))
    async with asyncio.TaskGroup() as group:
        tasks = [group.create_task(each.run(stop)) for each in applications]
        await stop
        _, unfinished = await asyncio.wait(tasks, timeout=PATIENCE_SECONDS)
        for task in unfinished:
            task.cancel()
    print(json.dumps({
        "lost": sum(each.client.lost for each in applications),
        "closed": sum(each.client.closed for each in applications),
        "unfinished": len(unfinished),
        "read_ms": longest(readers),
        "write_ms": longest(writers),
    }))


if __name__ == "__main__":
    asyncio.run(main(int(sys.argv[1]), sys.argv[2], sys.argv[3:]))
