"""A witness as witnesses.py describes it."""

import itertools
import sys
import threading
import time

from kazoo.client import KazooClient, KazooState
from kazoo.exceptions import ConnectionLoss, SessionExpiredError


def say(line: str) -> None:
    sys.stdout.write(f"{line}\n")


def contend(name: str) -> KazooClient:
    client = KazooClient(sys.argv[1], timeout=30, connection_retry={"max_tries": -1, "max_delay": 1})
    client.add_listener(lambda state: state == KazooState.LOST and say(f"expired {name}"))
    client.start(timeout=120)
    threading.Thread(target=lambda: client.Lock("/locks/kazoo").acquire() and say(f"holds {name}")).start()
    return client


writer, _ = contend("first"), contend("second")
for name in (f"kazoo{number}" for number in itertools.count()):
    try:
        writer.create(f"/{name}")
        say(f"wrote {name}")
    except (ConnectionLoss, SessionExpiredError):
        say(f"unconfirmed {name}")
    time.sleep(0.2)
