"""Tries the Helm chart on real nodes. Run it in ../cage.sh, as tests/tiers/platforms-kubernetes.sh does."""
import argparse
import logging
import os
import platform
import sys
import time
import traceback
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import failures
import scenarios
import services
from cluster import Cluster
from manual import Manual
from release import Release

ARCHITECTURE = "arm64" if platform.machine() == "aarch64" else "amd64"

# These scenarios measure times, or stop nodes.
ALONE = [scenarios.restarts, *failures.OF_NODES, services.search_cluster]
ALL = {scenario.__name__.replace("_", "-"): scenario for scenario in [*ALONE, *scenarios.ALL, *failures.OF_PODS]}


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("current", type=Path, help="the folder with the image and the chart")
    parser.add_argument("released", type=Path, help="such a folder of the last release")
    parser.add_argument("programs", type=Path, help="the folder with the built clients and the search sample")
    parser.add_argument("work", type=Path, help="a new folder for the cluster")
    parser.add_argument("logs", type=Path, help="a new folder for the logs")
    parser.add_argument("scenarios", nargs="*", default=list(ALL), help=", ".join(ALL))
    arguments = parser.parse_args()
    if unknown := set(arguments.scenarios) - set(ALL):
        parser.error(f"there is no scenario {', '.join(unknown)}; choose from {', '.join(ALL)}")
    return arguments


def only_file(folder: Path, pattern: str) -> Path:
    file, = folder.resolve().glob(pattern)
    return file


def passes(release: Release) -> bool:
    name, began = release.namespace, time.monotonic()
    try:
        ALL[name](release)
    except Exception as error:
        states = {pod.name: pod.state for pod in release.cluster.pods(name)}
        print(f"failed {name}: {error}\n{traceback.format_exc()}pods: {states}\nlogs: {release.cluster.logs}")
        return False
    finally:
        release.remove()
    print(f"passed {name} in {time.monotonic() - began:.0f} s")
    return True


def main() -> int:
    arguments, manual = parse(), Manual()
    os.umask(0o022)
    arguments.logs.mkdir(parents=True)
    logging.basicConfig(filename=arguments.logs / "clients.log", format="%(asctime)s %(message)s")
    folders = {"RELEASED_CHART": arguments.released, "CHART": arguments.current}
    images = [only_file(folder, f"quoll-*-{ARCHITECTURE}.oci.tar") for folder in folders.values()]
    variables = {variable: str(only_file(folder, "quoll-*.tgz")) for variable, folder in folders.items()}
    variables["PROGRAMS"] = str(arguments.programs.resolve())
    cluster = Cluster(arguments.work.resolve(), arguments.logs.resolve(), images)

    releases = [Release(name, cluster, manual, variables) for name in arguments.scenarios]
    results = [passes(release) for release in releases if ALL[release.namespace] in ALONE]
    with ThreadPoolExecutor(max_workers=4) as pool:
        results += pool.map(passes, [release for release in releases if ALL[release.namespace] not in ALONE])
    if sum(results) == len(ALL) and manual.unused:
        print("failed to run these blocks of the manual:", *manual.unused, sep="\n")
        return 1
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
