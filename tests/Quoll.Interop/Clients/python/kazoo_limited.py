"""Clients of one address flood a server that has a rate limit. None may lose its connection."""
import sys

from kazoo.client import KazooClient

from steps import equal, ok

clients = [KazooClient(hosts=sys.argv[1], timeout=8) for _ in range(13)]
states = []
for number, zk in enumerate(clients):
    zk.start(timeout=30)
    zk.add_auth("digest", f"user{number}:invented")
    zk.add_listener(states.append)

# The first client stays idle.
pipelines = [[zk.create_async("/n", sequence=True) for _ in range(300)] for zk in clients[1:]]
pipelines[0][2].get(timeout=60)
ok("floods")

# This takes longer than a session's timeout.
pipelines[0][11].get(timeout=60)
equal(False, any(pipeline[-1].ready() for pipeline in pipelines), "a pipeline has ended")
ok("waits")

for pipeline in pipelines:
    names = [request.get(timeout=60) for request in pipeline]
    equal(sorted(names), names, "the order")
equal(12 * 300 + 1, len(clients[0].get_children("/")), "the znodes")
equal([], states, "the changes of state")
ok("ends")
