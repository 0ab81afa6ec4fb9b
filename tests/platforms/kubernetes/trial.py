"""Tries the Helm chart on a real control plane. Run it in ../cage.sh, as tests/tiers/platforms-kubernetes.sh does."""
import argparse
import logging
import os
import platform
import socket
import sys
import time
import traceback
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import scenarios
from commands import background
from control_plane import ControlPlane
from kubelet import Kubelet
from manual import Manual
from release import REGISTRY, Release

ARCHITECTURE = "arm64" if platform.machine() == "aarch64" else "amd64"


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("current", type=Path, help="the folder with the image and the chart")
    parser.add_argument("released", type=Path, help="such a folder of the last release")
    parser.add_argument("logs", type=Path, help="a new folder for the logs")
    parser.add_argument("scenarios", nargs="*", default=list(scenarios.ALL), help=", ".join(scenarios.ALL))
    arguments = parser.parse_args()
    if unknown := set(arguments.scenarios) - set(scenarios.ALL):
        parser.error(f"there is no scenario {', '.join(unknown)}; choose from {', '.join(scenarios.ALL)}")
    if any(name != "lo" for _, name in socket.if_nameindex()) and os.getppid() != 1:
        parser.error("run this in tests/platforms/cage.sh, because it changes the network")
    return arguments


def only_file(folder: Path, pattern: str) -> Path:
    file, = folder.resolve().glob(pattern)
    return file


def passes(release: Release) -> bool:
    name, began = release.namespace, time.monotonic()
    try:
        scenarios.ALL[name](release)
    except Exception as error:
        states = {pod.name: pod.state for pod in release.kubelet.pods(name)}
        print(f"failed {name}: {error}\n{traceback.format_exc()}pods: {states}\nlogs: {release.kubelet.plane.logs}")
        return False
    finally:
        release.run("kubectl delete statefulsets --all --wait=false")
    print(f"passed {name} in {time.monotonic() - began:.0f} s")
    return True


def main() -> int:
    arguments, work, manual = parse(), Path("/run/kubernetes"), Manual()
    os.umask(0o022)
    work.mkdir()
    arguments.logs.mkdir(parents=True)
    logging.basicConfig(filename=arguments.logs / "clients.log", format="%(asctime)s %(message)s")
    plane = ControlPlane(work, arguments.logs.resolve())
    plane.start()
    kubelet, charts = Kubelet(plane), {}
    for variable, folder in ("RELEASED_CHART", arguments.released), ("CHART", arguments.current):
        kubelet.load(only_file(folder, f"quoll-*-{ARCHITECTURE}.oci.tar"), REGISTRY)
        charts[variable] = str(only_file(folder, "quoll-*.tgz"))
    background(kubelet.serve)

    releases = {name: Release(name, kubelet, manual, charts) for name in arguments.scenarios}
    # This scenario measures times and drains nodes, so it runs alone.
    results = [passes(releases.pop("restarts"))] if "restarts" in releases else []
    with ThreadPoolExecutor(max_workers=5) as pool:
        results += pool.map(passes, releases.values())
    if sum(results) == len(scenarios.ALL) and manual.unused:
        print("failed to run these blocks of the manual:", *manual.unused, sep="\n")
        return 1
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
