"""Shared by the programs that speak the protocol on a TLS socket of their own."""
import ssl
import struct


def read_exactly(stream: ssl.SSLSocket, count: int) -> bytes:
    data = b""
    while len(data) < count:
        read = stream.recv(count - len(data))
        if not read:
            raise EOFError("the server closed the connection")
        data += read
    return data


def read_frame(stream: ssl.SSLSocket) -> bytes:
    return read_exactly(stream, struct.unpack(">i", read_exactly(stream, 4))[0])


def open_session(stream: ssl.SSLSocket) -> None:
    connect = struct.pack(">iqiqi16s?", 0, 0, 10000, 0, 16, bytes(16), False)
    stream.sendall(struct.pack(">i", len(connect)) + connect)
    read_frame(stream)
