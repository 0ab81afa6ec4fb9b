#!/usr/bin/env bash
# Usage: tests/systems/serves.sh PROGRAM VERSION
# Checks that an installed program has this version, serves a client, and keeps its data across a restart.
set -euo pipefail
. "$(dirname "$0")/steps.sh"
program=("$(realpath --no-symlinks "$1")") version=${2//./\\.} stop_signal=TERM
desk=$(mktemp -d)
trap 'end_programs; rm -rf "$desk"' EXIT
cd "$desk"

prints "^$version(\\+|\$)" run "${program[@]}" --version
choose_ports
configure
serve server
prints Created quoll create /kept yes
stop server
serve server
prints '^yes$' quoll get /kept
prints "quoll-$version, built on 2" curl --silent --noproxy '*' "http://127.0.0.1:$((port + 1))/commands/srvr"
echo version | prints "^quoll $version\$" quoll shell
stop server
echo "$1 has the version $2, and has served a client"
