#!/bin/bash
# Package the Helm chart with the version of the published program: build.sh [DIRECTORY [PROGRAM]]. It prints its name.
# IMAGE_REPOSITORY becomes the default of image.repository.
set -euo pipefail
here=$(dirname "$(readlink -f "$0")")
source=$(readlink -f "$here/../..")
target=${1:-$source/artifacts/package}
program=${2:-$source/artifacts/publish/Quoll.Cli/release/quoll}
work=$(mktemp --directory)
trap 'rm -rf "$work"' EXIT

version=$("$program" --version | cut --delimiter=+ --fields=1)
cp --archive "$here/quoll" "$work"
[ -z "${IMAGE_REPOSITORY:-}" ] ||
  sed -i "/^  # Required: where you have pushed/d; s|^  repository: \"\"|  repository: \"$IMAGE_REPOSITORY\"|" \
    "$work/quoll/values.yaml"
helm package "$work/quoll" --version "$version" --app-version "$version" --destination "$target" > /dev/null
echo "$target/quoll-$version.tgz"
