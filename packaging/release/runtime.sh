#!/bin/bash
# Usage: runtime.sh PROGRAM
# Fails if the native program reports a runtime that lacks the latest patch. NuGet has no advisories for the runtime.
set -euo pipefail
program=("$(realpath "$1")") stop_signal=TERM
cd "$(dirname "$0")/../.."
. tests/systems/steps.sh
patch=$(dotnet msbuild src/Quoll.Cli -getProperty:DotNetPatch)
desk=$(mktemp -d)
trap 'end_programs; rm -rf "$desk"' EXIT
cd "$desk"

choose_ports
configure admin.enableServer=true
serve server
runtime=$(curl --silent --fail --noproxy '*' "http://127.0.0.1:$((port + 1))/commands/envi" |
  jq --raw-output '.["java.compiler"] | ltrimstr(".NET ")')
stop server
[[ $runtime == [0-9]* ]] || fail "runtime.sh: the program reports no runtime, but '$runtime'"

# With a tilde, a preview sorts before its release.
printf '%s\n' "$patch" "$runtime" | tr - '~' | sort --version-sort --check=quiet ||
  fail "runtime.sh: the program contains the runtime $runtime, but the latest patch is $patch"
echo "$1 contains the runtime $runtime"
