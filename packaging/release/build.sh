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
dotnet publish src/Quoll.Cli "${options[@]}" -p:PublishReadyToRun=false
dotnet pack src/Quoll.Cli "${options[@]}" -p:AsTool=true --output "$release"
packaging/deb/build.sh "$release"
packaging/image/build.sh "$release"
cp packaging/image/compose.yaml "$release"
packaging/helm/build.sh "$release"
wait "$packing"

packaging/release/dependencies.py "$release"
tar --create --gzip --file="$release/quoll-$version-linux-$(dpkg --print-architecture).tar.gz" \
  --numeric-owner --owner=0 --group=0 --mtime="@$SOURCE_DATE_EPOCH" LICENSE \
  --directory=artifacts/publish/Quoll.Cli/release quoll --directory="$release" DEPENDENCIES.md NOTICES.txt
cd "$release"
sums=$(sha256sum -- *)
echo "$sums" > SHA256SUMS
