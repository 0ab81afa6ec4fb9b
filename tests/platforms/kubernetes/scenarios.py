"""Each scenario gets an empty namespace. Release.follow runs a block of the manual."""
import json
import re
import signal
import subprocess
from pathlib import Path

from certificates import TLS, admits, issue, issue_for_browser
from clients import LeaderWatch, Writer, session_at
from cluster import Json
from commands import until
from release import AS_SUPER, IMAGE, SHARED_NODES, UPGRADE, Release


def restarts(zk: Release) -> None:
    """A rolling update and a drain leave no second without a leader, although CoreDNS keeps old addresses."""
    def drain() -> None:
        for ordinal in 2, 1, 0:
            zk.variables["NODE"] = zk.servers()[ordinal].spec["nodeName"]
            zk.follow("kubectl drain")

    zk.follow("helm install")
    zk.await_names()
    status, version = zk.follow("quoll status --all"), Path(zk.variables["CHART"]).stem
    assert "leader" in status and status.count(version) >= 3, status
    zk.values("jute.maxbuffer", "values.yaml")
    outages = []
    with Writer(zk) as writer:
        for name, action in ("a rolling update", lambda: zk.follow("--values values.yaml")), ("three drains", drain):
            zk.await_names()
            zk.inside(0, f"quoll leader 3 {AS_SUPER}")
            writer.check()
            before, watch = zk.servers(), LeaderWatch(zk)
            action()
            writer.check()
            outages.append(watch.stop())
            print(f"longest time without a leader in {name}: {outages[-1]:.2f} s")
            assert [pod.exit_codes for pod in before.values()] == [[0]] * 3
        print(f"longest pause between two writes: {writer.longest_pause():.2f} s")
    assert max(outages) < 1, outages
    assert not zk.hooks()


def scaling(zk: Release, options: str = "") -> None:
    zk.install(f"{zk.backup_options()} {SHARED_NODES} {options}")
    with Writer(zk) as writer:
        zk.follow("--from=cronjob")
        first = zk.servers()[0]
        zk.follow("replicas=5")
        assert zk.ready() == [0, 1, 2, 3, 4]
        writer.check(5)
        assert first.is_ready and not first.exit_codes
        assert "probe failed: ok" not in zk.run("kubectl get events")
        zk.upgrade("--set config.snapCount=500")
        writer.check(5)
        assert first.exit_codes == [0] and len(zk.hooks()) == 1

        zk.await_names()
        report = zk.inside(0, f"quoll doctor {AS_SUPER}")
        print(report)
        assert not re.search("differ|Only some|the settings of|backup|runAlone", report), report

        # The leader is among the servers that leave, and is only an observer in the file of an emptied pod.
        zk.inside(0, f"quoll leader 5 {AS_SUPER}")
        zk.lose_volumes(1, 3)
        writer.check(5)
        zk.upgrade("--set replicas=3")
        writer.check(3)

        # The removed servers return with their old volumes.
        zk.follow("helm rollback")
        writer.check(5)
    _restore(zk, 5)


def scaling_with_tls(zk: Release) -> None:
    issue(zk, "old")
    scaling(zk, TLS)


def _restore(zk: Release, size: int) -> None:
    zk.inside(0, "quoll create /last saved")
    zk.follow("--from=cronjob")
    zk.inside(0, "quoll set /last mistake")
    for step in "maintenance=true", "quoll restore", "--stdin", "before-restore", "maintenance=false":
        zk.follow(step)
    zk.assert_voters(size)
    assert [zk.inside(ordinal, "quoll get /last") for ordinal in range(size)] == ["saved"] * size


def last_release(zk: Release) -> None:
    """Upgrades the last release's chart and image, at first with a wrong value, and rolls back to them."""
    zk.run(f'helm install zk "$RELEASED_CHART" {IMAGE} {SHARED_NODES} --wait')
    secret, image = zk.get("secrets/zk-quoll")["data"], zk.servers()[0].spec["containers"][0]["image"]
    with Writer(zk) as writer:
        zk.run(f"{UPGRADE} --set existingSecret=zk-quoll,config.maxClientCnxns=1k")
        _old_pod_survives_a_wrong_value(zk)
        zk.upgrade("--set config.maxClientCnxns=1000")
        writer.check()
        assert zk.get("secrets/zk-quoll")["data"] == secret
        assert "maxClientCnxns=1000" in zk.inside(0, "cat /conf/zoo.cfg")
        zk.follow("replicas=5")
        writer.check(5)
        zk.run("helm rollback zk 1 --wait --timeout 10m")
        writer.check()
        assert zk.servers()[0].spec["containers"][0]["image"] == image


def server_login(zk: Release) -> None:
    """Servers of the last release's chart that have no login begin to log in to each other, without an outage."""
    zk.run(f'helm install zk "$RELEASED_CHART" {IMAGE} --set serverLogin=none --wait')
    with Writer(zk) as writer:
        zk.refuses(f"{UPGRADE} --set serverLogin=require", "would skip a step")
        zk.follow("serverLogin=$step")
        writer.check()
    assert "quorum.auth.serverRequireSasl=true" in zk.inside(0, "cat /conf/zoo.cfg")


def _old_pod_survives_a_wrong_value(zk: Release) -> None:
    until("the last pod rejects the value", lambda: 2 in zk.servers()[2].exit_codes)
    old = zk.servers()[0]
    old.send(signal.SIGKILL)
    until("the old pod's container ends", lambda: old.exit_codes)
    zk.await_ready(0, 1)
    assert zk.servers()[0] is old and len(old.exit_codes) == 1


def repairs(zk: Release) -> None:
    """A release that never started, a wrong value, and an upgrade and a rollback while a server is down."""
    zk.run('helm install zk "$CHART" --set image.repository=mistyped')
    until("the pods exist", lambda: len(zk.servers()) == 3)
    zk.follow("kubectl delete pods --wait=false")
    with Writer(zk) as writer:
        zk.run(f"{UPGRADE} --set config.maxClientCnxns=1k")
        _old_pod_survives_a_wrong_value(zk)
        zk.follow("helm rollback")
        writer.check()

        zk.break_server(0)
        zk.delete_pod(0)
        zk.await_ready(1, 2)
        others = [zk.servers()[1], zk.servers()[2]]
        zk.refuses(f"{UPGRADE} --set config.maxClientCnxns=90 --no-hooks", "not ready: zk-quoll-0")
        zk.run(f"{UPGRADE} --set backup.keep=7d")
        zk.refuses("helm rollback zk 3", "zk-quoll-members-before")
        assert "Do not stop server 3" in zk.hooks()[-1].log()
        zk.follow("pending-rollback")
        failed = zk.servers()[0]
        zk.follow("updateStrategy=OnDelete")
        zk.await_replacement(failed)
        zk.break_server(0, False)
        writer.check()
        assert all(pod.is_ready for pod in others)
        zk.follow("updateStrategy=RollingUpdate")
        writer.check()
    assert all(pod.spec["containers"][0]["resources"]["limits"]["memory"] == "2Gi" for pod in zk.servers().values())


def disks(zk: Release) -> None:
    """Replaces the volume that the backups read, grows all claims, and reinstalls on them."""
    zk.install(zk.backup_options())
    with Writer(zk) as writer:
        zk.follow("--from=cronjob")
        zk.inside(0, "touch /data/old-disk")
        zk.lose_volumes(0)
        zk.follow("statefulset/zk-quoll --timeout")
        writer.check()
        zk.inside(0, "test ! -e /data/old-disk")
        zk.await_names()
        zk.follow("--from=cronjob")

        before = zk.servers()
        zk.refuses(f"{UPGRADE} --set storage.size=16Gi,replicas=5", "cannot change storage")
        zk.refuses(f"{UPGRADE} {TLS}", "cannot change tls.enabled")
        zk.follow("kubectl patch")
        zk.follow("--cascade=orphan")
        writer.check()
        assert zk.servers() == before
        assert zk.get("persistentvolumeclaims/data-zk-quoll-2")["spec"]["resources"]["requests"]["storage"] == "16Gi"
    secret = zk.get("secrets/zk-quoll")["data"]
    zk.inside(0, "quoll create /kept yes")
    # Helm's own wait for a deletion sometimes fails at once, while the pods are still stopping.
    zk.run("helm uninstall zk")
    until("the servers' pods are gone", lambda: not any(zk.get(f"pods/{pod.name}") for pod in before.values()))
    zk.install()
    assert zk.get("secrets/zk-quoll")["data"] == secret
    assert zk.inside(0, "quoll get /kept") == "yes"


def lost_quorum(zk: Release) -> None:
    """Neither new pods nor emptied ones form a quorum while the only server with data is down."""
    zk.install(SHARED_NODES)
    zk.inside(0, "quoll create /kept yes")
    zk.break_server(0)
    zk.delete_pod(0)
    zk.lose_volumes(1, 2)
    zk.run(f"{UPGRADE} --set replicas=7 --no-hooks")
    until("seven pods exist", lambda: len(zk.servers()) == 7)

    def passes(ordinal: int, probe: str) -> bool:
        return zk.servers()[ordinal].execute("curl", "--fail", f"127.0.0.1:8080/{probe}").returncode == 0

    for ordinal in range(1, 7):
        until(f"pod {ordinal} has started", lambda: passes(ordinal, "startupz"))
        assert passes(ordinal, "livez")
    assert zk.servers()[1].execute("quoll", "ls", "/", "--timeout", "4s").returncode == 6
    assert not any(passes(ordinal, "readyz") for ordinal in range(1, 7))

    zk.break_server(0, False)
    until("the pod with the data has started", lambda: passes(0, "startupz"))
    empty = zk.servers()[1]
    zk.follow("/data/initialize")
    zk.await_replacement(empty)
    until("the first three pods are ready", lambda: zk.ready()[:3] == [0, 1, 2])
    zk.upgrade("")
    zk.assert_voters(7)
    assert zk.inside(6, "quoll get /kept") == "yes"


def own_choices(zk: Release) -> None:
    """An operator's observer stays one, even on a new volume, and a change of clientConfig restarts no pod."""
    zk.install(f"--set replicas=5 {SHARED_NODES}")
    zk.assert_voters(5)
    zk.await_names()
    entry = zk.inside(0, "quoll config | grep ^server.5=").replace("participant", "observer")
    zk.inside(0, f"quoll reconfig {AS_SUPER} -add '{entry}'")
    zk.lose_volumes(4)
    zk.await_ready(*range(5))
    zk.await_names()

    before = zk.servers()
    zk.upgrade(r"--set 'clientConfig.client\.secure=perhaps'")
    for pod in before.values():
        until(f"{pod.name} rejects the new value", lambda: pod.execute("quoll", "ls", "/").returncode == 2)
    zk.delete_pod(4)
    zk.await_ready(*range(5))
    zk.upgrade(r"--set 'clientConfig.client\.secure=false'")
    until("commands work again", lambda: before[0].execute("quoll", "ls", "/").returncode == 0)
    assert all(before[ordinal].is_ready and not before[ordinal].exit_codes for ordinal in range(4))
    assert entry in zk.inside(0, "quoll sync /; quoll config")


def new_ca(zk: Release) -> None:
    issue(zk, "old")
    issue(zk, "new")
    zk.install(TLS)
    assert admits(zk, "new") == [False] * 3
    with Writer(zk) as writer:
        zk.values("trustStore", "trust.yaml")
        zk.follow("--values trust.yaml")
        zk.follow("tls.existingSecret=new-tls")
        assert admits(zk, "old") == admits(zk, "new") == [True] * 3
        zk.run("cp new-client.pem client.pem; cp new-ca.crt trust.pem")
        zk.follow("kubectl replace")
        until("the servers refuse the old CA", lambda: admits(zk, "old") == [False] * 3)
        assert admits(zk, "new") == [True] * 3
        writer.check()


def console(zk: Release) -> None:
    """With mutual TLS, the console shows all servers to the holder of a certificate, and nothing to other callers."""
    def overview() -> Json:
        return json.loads(zk.follow("api/v1/overview"))

    def shows_all_roles() -> bool:
        healthy.update(overview())
        roles = sorted(server["role"] for server in healthy["servers"] if server["isAsked"] and not server["why"])
        return roles == ["follower", "follower", "leader"]

    issue(zk, "old")
    issue(zk, "foreign")
    _upgrade_chart_and_then_image(zk)
    zk.upgrade("--set config.initialRootPermissions=cdrw")
    zk.await_names()
    assert "cdrwa" not in zk.inside(0, "quoll getAcl /")
    issue_for_browser(zk, "old")
    zk.follow("openssl pkcs12")
    zk.variables["NAMESPACE"] = zk.namespace
    subprocess.Popen(["kubectl", "port-forward", "zk-quoll-0", "8080"], env=zk.variables, stdout=subprocess.DEVNULL)
    until("the port is forwarded", lambda: zk.run("ss --listening --tcp --no-header sport 8080"))
    healthy: Json = {}
    until("the console shows all roles", shows_all_roles)
    assert healthy["headline"]["text"] == "Serving with a quorum, and can lose one more server.", healthy
    assert all(server["znodes"] and server["uptimeMs"] for server in healthy["servers"]), healthy

    # These requests use the address in the chart's notes, and the file for the browser.
    (url, address), = re.findall(r"(https://(\S+))", zk.run("helm get notes zk"))
    curl = f"curl --fail-with-body --no-progress-meter --cacert ca.pem --resolve {address}:127.0.0.1"
    browser = f'{curl} --cert-type P12 --cert "console.p12:$(< console.password)"'
    # The page does not wait for an overview that takes long.
    until("the page has the overview", lambda: 'data-overview="{' in zk.run(f"{browser} {url}"))
    names = [server["name"] for server in healthy["servers"]]
    with session_at(zk, 0) as first, session_at(zk, 1) as second, session_at(zk, 2) as third:
        listed = json.loads(zk.run(f"{browser} {url}/api/v1/sessions"))
    found = {session["id"]: (session["server"], session["user"]) for session in listed["sessions"]}
    assert [found.get(each) for each in (first, second, third)] == [(name, "CN=app") for name in names], listed
    assert not listed["unasked"], listed
    for caller in f"{curl} {url}", f"{curl} --cert foreign-client.pem {url}", f"{curl} http://127.0.0.1:8080":
        for topic in "overview", "sessions", "znodes/":
            zk.refuses(f"{caller}/api/v1/{topic}", "requires HTTPS with a trusted client certificate")

    def reports_the_killed_server() -> bool:
        state = overview()
        is_named = any(finding["server"] == names[2] for finding in state["findings"])
        return is_named and state["hasQuorum"] and state["headline"]["weight"] == "warn"

    assert not reports_the_killed_server()
    zk.break_server(2)
    zk.servers()[2].send(signal.SIGKILL)
    until("the console reports the killed server", reports_the_killed_server)
    assert overview()["servers"][2]["role"] == "silent"


def _upgrade_chart_and_then_image(zk: Release) -> None:
    """The chart's settings for TLS reach an installed release, and the last release's image starts with them."""
    zk.run(f'helm install zk "$RELEASED_CHART" {IMAGE} {TLS} --wait')
    image = zk.servers()[0].spec["containers"][0]["image"]
    with Writer(zk) as writer:
        zk.upgrade(f"--set image.tag={image.split(':')[-1]}")
        writer.check()
        assert "admin.portUnification=true" in zk.inside(0, "cat /conf/zoo.cfg")
        zk.upgrade("--set image.tag=")
        writer.check()
    assert zk.servers()[0].spec["containers"][0]["image"] != image
    zk.await_names()


def new_secrets(zk: Release) -> None:
    zk.install()
    password, secret = (zk.inside(0, f"cat /secret/{key}") for key in ("super-password", "session-secret"))
    zk.inside(0, "quoll create /private yes world:anyone:a")
    zk.refuses("""kubectl patch secret zk-quoll --patch '{"stringData": {"session-secret": "new"}}' """, "immutable")
    with Writer(zk) as writer:
        zk.follow("existingSecret=zk-secret-2")
        for ordinal, pod in zk.servers().items():
            assert zk.inside(ordinal, f"quoll get /private {AS_SUPER}") == "yes"
            assert pod.execute("quoll", "get", "/private", "--auth", f"digest:super:{password}").returncode == 1
        zk.follow("sessionSecretUse")
        writer.check()
    assert zk.inside(0, "cat /secret/session-secret") != secret
    assert zk.get("secrets/zk-quoll")


def without_helm(zk: Release) -> None:
    """Applies rendered manifests in Argo CD's order, hook first, in a namespace with quotas."""
    def sync(replicas: int) -> None:
        render = f'helm template zk "$CHART" {IMAGE} {options} --set replicas={replicas}'
        zk.run(f"""
            {render} --show-only templates/member-job.yaml | kubectl create --filename -
            kubectl wait --for=condition=complete --timeout=5m job/zk-quoll-members-before
            kubectl delete job/zk-quoll-members-before
            {render} --no-hooks | kubectl apply --filename -
            """)
        zk.assert_voters(replicas)

    zk.run("""
        kubectl create quota all --hard=limits.cpu=20,limits.memory=8Gi,requests.cpu=2,requests.memory=8Gi
        kubectl create serviceaccount zookeeper
        kubectl create priorityclass coordination --value=1000
        """)
    until("the quota applies", lambda: zk.get("resourcequotas/all")["status"].get("used"))
    zk.follow("generic zk-secret ")
    options = zk.values("priorityClassName", "pods.yaml") + " --set existingSecret=zk-secret,metrics.enabled=true"
    options += f" {SHARED_NODES}"
    sync(5)
    pod, other = zk.servers()[0], zk.servers()[1].address
    assert (pod.spec["priority"], pod.spec["serviceAccountName"]) == (1000, "zookeeper")
    assert len(zk.get("pods?labelSelector=team=platform")["items"]) == 5
    assert zk.inside(0, "printenv TZ") == "Europe/Paris"

    # Other pods reach the metrics, but neither the admin server nor reconfig.
    assert "znode_count" in zk.inside(0, f"curl --silent {other}:7000/metrics")
    assert pod.execute("curl", f"{other}:8080/commands").returncode == 7
    assert pod.execute("quoll", "reconfig", "-remove", "3").returncode == 1
    sync(3)
    assert pod.is_ready


# The longest come first.
ALL = [
    new_secrets, scaling_with_tls, scaling, last_release, server_login, repairs, new_ca, console, disks, lost_quorum,
    own_choices, without_helm]
