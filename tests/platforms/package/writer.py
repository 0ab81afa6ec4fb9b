"""Usage: writer.py SERVERS. Creates znodes below /app, and prints the path of each one that was confirmed.

After SIGTERM, it checks that its session has survived, and that every confirmed znode exists with its data.
"""
import signal
import sys
from threading import Event

from kazoo.client import KazooClient
from kazoo.retry import KazooRetry


def main(servers: str) -> None:
    stop = Event()
    signal.signal(signal.SIGTERM, lambda *_: stop.set())
    retry = KazooRetry(max_tries=-1, max_delay=0.2, ignore_expire=False)
    client = KazooClient(servers, timeout=40, connection_retry=retry.copy())
    client.start(timeout=120)
    session = client.client_id[0]
    confirmed: list[str] = []
    while not stop.wait(0.01):
        confirmed.append(retry(client.create, "/app/n", b"%d" % len(confirmed), sequence=True, makepath=True))
        print(confirmed[-1], flush=True)
    for number, path in enumerate(confirmed):
        assert retry(client.get, path)[0] == b"%d" % number, f"{path} has other data"
    assert client.client_id[0] == session, "the session has expired"
    print(f"All {len(confirmed)} confirmed znodes exist.", file=sys.stderr)
    client.stop()


main(sys.argv[1])
