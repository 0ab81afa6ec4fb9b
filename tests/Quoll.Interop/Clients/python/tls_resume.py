"""Connects twice with each version of TLS, offers the first session again, and asks each time who the client is."""

import socket
import ssl
import struct
import sys

from steps import equal, ok
from tls_frames import open_session, read_frame

port, key, trust, identity = sys.argv[1:5]
context = ssl.create_default_context(cafile=trust)
context.load_cert_chain(key, key)


def connect(session: ssl.SSLSession | None) -> ssl.SSLSession | None:
    plain = socket.create_connection(("127.0.0.1", int(port)))
    with context.wrap_socket(plain, server_hostname="localhost", session=session) as stream:
        open_session(stream)
        stream.sendall(struct.pack(">iii", 8, 1, 107))
        equal(True, identity.encode() in read_frame(stream), "the certificate's subject is among the identities")
        equal(False, stream.session_reused, "the TLS session was resumed")
        return stream.session


for version in ssl.TLSVersion.TLSv1_3, ssl.TLSVersion.TLSv1_2:
    context.maximum_version = version
    connect(connect(None))
    ok(version.name)
