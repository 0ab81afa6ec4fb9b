"""The scenes of takeover.sh. Its arguments: hosts or ensemble, quoll, the sample, a new folder, and the rounds."""

import json
import os
import random
import signal
import statistics
import subprocess
import sys
import threading
import time
import urllib.request
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

PART, QUOLL, SAMPLE = sys.argv[1:4]
WORK, ROUNDS = Path(sys.argv[4]).resolve(), int(sys.argv[5])
SERVERS = [f"127.0.77.{number}" for number in (1, 2, 3)]
CONNECT = ",".join(f"{server}:2281" for server in SERVERS)
WEB, MASTERS, PART_ONE = 29700, (29701, 29702), (29703, 29704)
PARTS = {29703: "1", 29704: "1", 29705: "2", 29706: "3"}
FAULTS = ["stopped", "killed", "restarted", "frozen", "hung", "unhealthy"]
http = urllib.request.build_opener(urllib.request.ProxyHandler({}))
processes: dict[int | str, subprocess.Popen[bytes]] = {}
names: dict[int, str] = {}


@dataclass
class Query:
    began: float
    ended: float | None = None
    answer: Any = None

    def has_failed(self) -> bool:
        return self.answer is None or bool(self.answer["missing"])


queries: list[Query] = []


def until(what: str, holds: Callable[[], object]) -> None:
    deadline = time.monotonic() + 120
    while not holds():
        if time.monotonic() > deadline:
            sys.exit(f"timed out waiting until {what}")
        time.sleep(0.1)


def quoll(*words: str, server: str = CONNECT) -> subprocess.CompletedProcess[str]:
    admin = {"QUOLL_SERVER": server, "QUOLL_CLIENT_CONFIGURATION": f"{WORK}/init/clients/admin/client.cfg"}
    return subprocess.run([QUOLL, *words], env=os.environ | admin, capture_output=True, text=True, check=False)


def launch(key: int | str, command: list[str], settings: dict[str, str]) -> None:
    with open(WORK / f"{key}.log", "ab") as log:
        processes[key] = subprocess.Popen(
            command, env=os.environ | settings, stdin=subprocess.DEVNULL, stdout=log, stderr=log
        )


def end(key: int | str, how: signal.Signals = signal.SIGKILL) -> None:
    processes[key].send_signal(how)
    processes[key].wait()


def start_server(server: str) -> None:
    launch(server, [QUOLL, "serve", f"{WORK}/{server}.cfg"], {})


def await_server(server: str) -> None:
    until(f"{server} serves", lambda: quoll("sync", "/", "--timeout", "2s", server=f"{server}:2281").returncode == 0)


def start_ensemble() -> None:
    quoll("init", f"{WORK}/init", "--servers", ",".join(SERVERS), "--clients", "search").check_returncode()
    for server in SERVERS:
        folder, data = WORK / "init/servers" / server, WORK / server
        data.mkdir()
        (data / "myid").write_text((folder / "myid").read_text())
        (data / "initialize").touch()
        settings = (folder / "zoo.cfg").read_text().replace("/etc/quoll", f"{folder}")
        settings = settings.replace("/var/lib/quoll", f"{data}").replace("0.0.0.0", server)
        own = f"secureClientPortAddress={server}\nmetricsProvider.httpHost={server}\n"
        (WORK / f"{server}.cfg").write_text(settings + own)
        start_server(server)
    for server in SERVERS:
        await_server(server)
    quoll("create", "/search", "", "x509:CN=search:cdrwa").check_returncode()


def start_host(port: int) -> None:
    name = names[port] = f"{port}-{time.monotonic_ns()}"
    role = ["web", f"{port}"] if port == WEB else ["master", name] if port in MASTERS else ["index", name, PARTS[port]]
    settings = {
        "Urls": f"http://127.0.0.1:{port}",
        "ZooKeeper__Tls": "true",
        "ZooKeeper__TlsCaFile": f"{WORK}/init/clients/search/ca.pem",
        "ZooKeeper__TlsCertificateFile": f"{WORK}/init/clients/search/client.pem",
    }
    launch(port, [SAMPLE, *role, "--connect", f"{CONNECT}/search"], settings)


def instances(service: str) -> list[Any]:
    listed = quoll("services", service, "-o", "json", server=f"{CONNECT}/search").stdout
    return list(json.loads(listed)["services"][0]["instances"]) if listed else []


def is_whole() -> bool:
    """True if each host is listed once and healthy, and both masters stand."""
    candidates = quoll("ls", "/search/search/masters").stdout.count("latch")
    listed = instances("part1") + instances("master")
    return candidates == 2 and [each["state"] for each in listed] == ["serving"] * 3


def ask(query: Query) -> None:
    try:
        with http.open(f"http://127.0.0.1:{WEB}/search?q=session+timeout", timeout=60) as response:
            query.answer = json.load(response)
    except OSError as failure:
        print(f"a query has failed: {failure}", file=sys.stderr)
    query.ended = time.monotonic()


def keep_asking() -> None:
    while True:
        queries.append(Query(time.monotonic()))
        threading.Thread(target=ask, args=[queries[-1]], daemon=True).start()
        time.sleep(0.1)


def queries_since(moment: float) -> list[Query]:
    """Waits for the queries that were open at that moment, or have begun since."""
    some = [query for query in queries if (query.ended or moment) >= moment]
    until("the queries have ended", lambda: all(query.ended for query in some))
    return some


def longest(some: list[Query]) -> float:
    return max((query.ended or 0) - query.began for query in some)


def cause(fault: str, port: int) -> None:
    if fault in ("hung", "unhealthy"):
        http.open(f"http://127.0.0.1:{port}/{'hang' if fault == 'hung' else 'fail'}", data=b"").close()
    elif fault == "restarted":
        end(port)
        start_host(port)
    else:
        signals = {"stopped": signal.SIGTERM, "killed": signal.SIGKILL, "frozen": signal.SIGSTOP}
        processes[port].send_signal(signals[fault])


def await_new_master(old: str, since: float) -> float:
    def answered() -> list[float]:
        recent = [query for query in queries[-1000:] if query.answer and query.answer["master"] != old]
        return [query.ended for query in recent if query.ended and query.ended > since]

    until("another master answers", answered)
    return min(answered())


def await_unlisting(victim: Any, since: float) -> float:
    """Returns when the index server was last seen serving. A hung one may stay in its rebuild."""
    last = since
    while time.monotonic() < last + 6:
        state = next((each["state"] for each in instances("part1") if each["id"] == victim["id"]), "gone")
        if state in ("gone", "unhealthy"):
            break
        last = time.monotonic() if state == "serving" else last
        time.sleep(0.1)
    return last


def break_host(role: str, fault: str) -> tuple[float, float, int]:
    # A new host warms up, and the fault meets any phase of the servers' ticks and the index servers' rebuilds.
    time.sleep(random.uniform(3, 5))
    until("all hosts serve", is_whole)
    victim = instances("master")[0] if role == "master" else random.choice(instances("part1"))
    port, old, began = victim["port"], names[victim["port"]], time.monotonic()
    cause(fault, port)
    over = await_new_master(old, began) if role == "master" else await_unlisting(victim, began)
    time.sleep(1)
    some = queries_since(began)
    if fault != "restarted":
        end(port, signal.SIGKILL if fault in ("frozen", "hung") else signal.SIGTERM)
        start_host(port)
    result = over - began, longest(some), sum(query.has_failed() for query in some)
    print(role, fault, result, file=sys.stderr)
    return result


def break_hosts() -> None:
    print("| fault | takeover, s | longest query, s | failed queries, all rounds |\n|---|--:|--:|--:|")
    for role in ("master", "index server"):
        for fault in FAULTS:
            takeovers, waits, failed = zip(*(break_host(role, fault) for _ in range(ROUNDS)), strict=True)
            spread = f"{statistics.median(takeovers):.1f} ({min(takeovers):.1f} to {max(takeovers):.1f})"
            print(f"| {role} {fault} | {spread} | {statistics.median(waits):.1f} | {sum(failed)} |")


def restart_servers() -> None:
    for server in SERVERS * 2 * ROUNDS:
        end(server, signal.SIGTERM)
        start_server(server)
        await_server(server)


def freeze_servers() -> None:
    for server in SERVERS:
        processes[server].send_signal(signal.SIGSTOP)
        time.sleep(3 * ROUNDS)
        processes[server].send_signal(signal.SIGCONT)
        await_server(server)


def lose_quorum() -> None:
    for server in SERVERS[:2]:
        end(server)
    time.sleep(12 * ROUNDS)
    for server in SERVERS[:2]:
        start_server(server)


def count_terms() -> int:
    return sum((WORK / f"{port}.log").read_text().count(" is the master") for port in MASTERS)


def break_ensemble() -> None:
    print("| fault | queries | failed | longest, s | new terms |\n|---|--:|--:|--:|--:|")
    for title, fault in [
        (f"{2 * ROUNDS} rolling restarts", restart_servers),
        (f"each server frozen for {3 * ROUNDS} s", freeze_servers),
        (f"{12 * ROUNDS} s without a quorum", lose_quorum),
    ]:
        began, terms = time.monotonic(), count_terms()
        fault()
        time.sleep(10)
        until("all hosts serve", is_whole)
        some = queries_since(began)
        failed = sum(query.has_failed() for query in some)
        print(f"| {title} | {len(some)} | {failed} | {longest(some):.1f} | {count_terms() - terms} |")


def main() -> None:
    WORK.mkdir()
    start_ensemble()
    for port in (*PARTS, *MASTERS, WEB):
        start_host(port)
    until("all hosts serve", is_whole)
    threading.Thread(target=keep_asking, daemon=True).start()
    until("an answer is complete", lambda: any(not query.has_failed() for query in queries))
    queries_since(0)
    if PART == "hosts":
        break_hosts()
    else:
        break_ensemble()
    if len({json.dumps(query.answer["hits"]) for query in queries if not query.has_failed()}) != 1:
        sys.exit("the answers that claim to be complete differ")


try:
    main()
finally:
    for process in processes.values():
        process.kill()
