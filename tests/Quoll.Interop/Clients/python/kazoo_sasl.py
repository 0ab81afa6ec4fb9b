"""Logs in by SASL, and uses the identity; or fails to, if the last argument is "refused"."""
import queue
import sys

from kazoo.client import KazooClient
from kazoo.exceptions import NoAuthError
from kazoo.security import make_acl

from steps import close, connect, equal, ok, refused

address, user, password = sys.argv[1:4]
options = {"mechanism": "DIGEST-MD5", "username": user, "password": password}
if sys.argv[4:] == ["refused"]:
    zk = KazooClient(hosts=address, sasl_options=options)

    # Not start(): it reports a timeout if the login fails before the calling thread has woken up.
    states = queue.Queue()
    zk.add_listener(lambda _: states.put(zk.client_state))
    zk.start_async()
    equal(["CONNECTED", "AUTH_FAILED"], [states.get(timeout=30), states.get(timeout=30)], "the states of the client")
    ok("refused")
    sys.exit()

zk = connect(address, sasl_options=options)
path = "/of-" + user
zk.create(path, b"x", acl=[make_acl("sasl", user, all=True)])
equal(user, zk.get_acls(path)[0][0].id.id, "the user in the ACL")
equal(b"x", zk.get(path)[0], "what its owner reads")
ok("owner")

stranger = connect(address)
refused(NoAuthError, stranger.get, path)
ok("stranger")
close(zk, stranger)
