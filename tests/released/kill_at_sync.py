#!/usr/bin/env -S python3 -B
"""Runs a quoll command through a relay to port 2181, and kills it at its first sync.

A copy sends that request after its last write, and before it removes its temporary ACL entries.
"""

import asyncio
import signal
import struct
import sys

SYNC = 9


async def copy_replies(server: asyncio.StreamReader, client: asyncio.StreamWriter) -> None:
    while data := await server.read(65536):
        client.write(data)


async def main() -> int:
    async def relay(requests: asyncio.StreamReader, client: asyncio.StreamWriter) -> None:
        replies, server = await asyncio.open_connection("127.0.0.1", 2181)
        copying = asyncio.create_task(copy_replies(replies, client))
        is_handshake = True
        while header := await requests.read(4):
            frame = await requests.readexactly(struct.unpack(">i", header)[0])
            if not is_handshake and struct.unpack_from(">i", frame, 4)[0] == SYNC:
                command.kill()
                break
            server.write(header + frame)
            is_handshake = False
        copying.cancel()

    async with await asyncio.start_server(relay, "127.0.0.1", 2182):
        command = await asyncio.create_subprocess_exec(*sys.argv[1:], "--server", "127.0.0.1:2182")
        return 0 if await command.wait() == -signal.SIGKILL else 1


if __name__ == "__main__":
    sys.exit(asyncio.run(main()))
