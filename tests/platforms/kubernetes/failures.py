"""Scenarios in which nodes or pods fail, beside witnesses."""

import signal
import time

from commands import until
from release import AS_SUPER, IMAGE, Release
from witnesses import Witnesses

# Each of the witnesses' sessions comes from one address.
MANY_SESSIONS = "--set config.maxClientCnxns=0"


def node_of_leader(zk: Release, ordinal: int) -> str:
    zk.inside(ordinal, f"quoll leader {ordinal + 1} {AS_SUPER}")
    return zk.servers()[ordinal].spec["nodeName"]


def dead_node(zk: Release) -> None:
    """The leader's node loses power, and returns. Then a node dies for good, and its volume is replaced."""
    zk.install(MANY_SESSIONS)
    with Witnesses(zk) as witnesses:
        node = node_of_leader(zk, 1)
        zk.cluster.power_off(node)
        # By then, a session that has not found another server has expired.
        zk.await_ready(0, 2)
        witnesses.await_writes()
        zk.cluster.power_on(node)
        witnesses.check()

        zk.inside(0, "touch /data/old-disk")
        node = zk.variables["NODE"] = node_of_leader(zk, 0)
        zk.cluster.power_off(node)
        zk.await_ready(1, 2)
        zk.follow("NoExecute\n")
        zk.lose_volumes(0)
        zk.follow("statefulset/zk-quoll --timeout")
        witnesses.check()
        zk.inside(0, "test ! -e /data/old-disk")
        zk.cluster.power_on(node)
        zk.follow("NoExecute-")
        witnesses.check()


def partition(zk: Release) -> None:
    """The leader's node is cut off until Kubernetes notices, and is then drained."""
    zk.install(MANY_SESSIONS)
    with Witnesses(zk, zk.block("headless:2181").strip()) as witnesses:
        node = zk.variables["NODE"] = node_of_leader(zk, 2)
        zk.cluster.cut_off(node)
        zk.await_ready(0, 1)
        witnesses.await_writes()
        zk.cluster.connect(node)
        witnesses.check()
        zk.await_names()
        node_of_leader(zk, 2)
        zk.follow("kubectl drain")
        witnesses.check()


def all_pods(zk: Release) -> None:
    """After an upgrade from the last release, all pods are deleted at once."""
    zk.run(f'helm install zk "$RELEASED_CHART" {IMAGE} {MANY_SESSIONS} --wait')
    with Witnesses(zk, zk.block("headless:2181").strip()) as witnesses:
        zk.upgrade("--set minReadySeconds=0")
        witnesses.check()
        before = zk.servers()
        zk.run("kubectl delete pods --wait=false --selector app.kubernetes.io/component=server")
        for pod in before.values():
            zk.await_replacement(pod)
        # Clients give up their sessions if DNS keeps the old addresses for longer than their timeout.
        witnesses.assert_stored(witnesses.written())
        for witness in witnesses.all:
            witness.assert_one_holder()
            print(f"all pods deleted, {witness.name}: {sorted(set(witness.events))}")


def large_restore(zk: Release) -> None:
    """Restores a snapshot of 200 MB. A damaged copy replaces nothing."""
    zk.install(f"{zk.backup_options()} {MANY_SESSIONS} --set resources.limits.memory=1Gi")
    zk.inside(0, "for i in {1..200}; do head -c 1000000 /dev/urandom | quoll put /large/$i -; done")
    digest = "for i in 1 100 200; do quoll get /large/$i -b; done | sha256sum"
    with Witnesses(zk) as witnesses:
        saved, expected = witnesses.written(), zk.inside(0, digest)
        zk.follow("--from=cronjob")
        zk.inside(0, "quoll deleteall /large --yes")
        for step in "maintenance=true", "quoll restore", "--stdin":
            zk.follow(step)
        zk.run("kubectl exec zk-quoll-volume-1 -- sh -c 'truncate --size=-1 /data/restored/version-2/snapshot.*'")
        zk.refuses(zk.block("before-restore"), "FAILED")
        for ordinal in range(3):
            zk.run(f"kubectl exec zk-quoll-volume-{ordinal} -- test ! -e /data/before-restore")
        for step in "--stdin", "before-restore", "before-restore", "maintenance=false":
            zk.follow(step)
        witnesses.assert_stored(saved)
        assert [zk.inside(ordinal, digest) for ordinal in range(3)] == [expected] * 3
        for witness in witnesses.all:
            witness.assert_one_holder()


def slow_server(zk: Release) -> None:
    """A server that answers each liveness probe only after 8 s keeps running. A frozen one is restarted."""
    zk.install()
    pod = zk.servers()[2]
    for _ in range(7):
        pod.send(signal.SIGSTOP)
        until("a probe waits", lambda: pod.processes("8080/livez"))
        time.sleep(8)
        pod.send(signal.SIGCONT)
        until("the probe has ended", lambda: not pod.processes("8080/livez"))
    zk.assert_voters(3)
    assert not pod.exit_codes and "Liveness" not in zk.run("kubectl get events")
    pod.send(signal.SIGSTOP)
    until("the frozen server is restarted", lambda: pod.exit_codes)
    zk.assert_voters(3)


OF_NODES = [dead_node, partition]
OF_PODS = [slow_server, large_restore, all_pods]
