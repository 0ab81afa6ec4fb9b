#!/usr/bin/env bash
# Runs the tests. docs/internals/testing.md and tests/README.md describe the tiers; tests/tiers has their steps.
set -euo pipefail
cd "$(dirname "$0")"

usage() {
  cat <<END
Usage:
  ./test.sh           the tier server: the quick unit tests, and real servers with failovers and crashes
  ./test.sh quick     only those unit tests; needs only the .NET SDK
  ./test.sh FOLDER... [OPTION...]
                      folders of tests/Quoll.Interop, such as Shell, or classes, such as Ensembles.KillTests; the
                      options are the test runner's
  ./test.sh lint      the format and the layout of the code, and the linters of scripts and workflows
  ./test.sh features  the simulator, and tests that reach each part of the product; CI runs it after server and lint
  ./test.sh extended  the other tests: the long ones, and the repetitions on Apache's server
  ./test.sh full      the tiers server, lint, features and extended; a release requires it
  ./test.sh [--no-build] TIER...
                      some of those four; with --no-build, they test what the previous run has built
  ./test.sh install   only installs the Debian packages of those four
  ./test.sh systems   the program for Windows, arm64 and old processors, in emulators; needs Debian 12 on x64
  ./test.sh apache39  mixed ensembles, data directories and replies beside Apache 3.9.4; also needs micromamba
  ./test.sh applications
                      Hadoop's elector, Flink and Spark through failovers, and Patroni and stunnel through a renewal
                      and a revocation, on three servers from "quoll init"; needs root rights and micromamba
  ./test.sh faults [--minutes N] [--seed N]
                      random faults on real servers, for 10 minutes each among Quoll's, among embedded ones, beside the
                      last release, beside Apache 3.9.4, and under scheduled jobs; needs root rights and micromamba
  ./test.sh platforms [image] [package] [kubernetes] [guest]
                      the image in Podman, the package and the archive under systemd, the chart on real Kubernetes
                      nodes, and the image in Docker under qemu; needs Debian 12, root rights and micromamba
  ./test.sh bench [STEP...]
                      the work for a request against the last release's, and a brief run of each benchmark
  ./test.sh nightly [--minutes N] [--seed N]
                      systems, apache39, applications, faults, platforms, bench, the manual's builds, an upgrade
                      and ClickHouse; then 60 minutes of the simulator and the fuzzers, and the memory search; all
                      mutants run meanwhile

On Debian or Ubuntu, a tier first installs the packages that it needs, without starting or enabling their services.
The last lines list what was left out, and what failed. With CI=true, leaving anything out is a failure.
The logs and the time of each test are kept in artifacts/tests.
END
}

refuse() {
  echo "test.sh: $1" >&2
  usage >&2
  exit 2
}

case " $* " in *" -h "* | *" --help "*) usage; exit 0 ;; esac
tier=${1:-server}
[ $# -eq 0 ] || shift
case $tier in
  quick | full | install | systems | apache39 | applications)
    [ $# -eq 0 ] || refuse "the $tier tier takes no arguments"
    ;;
  server | lint | features | extended) ;;
  --no-build) [[ ${1:-} =~ ^(server|lint|features|extended)$ ]] || refuse "--no-build needs the name of a tier" ;;
  faults | platforms | bench | nightly) ;;
  [[:upper:]]*)
    set -- "$tier" "$@"
    tier=folders
    ;;
  *) refuse "there is no tier '$tier'" ;;
esac
command -v dotnet > /dev/null || { echo "test.sh: install the .NET 11 SDK, and put dotnet on the PATH" >&2; exit 2; }

. tests/tiers/common.sh
if [ "$tier" = --no-build ]; then keep_logs_in "artifacts/tests/$1"; else keep_logs_in "artifacts/tests/$tier"; fi
case $tier in
  quick) . tests/tiers/quick.sh ;;
  folders) . tests/tiers/folders.sh "$@" ;;
  full)
    tested=$(clean_commit)
    . tests/tiers/full.sh server lint features extended
    ;;
  install)
    . tests/tiers/packages.sh
    obstacle=$(why_no_installation)
    [ -z "$obstacle" ] || refuse "no packages can be installed, because $obstacle"
    install "${compilers[@]}"
    install "${all_packages[@]}"
    ;;
  systems) . tests/tiers/systems.sh ;;
  apache39) . tests/tiers/apache39.sh ;;
  applications) . tests/tiers/applications.sh ;;
  faults)
    read_budget 10 "$@"
    . tests/tiers/faults.sh "$seed" $((minutes * 60)) artifacts/faults
    ;;
  platforms) . tests/tiers/platforms.sh ;;
  bench) . tests/tiers/bench.sh ;;
  nightly) . tests/tiers/nightly.sh ;;
  *) . tests/tiers/full.sh "$tier" "$@" ;;
esac
finish
if [ "$tier" = full ] && is_whole_pass && [ "$tested" = "$(clean_commit)" ]; then echo "$tested" > "$full_pass"; fi
