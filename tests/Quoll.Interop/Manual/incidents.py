"""Causes the incidents of the page on troubleshooting.

Usage: incidents.py old-tasks     writes a snapshot in which /tasks has children that are a month old
       incidents.py watches HOST  leaks watches, prints its session, and runs until the server disconnects it
"""

import socket
import ssl
import struct
import sys
import time
import uuid
import zlib

TASKS = 25_000
WATCHES = 120_000
WATCHES_IN_REQUEST = 30_000
PING, SET_WATCHES = 11, 101


def sized(data: bytes) -> bytes:
    return struct.pack(">i", len(data)) + data


def old_tasks() -> bytes:
    """No request can set the time of a znode, but a snapshot can."""
    then = int((time.time() - 30 * 86_400) * 1000)

    def znode(path: str, children: int = 0) -> bytes:
        stat = struct.pack(">qqqqiiiqq", 1, 1, then, then, 0, children, 0, 0, 1)
        return sized(path.encode()) + sized(b"") + struct.pack(">q", 1) + stat

    header_and_sessions = struct.pack(">4siqi", b"ZKSN", 2, -1, 0)
    open_acl = struct.pack(">iqii", 1, 1, 1, 31) + sized(b"world") + sized(b"anyone")
    parents = [znode("", 1), znode("/zookeeper"), znode("/zookeeper/quota"), znode("/tasks", TASKS)]
    tasks = [znode(f"/tasks/task-{uuid.uuid4()}") for _ in range(TASKS)]
    content = b"".join([header_and_sessions, open_acl, *parents, *tasks, sized(b"/")])
    return content + struct.pack(">q", zlib.adler32(content)) + sized(b"/")


def leak_watches(host: str) -> None:
    """Sets many watches in one request, as a client does when it reconnects."""
    tls = ssl.create_default_context(cafile="prod/ca.pem")
    tls.load_cert_chain("prod/clients/app/client.pem")
    connection = tls.wrap_socket(socket.create_connection((host, 2281)), server_hostname=host)
    with connection, connection.makefile("rb") as replies:

        def call(request: bytes) -> bytes:
            connection.sendall(sized(request))
            return replies.read(int.from_bytes(replies.read(4)))

        session = call(struct.pack(">iqiq", 0, 0, 40_000, 0) + sized(bytes(16)))[8:16]
        for first in range(0, WATCHES, WATCHES_IN_REQUEST):
            paths = [sized(f"/orders/{first + each}".encode()) for each in range(WATCHES_IN_REQUEST)]
            call(struct.pack(">iiqii", -8, SET_WATCHES, 0, 0, len(paths)) + b"".join(paths) + bytes(4))
        print(hex(int.from_bytes(session)), flush=True)
        try:
            while call(struct.pack(">ii", -2, PING)):
                time.sleep(0.5)
        except (ConnectionError, ssl.SSLEOFError):
            print("the server has reset the connection", file=sys.stderr)


if sys.argv[1] == "old-tasks":
    sys.stdout.buffer.write(old_tasks())
else:
    leak_watches(sys.argv[2])
