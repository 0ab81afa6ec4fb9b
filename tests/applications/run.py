#!/usr/bin/python3 -B
"""Runs real applications on the checklist's ensemble. Run it as root under `unshare --net`."""

import argparse
import shutil
import signal
import sys
import tempfile
from contextlib import ExitStack
from pathlib import Path

from applications import MASTER_HOSTS, Application, Flink, Hadoop, Spark
from ensemble import HOSTS, NAMES, Ensemble, resolve_names, run, say, wait_until
from keys import renew_and_revoke
from owners import Patroni, Tunnel


def await_both(application: Application) -> str:
    active = application.await_work()
    application.wait_until("the other master is a standby", application.has_standby)
    return active


def kill_master(application: Application, active: str) -> str:
    application.masters[active].kill()
    successor = application.await_work()
    assert successor != active and application.has_recovered(successor), f"{successor} has not recovered the state"
    say(f"killed the active master {active}: {successor} has taken over")
    return successor


def kill_server(application: Application, active: str, server: str, role: str) -> str:
    """Leaves the server down, and returns the master that is active afterwards."""
    master = application.masters[active]
    application.disconnected = master if any(host == server for _, host in master.connections()) else None
    application.ensemble.servers[server].kill()
    application.ensemble.leader()
    active = await_both(application)
    say(f"killed {role} {server}: {active} is active")
    return active


def fail_over(application: Application) -> None:
    ensemble = application.ensemble
    for host in MASTER_HOSTS:
        application.start(host)
    first = await_both(application)
    say(f"{first} is active")
    active = kill_master(application, first)
    application.start(first)
    application.wait_until("the restarted master is a standby", application.has_standby)

    master, server = application.masters[active], ensemble.leader()
    connections = application.wait_until("the active master is connected", master.connections)
    active = kill_server(application, active, server, "the leader")

    # Connections to the followers outlive an election. Clients choose their servers at random, and Spark has two.
    while kept := connections & master.connections():
        ensemble.start(server)
        ensemble.leader()
        _, server = min(kept)
        active = kill_server(application, active, server, "the active master's server")

    kill_master(application, active)
    ensemble.check_closed()
    application.check()


def refuse_default_acl(hadoop: Hadoop) -> None:
    """With its default ACL, the second master tries to open the election's parents."""
    first, second = MASTER_HOSTS
    hadoop.use_default_acl()
    hadoop.start(first)
    hadoop.await_work()
    hadoop.start(second)
    refused = hadoop.masters.pop(second)
    wait_until("the second master exits or joins", lambda: refused.has_exited() or "Elector: is" in refused.output())
    assert refused.has_exited(), "the second master has started with the default ACL"
    assert "Couldn't set ACLs on parent ZNode" in refused.output() and "InvalidACL" in refused.output()
    refused.kill()
    assert hadoop.await_work() == first
    say("the second master is refused at its start, and the first one stays active")
    hadoop.ensemble.check_closed()


JAVA_PARTS = {
    "hadoop": (Hadoop, fail_over),
    "hadoop-default-acl": (Hadoop, refuse_default_acl),
    "flink": (Flink, fail_over),
    "spark": (Spark, fail_over),
}
KEY_PARTS = {"patroni": Patroni, "stunnel": Tunnel}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=Path, help="the program quoll")
    parser.add_argument("part", choices=[*JAVA_PARTS, *KEY_PARTS])
    parser.add_argument("--jars", type=Path, help="a folder with pyflink/lib and pyspark/jars, for the parts in Java")
    parser.add_argument("--logs", type=Path, help="a folder in which to keep the logs, in a subfolder for the part")
    arguments = parser.parse_args()
    program = arguments.program.resolve(strict=True)
    if arguments.part in JAVA_PARTS and not (arguments.jars and arguments.jars.is_dir()):
        parser.error(f"{arguments.part} needs a folder in --jars")
    if run("ip", "-oneline", "address"):
        parser.error("this test uses fixed ports, so run it under `unshare --net`")
    run("ip", "link", "set", "lo", "up")
    signal.signal(signal.SIGTERM, lambda number, _: sys.exit(128 + number))
    with ExitStack() as cleanup:
        folder = Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="quoll-applications-")))
        logs = (arguments.logs or folder) / arguments.part
        shutil.rmtree(logs, ignore_errors=True)
        logs.mkdir(parents=True)
        try:
            if arguments.part in JAVA_PARTS:
                kind, exercise = JAVA_PARTS[arguments.part]
                exercise(kind(Ensemble(cleanup, program, folder, logs, HOSTS), arguments.jars.resolve()))
            else:
                resolve_names(folder)
                renew_and_revoke(KEY_PARTS[arguments.part](Ensemble(cleanup, program, folder, logs, NAMES)))
        except Exception:
            for log in sorted(logs.iterdir()):
                print(f"The end of {log}:\n{log.read_text(errors='replace')[-3000:]}", flush=True)
            raise


if __name__ == "__main__":
    main()
