"""The few requests of ZooKeeper's protocol that the scenarios send, each as its opcode and its body."""

import struct

CREATE, GET_DATA, SET_DATA = 1, 4, 5
Request = tuple[int, bytes]


def sized(data: bytes) -> bytes:
    return struct.pack(">i", len(data)) + data


def create(path: str, size: int = 0) -> Request:
    open_acl = struct.pack(">ii", 1, 31) + sized(b"world") + sized(b"anyone")
    return CREATE, sized(path.encode()) + sized(bytes(size)) + open_acl + struct.pack(">i", 0)


def write(size: int) -> Request:
    return SET_DATA, sized(b"/data") + sized(bytes(size)) + struct.pack(">i", -1)


def get(path: str) -> Request:
    return GET_DATA, sized(path.encode()) + b"\0"
