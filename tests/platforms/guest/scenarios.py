"""Runs in the guest: scenarios.py [SCENARIO...]. The processor is emulated, so no scenario judges a time."""

import re
import selectors
import subprocess
import sys
import tempfile
import time
import traceback
from pathlib import Path

from client import create, get, write
from container import TIMEOUT, Container, Session, run, wait_until

OK, SYSTEM_ERROR = 0, -1
VALUES, VALUE_SIZE = 260, 500_000


def fill_tree(server: Container) -> None:
    session = Session(server)
    for number in range(VALUES):
        assert session.ask(create(f"/{number}", size=VALUE_SIZE)) == OK


def write_while_the_disk_hangs(server: Container, sessions: list[Session], size: int) -> None:
    request = write(size)
    run("fsfreeze", "--freeze", "/mnt")
    try:
        for session in sessions:
            session.send(request)
        wait_until(lambda: server.metric("zk_log_disk_waits_ms") > 0, "the server reports that its disk hangs")
        print(f"{len(sessions)} writes of {size} bytes wait: {server.memory()}")
    finally:
        run("fsfreeze", "--unfreeze", "/mnt")
    for session in sessions:
        assert session.result() == OK


def many_clients(server: Container) -> None:
    fill_tree(server)
    sessions = [Session(server) for _ in range(3000)]
    assert server.metric("zk_max_file_descriptor_count") == 524288
    write_while_the_disk_hangs(server, sessions[:1500], 200_000)
    for session in sessions:
        assert session.ask(get("/")) == OK


def large_writers(server: Container) -> None:
    fill_tree(server)
    sessions = [Session(server) for _ in range(600)]
    # Unless its size is fixed, a receive buffer grows once its client has sent fast.
    request = write(1_000_000)
    for session in sessions:
        assert session.ask(request) == OK
    write_while_the_disk_hangs(server, sessions, 1_000_000)


def slow_readers(server: Container) -> None:
    fill_tree(server)
    reply_size = 4 + 16 + 4 + VALUE_SIZE + 68  # length, header, value with its length, and stat
    unread = {Session(server): 2 * reply_size for _ in range(600)}
    selector = selectors.DefaultSelector()
    for number, session in enumerate(unread):
        selector.register(session.socket, selectors.EVENT_READ, session)
        for _ in range(2):
            session.send(get(f"/{number % VALUES}"))
    while any(unread.values()):
        ready = selector.select(TIMEOUT)
        assert ready, "replies are missing"
        for key, _ in ready:
            unread[key.data] -= len(key.data.receive(32 << 10))
        time.sleep(0.1)  # the readers' pace


def full_nfs(server: Container) -> None:
    (calls,) = re.findall(r"\bWRITE: (\d+)", Path("/proc/self/mountstats").read_text())
    print(f"the start and the first znode took {calls} writes")
    assert int(calls) < 2000
    session, other, request = Session(server), Path("/export/other"), write(1_000_000)
    run("fallocate", "--length", "30M", str(other))
    assert {session.ask(request) for _ in range(80)} == {OK, SYSTEM_ERROR}
    assert session.ask(get("/data")) == OK
    other.unlink()
    wait_until(lambda: session.ask(request) == OK, "the server takes writes again")


SCENARIOS = {scenario.__name__: scenario for scenario in (many_clients, large_writers, slow_readers, full_nfs)}


def passes(name: str) -> bool:
    scenario = SCENARIOS[name]
    server = Container(Path(tempfile.mkdtemp(dir="/nfs" if scenario is full_nfs else "/mnt")))
    try:
        wait_until(server.serves, "the server serves")
        assert Session(server).ask(create("/data")) == OK
        scenario(server)
        assert Session(server).ask(write(1)) == OK
        print(f"passed {name}")
        return True
    except (AssertionError, OSError) as error:
        run("docker", "stop", server.id)
        print(f"failed {name}: {error!r}; killed for lack of memory: {server.inspect('{{.State.OOMKilled}}')}")
        traceback.print_exc()
        subprocess.run(["docker", "logs", "--tail=10", server.id], check=True)
        return False
    finally:
        run("docker", "rm", "--force", "--volumes", server.id)


if __name__ == "__main__":
    results = [passes(name) for name in sys.argv[1:] or SCENARIOS]
    sys.exit(0 if all(results) else 1)
