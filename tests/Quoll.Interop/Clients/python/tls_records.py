"""Sends many requests at once with TLS. After no reply may the rest of a record wait in the TLS library."""
import socket
import ssl
import struct
import sys

from steps import equal, ok
from tls_frames import open_session, read_frame

port, key, trust = sys.argv[1:4]
context = ssl.create_default_context(cafile=trust)
context.load_cert_chain(key, key)

with context.wrap_socket(socket.create_connection(("127.0.0.1", int(port))), server_hostname="localhost") as stream:
    open_session(stream)
    xids = range(1, 1001)
    stream.sendall(b"".join(struct.pack(">iiii1s?", 14, xid, 3, 1, b"/", False) for xid in xids))
    for xid in xids:
        equal(xid, struct.unpack_from(">i", read_frame(stream))[0], "the xid of the reply")
        equal(0, stream.pending(), "the bytes that wait after reply %d" % xid)
ok("records")
