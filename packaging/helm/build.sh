#!/bin/bash
# Package the Helm chart with the version of the published program: build.sh [DIRECTORY [PROGRAM]]. It prints its name.
set -euo pipefail
here=$(dirname "$(readlink -f "$0")")
source=$(readlink -f "$here/../..")
target=${1:-$source/artifacts/package}
program=${2:-$source/artifacts/publish/Quoll.Cli/release/quoll}

version=$("$program" --version | cut --delimiter=+ --fields=1)
helm package "$here/quoll" --version "$version" --app-version "$version" --destination "$target" > /dev/null
echo "$target/quoll-$version.tgz"
