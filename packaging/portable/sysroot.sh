#!/bin/bash
# Usage: sysroot.sh amd64|arm64
# Prints a folder with glibc 2.28, the C library of RHEL 8, for that processor. The first call fetches it.
set -euo pipefail
case $* in
  amd64) package=sysroot_linux-64 ;;
  arm64) package=sysroot_linux-aarch64 ;;
  *) echo "Usage: sysroot.sh amd64|arm64" >&2; exit 2 ;;
esac
prefix=$(realpath "$(dirname "$0")/../..")/artifacts/portable/$1/glibc
if [ ! -e "$prefix/complete" ]; then
  command -v micromamba > /dev/null || { echo "sysroot.sh: install micromamba, which fetches glibc" >&2; exit 2; }
  micromamba create --yes --quiet --prefix "$prefix" --override-channels --channel conda-forge "$package=2.28" >&2
  touch "$prefix/complete"
fi
realpath --canonicalize-existing "$prefix"/*-conda-linux-gnu/sysroot
