"""Logs in by Kerberos with the ticket in KRB5CCNAME, asks for another identity, and prints the one that it got."""

import sys

from kazoo.security import ACL, Id
from steps import close, connect, say

address, wanted = sys.argv[1:3]
zk = connect(address, sasl_options={"mechanism": "GSSAPI", "authorization_id": wanted})
zk.create("/own", b"x", acl=[ACL(31, Id("auth", ""))])
say(zk.get_acls("/own")[0][0].id.id)
close(zk)
