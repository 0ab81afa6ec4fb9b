#!/bin/bash
# Tries the image in Podman: run.sh ARCHIVE [SCENARIO...]. The scenarios are the functions scenario_* in the files
# beside this one. For the scenario "upgrade", RELEASED_FILES names a folder with the last release's Debian package.
# Podman runs in the cage, and keeps its files in memory. Exit code 77 means that this machine cannot provide the cage.
set -euE -o pipefail
here=$(dirname "$(realpath "$0")")
[ $# -gt 0 ] || { echo "Usage: run.sh ARCHIVE [SCENARIO...]" >&2; exit 2; }
[ "$1" = --caged ] || exec "$here/../cage.sh" "$0" --caged "$@"
archive=$(realpath "$2") scenarios=("${@:3}")
. "$here/podman.sh"
. "$here/official.sh"
. "$here/bitnami.sh"
. "$here/restricted.sh"
. "$here/ensembles.sh"
[ ${#scenarios[@]} -gt 0 ] || mapfile -t scenarios < <(compgen -A function scenario_ | sed s/^scenario_//)

# Usage: play SCENARIO
play() {
  trap 'echo "${BASH_SOURCE[0]##*/}:$LINENO, called at line ${BASH_LINENO[0]}: $BASH_COMMAND" >&2' ERR
  mkdir "/run/scenario-$1"
  cd "/run/scenario-$1"
  "scenario_$1"
}

set_up_podman
load_image
status=0
for scenario in "${scenarios[@]}"; do
  SECONDS=0
  # As a job, because bash ignores errors inside a function that is called as a condition.
  play "$scenario" &> /run/output &
  if wait $!; then
    echo "passed $scenario (${SECONDS}s)"
  else
    status=1
    echo "failed $scenario (${SECONDS}s)"
    tail --lines=25 /run/output
    podman ps --all --quiet | xargs --no-run-if-empty podman logs --names --tail 20 2>&1
  fi
  podman rm --all --force --time 0 > /dev/null
  podman volume rm --all > /dev/null
done
exit "$status"
