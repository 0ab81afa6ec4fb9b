"""The search sample as Deployments, with the manual's probes, beside a Service that has the leader's name."""

import json
import threading
import time
import urllib.request
from concurrent.futures import Future, ThreadPoolExecutor

import yaml
from cluster import Json, Pod
from commands import background, until
from release import Release

ROLES = {"master": ["master", "$(POD)"]} | {f"part{part}": ["index", "$(POD)", f"{part}"] for part in (1, 2, 3)}
FRONT_NODE = "node-4"


def deployment(zk: Release, name: str, role: list[str]) -> Json:
    """The sample and .NET come from a volume, and Quoll's image supplies the system's libraries."""
    server, pod = zk.servers()[0].spec, yaml.safe_load(zk.block("livenessProbe"))
    labels = {"app": name}
    pod["containers"][0] |= {key: server["containers"][0][key] for key in ("image", "securityContext")} | {
        "command": ["/app/dotnet/dotnet", "/app/search/SearchCluster.dll", *role, "--connect", zk.address()],
        "env": [
            {"name": "POD", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}},
            {"name": "Urls", "value": "http://0.0.0.0:8080"},
            {"name": "LD_LIBRARY_PATH", "value": "/app/dotnet"},
        ],
        "volumeMounts": [{"name": "app", "mountPath": "/app"}],
    }
    nodes = {"key": "kubernetes.io/hostname", "operator": "In" if name == "web" else "NotIn", "values": [FRONT_NODE]}
    required = "requiredDuringSchedulingIgnoredDuringExecution"
    pod |= {
        "securityContext": server["securityContext"],
        "volumes": [{"name": "app", "persistentVolumeClaim": {"claimName": "app"}}],
        "affinity": {
            "nodeAffinity": {required: {"nodeSelectorTerms": [{"matchExpressions": [nodes]}]}},
            "podAntiAffinity": {required: [{"topologyKey": nodes["key"], "labelSelector": {"matchLabels": labels}}]},
        },
    }
    template = {"metadata": {"labels": labels}, "spec": pod}
    spec = {"replicas": 1 if name == "web" else 2, "selector": {"matchLabels": labels}, "template": template}
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name}, "spec": spec}


def pods_of(zk: Release, name: str) -> list[Pod]:
    return [pod for pod in zk.cluster.pods(zk.namespace) if pod.labels.get("app") == name and pod.is_ready]


def ask(address: str) -> tuple[float, Json]:
    began, http = time.monotonic(), urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with http.open(f"http://{address}:8080/search?q=session+timeout", timeout=60) as response:
        return time.monotonic() - began, json.load(response)


def search_cluster(zk: Release) -> None:
    """No query fails or lacks a part in a rolling update, or when the master's node loses power."""

    def keep_asking() -> None:
        with ThreadPoolExecutor(max_workers=200) as pool:
            while not stopped.wait(0.2):
                queries.append(pool.submit(ask, web))

    def check(event: str) -> None:
        results = [query.result() for query in list(queries)]
        queries.clear()
        assert all(answer["hits"] == hits and not answer["missing"] for _, answer in results), results
        print(f"search, {event}: {len(results)} queries, the longest {max(wait for wait, _ in results):.1f} s")

    zk.install()
    zk.await_names()
    zk.claim_folder("app", zk.variables["PROGRAMS"])
    items = [deployment(zk, name, role) for name, role in (ROLES | {"web": ["web", "8080"]}).items()]
    (zk.folder / "search.json").write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": items}))
    await_all = "for name in $(kubectl get deployments --output name); do kubectl rollout status $name; done"
    zk.run("kubectl create --filename search.json; kubectl expose deployment/master --port 80 --target-port 8080")
    zk.run(await_all)
    web, stopped = pods_of(zk, "web")[0].address, threading.Event()
    until("an answer is complete", lambda: not ask(web)[1]["missing"])
    hits = ask(web)[1]["hits"]
    queries: list[Future[tuple[float, Json]]] = []
    background(keep_asking)
    try:
        for name in ROLES:
            zk.run(f"kubectl rollout restart deployment/{name}; kubectl rollout status deployment/{name}")
        until("the old pods have gone", lambda: len(zk.get("pods?labelSelector=app")["items"]) == 9)
        check("a rolling update")
        leader = ask(web)[1]["master"]
        (node,) = (pod.spec["nodeName"] for pod in pods_of(zk, "master") if pod.name == leader)
        zk.cluster.power_off(node)
        until("Kubernetes notices the dead node", lambda: not zk.cluster.is_ready(node))
        assert ask(web)[1]["master"] != leader
        check("the death of the master's node")
    finally:
        stopped.set()
