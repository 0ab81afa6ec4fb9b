"""Connects twice with TLS, the second time by the ticket of the first, and asks each time who the client is."""
import socket
import ssl
import struct
import sys

from steps import equal, ok
from tls_frames import open_session, read_frame

port, key, trust, identity = sys.argv[1:5]
context = ssl.create_default_context(cafile=trust)
context.load_cert_chain(key, key)


def who_am_i(session):
    plain = socket.create_connection(("127.0.0.1", int(port)))
    with context.wrap_socket(plain, server_hostname="localhost", session=session) as stream:
        open_session(stream)
        stream.sendall(struct.pack(">iii", 8, 1, 107))
        equal(True, identity.encode() in read_frame(stream), "the certificate's subject is among the identities")
        return stream.session, stream.version(), stream.session_reused


ticket, version, reused = who_am_i(None)
equal(("TLSv1.3", False), (version, reused), "the first connection")
ok("new")
_, version, reused = who_am_i(ticket)
equal(("TLSv1.3", True), (version, reused), "the second connection")
ok("resumed")
