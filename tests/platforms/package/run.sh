#!/bin/bash
# Runs a scenario of scenarios.sh on a newly booted Debian: run.sh DEBIAN PACKAGE RELEASED_PACKAGE SCENARIO
# DEBIAN is the result of debian.sh. An archive lies beside each package. Run this in the root of the checkout.
set -euo pipefail
umask 022
files=$(mktemp --directory)
trap 'rm -rf "$files"' EXIT
chmod 755 "$files"
mkdir -p "$files"/{waiting,shown,samples,quoll/{new,old}}
cp "$2" "$files/quoll/new"
cp "$3" "$files/quoll/old"
cp --recursive --parents tests/{platforms,Quoll.Interop/Manual} packaging/service/zoo.cfg docs/operate "$files/quoll"
if [[ $4 == archive* ]]; then
  cp "${2%/*}"/quoll-*-linux-"$(dpkg --print-architecture)".tar.gz "$files/quoll/new"
  cp "${3%/*}"/quoll-*-linux-"$(dpkg --print-architecture)".tar.gz "$files/quoll/old"
  [ -z "${QUOLL_APACHE_39_JARS:-}" ] || install -D --mode=644 -t "$files/jars" "$QUOLL_APACHE_39_JARS"/*.jar
fi
[ "$4" != s3 ] || cp "$(command -v minio)" "$files"

# The manual builds the package in the command that installs it. Here, it must install the given one.
printf '#!/bin/sh\nls /mnt/quoll/new/*.deb\n' | install -D /dev/stdin "$files/quoll/packaging/deb/build.sh"
python3 tests/platforms/package/blocks.py "$files" docs/start/{install,migration}.md \
  docs/operate/{checklist,security,upgrade}.md

timeout 15m tests/platforms/cage.sh tests/platforms/boot.sh "$1" "$files" \
  bash /mnt/quoll/tests/platforms/package/scenarios.sh "$4"
[ ! -s "$files/differences" ] || { cat "$files/differences" >&2; exit 1; }
