"""A small ZooKeeper client with the timeouts of Java's. It counts the connections and sessions that it loses."""

import asyncio
import struct
from collections import deque

CREATE, DELETE, EXISTS, GET_DATA, SET_DATA, GET_CHILDREN, SYNC, PING, MULTI = 1, 2, 3, 4, 5, 8, 9, 11, 14
PING_XID, EPHEMERAL, SEQUENTIAL, NO_NODE = -2, 1, 2, -101
SESSION_ERRORS = (-4, -112, -118)  # ConnectionLoss, SessionExpired, SessionMoved
DISCONNECTED = (OSError, asyncio.IncompleteReadError)
Request = tuple[int, bytes]


def sized(data: bytes) -> bytes:
    return struct.pack(">i", len(data)) + data


def create(path: str, flags: int = 0, size: int = 0) -> Request:
    open_acl = struct.pack(">ii", 1, 31) + sized(b"world") + sized(b"anyone")
    return CREATE, sized(path.encode()) + sized(bytes(size)) + open_acl + struct.pack(">i", flags)


def write(size: int) -> Request:
    return SET_DATA, sized(b"/data") + sized(bytes(size)) + struct.pack(">i", -1)


def read() -> Request:
    return EXISTS, sized(b"/data") + b"\0"


def get(path: str) -> Request:
    return GET_DATA, sized(path.encode()) + b"\0"


def delete(path: str) -> Request:
    return DELETE, sized(path.encode()) + struct.pack(">i", -1)


def children(path: str) -> Request:
    return GET_CHILDREN, sized(path.encode()) + b"\0"


def names_in(reply: bytes) -> list[str]:
    names, rest = [], reply[4:]
    while rest:
        end = 4 + int.from_bytes(rest[:4])
        names.append(rest[4:end].decode())
        rest = rest[end:]
    return names


def sync() -> Request:
    return SYNC, sized(b"/")


def multi(parts: list[Request]) -> Request:
    body = b"".join(struct.pack(">ibi", code, 0, -1) + part for code, part in parts)
    return MULTI, body + struct.pack(">ibi", -1, 1, -1)


async def open_connection(server: int) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
    return await asyncio.open_connection(f"10.0.{server}.2", 2181)


class Client:
    def __init__(self, servers: list[int], timeout: int, first: int = 0) -> None:
        self.servers = deque(servers)
        self.servers.rotate(-first)
        self.timeout = timeout
        self.session, self.password = 0, bytes(16)
        self.xid = self.zxid = self.lost = self.closed = 0
        self.reply = b""
        self.writer: asyncio.StreamWriter | None = None
        self.next_ping: asyncio.TimerHandle | None = None

    async def connect(self) -> None:
        """Tries the servers in turn. If the session has expired, opens a new one."""
        while self.writer is None:
            try:
                async with asyncio.timeout(self.timeout / len(self.servers)):
                    await self._handshake()
            except DISCONNECTED:
                self.disconnect()
                await asyncio.sleep(0.1)

    async def _handshake(self) -> None:
        self.reader, self.writer = await open_connection(self.servers[0])
        header = struct.pack(">iqiq", 0, self.zxid, self.timeout * 1000, self.session)
        self.writer.write(sized(header + sized(self.password) + b"\0"))
        _, granted, self.session, _, self.password = struct.unpack_from(">iiqi16s", await self._frame())
        if granted <= 0:
            self.lost += 1
            self.session = 0
            raise ConnectionError("the session has expired")
        self._schedule_ping()

    def disconnect(self) -> None:
        if self.next_ping:
            self.next_ping.cancel()
        if self.writer:
            self.writer.transport.abort()
        self.writer = None
        self.servers.rotate(-1)

    def ping(self) -> None:
        self._send(PING_XID, (PING, b""))

    def send(self, request: Request) -> None:
        self.xid += 1
        self._send(self.xid, request)

    def _send(self, xid: int, request: Request) -> None:
        # The next receive() reports a closed connection.
        if self.writer and not self.writer.is_closing():
            self.writer.write(sized(struct.pack(">ii", xid, request[0]) + request[1]))
            self._schedule_ping()

    def _schedule_ping(self) -> None:
        if self.next_ping:
            self.next_ping.cancel()
        self.next_ping = asyncio.get_running_loop().call_later(self.timeout / 3, self.ping)

    async def _frame(self) -> bytes:
        return await self.reader.readexactly(int.from_bytes(await self.reader.readexactly(4)))

    async def receive(self, tolerated: int = 0) -> bool:
        """Waits for the next reply. Returns False if the connection is lost instead."""
        try:
            xid = PING_XID
            while xid == PING_XID:
                async with asyncio.timeout(self.timeout * 2 / 3):
                    frame = await self._frame()
                xid, zxid, error = struct.unpack_from(">iqi", frame)
            if error in SESSION_ERRORS:
                raise ConnectionError(f"error {error}")
        except DISCONNECTED:
            self.closed += 1
            self.disconnect()
            return False
        if error not in (0, tolerated):
            raise RuntimeError(f"server {self.servers[0]} answered with error {error}")
        self.zxid, self.reply = max(self.zxid, zxid), frame[16:]
        return True

    async def ask(self, request: Request, tolerated: int = 0) -> None:
        """Repeats the request until it is answered."""
        while True:
            await self.connect()
            self.send(request)
            if await self.receive(tolerated):
                return
