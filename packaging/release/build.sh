#!/bin/bash
# Build all files of a release: build.sh DIRECTORY VERSION. release.sh runs this in a new clone.
set -euo pipefail
release=$(realpath --canonicalize-missing "$1") version=$2
cd "$(dirname "$0")/../.."
mkdir -p "$release"
SOURCE_DATE_EPOCH=$(git log -1 --format=%ct)
export SOURCE_DATE_EPOCH
options=(--configuration Release --verbosity quiet -maxcpucount:1)

# The libraries have a build directory of their own, and use the processor that the other steps leave idle.
trap wait EXIT
dotnet pack "${options[@]}" --output "$release" &
packing=$!
declare -A programs
for architecture in amd64 arm64; do
  programs[$architecture]=$(packaging/portable/build.sh $architecture)
  packaging/deb/build.sh "$release" "${programs[$architecture]}"
  packaging/image/build.sh "$release" "${programs[$architecture]}"
done
packaging/release/runtime.sh "${programs[amd64]}"
dotnet pack src/Quoll.Cli "${options[@]}" -p:AsTool=true --output "$release"
packaging/image/combine.sh "$release" "$version"
packaging/helm/build.sh "$release" "${programs[amd64]}"
cp packaging/image/compose.yaml "${programs[amd64]%/*}/NOTICES.txt" "$release"
wait "$packing"

packaging/release/dependencies.py "$release"
for program in "${programs[@]}"; do
  packaging/archive/build.sh "$release" "$program" "$release/DEPENDENCIES.md"
done
cd "$release"
sums=$(sha256sum -- *)
echo "$sums" > SHA256SUMS
