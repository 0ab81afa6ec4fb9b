#!/usr/bin/env bash
# Builds a release of the current commit, and tries it. RELEASING.md describes it; packaging/release has the steps.
set -euo pipefail
cd "$(dirname "$0")"

usage() {
  cat <<END
Usage:
  ./release.sh [TAG]       builds and tries all files of a release, in artifacts/release/VERSION; publishes nothing
  ./release.sh --version   prints the version of this commit; its tag is vVERSION

It first audits the dependencies, and runs "./test.sh full" unless that has passed on this commit in this checkout.
A release needs Debian 12 on x64, root rights, the .NET SDK, Node.js 26, and micromamba. It installs missing Debian
packages.

It builds in a temporary clone of the checkout's file:// URL, and links the program for amd64 and arm64 against glibc
2.28. The libraries are tried in a second clone, where the built packages replace their sources.

The files and their trials, which also check each file's version:
  quoll-VERSION-linux-amd64.tar.gz
      With glibc 2.28 and OpenSSL 1.1.1, the program runs single servers, backups, and an ensemble from quoll init
      that loses its leader. That C library has each function that Quoll imports. Under systemd, the archive is
      installed, upgraded from one that has the last release's program, and removed, and follows the checklist.
  quoll-VERSION-linux-arm64.tar.gz
      The same program trials under qemu, with glibc 2.28 and OpenSSL 3. Its other files are compared with those for
      amd64.
  Quoll.Tool.VERSION.nupkg
      After dotnet tool install, it serves a client, before and after a restart.
  the other Quoll.*.nupkg
      A new user's program, the lock provider and the integrations' samples use real servers. A service also builds and
      runs with the commit as a git submodule.
  quoll_VERSION_amd64.deb
      Under systemd, it is installed, serves, makes a backup, upgrades the last release, takes over from Debian's
      ZooKeeper, and is purged.
  quoll_VERSION_arm64.deb
      It has the archive's program. Its other files are compared with those for amd64.
  quoll-VERSION-amd64.oci.tar, compose.yaml
      Podman loads the image, and runs single servers and ensembles, also without privileges. It builds another image
      from it.
  quoll-VERSION-arm64.oci.tar
      Under qemu, its program serves a client with the image's libraries.
  quoll-VERSION.oci.tar
      It contains exactly those two images, and a registry serves the right one for each processor.
  quoll-VERSION.tgz
      Helm installs and upgrades the chart with that image, on a Kubernetes cluster with real nodes.
  SHA256SUMS
      The checksums. Nothing is signed.
  DEPENDENCIES.md
      The dependencies with their licences, from the native compiler's inputs, NuGet's metadata, the console's lock file
      and the image's Debian packages.
  NOTICES.txt
      The notices of the works that the program contains. The build writes it beside the program, and the archive, the
      package and the image include it.
END
}

refuse() {
  echo "release.sh: $1" >&2
  exit 2
}

case $#:${1-} in
  1:-h | 1:--help) usage; exit 0 ;;
  0: | 1:--version | 1:[!-]*) ;;
  *) usage >&2; exit 2 ;;
esac
command -v dotnet > /dev/null || refuse "install the .NET 11 SDK, and put dotnet on the PATH"
export DOTNET_NOLOGO=1
version=$(dotnet msbuild src/Version.props -target:SetPackageVersion -getProperty:PackageVersion)
[ "${1-}" != --version ] || { echo "$version"; exit 0; }

. packaging/release/names.sh
[ -z "${IMAGE_REPOSITORY:-}" ] || rule=$(check_repository IMAGE_REPOSITORY) || refuse "$rule"
[ -e .git ] || refuse "a release needs a git clone, because the version counts the commits"
changes=$(git status --porcelain --untracked-files=normal)
[ -z "$changes" ] || refuse "commit or remove these changes first:"$'\n'"$changes"
[ "$(git rev-parse --is-shallow-repository)" = false ] || refuse "this clone is shallow: run git fetch --unshallow"
for tag in "$@" $(git tag --points-at HEAD 'v[0-9]*') $(git tag --list "v$version"); do
  [ "$tag" = "v$version" ] || refuse "the tag $tag does not match this commit's version, $version"
  [ -n "$(git tag --points-at HEAD "$tag")" ] || refuse "this commit does not have the tag $tag"
done
release=$PWD/artifacts/release/$version
[ ! -e "$release" ] || refuse "$release exists already: remove it to build it again"
[ "$(id -u)" -eq 0 ] || refuse "the trials install packages in namespaces, which needs root rights"
command -v micromamba > /dev/null || refuse "install micromamba, which fetches glibc 2.28, Helm and Kubernetes"
[[ $(node --version 2> /dev/null) =~ ^v([0-9]+) && ${BASH_REMATCH[1]} -ge 26 ]] ||
  refuse "install Node.js 26, which the console's tests need"
[ "$(uname -m)" = x86_64 ] || refuse "a release is built on x64, also its files for arm64"

. tests/tiers/common.sh
. tests/tiers/packages.sh

install "${compilers[@]}" clang lld llvm libgcc-12-dev-arm64-cross binutils jq python3 qemu-user
install adduser apache2-utils curl docker-registry iproute2 openssl procps skopeo systemd systemd-container unzip
install_from_conda helm kubernetes-helm
[ ! -s "$logs/left-out" ] || refuse "cannot continue without $(cat "$logs/left-out")"

# Only committed files reach the clone. The packages name its origin, if that is on the web.
git -c advice.detachedHead=false clone --quiet "file://$PWD" "$logs/quoll"
if origin=$(git config remote.origin.url); then
  git -C "$logs/quoll" remote set-url origin "$origin"
fi

# An advisory stops the release, so the audit comes before the long steps.
"$logs/quoll/packaging/release/audit.sh"

# CI runs only a selection of the tests. A pass of this commit in this checkout is not repeated.
if ! grep --quiet --no-messages --line-regexp "$(git rev-parse HEAD)" "$full_pass"; then
  CI=true ./test.sh full || refuse "a release needs a pass of ./test.sh full"
fi

# ./test.sh runs the analyzers.
export RunAnalyzers=false MSBUILDDISABLENODEREUSE=1

rm -rf "$release.untried"
"$logs/quoll/packaging/release/build.sh" "$release.untried" "$version"
report "all files are built"

# Both kinds of trials always run, so that one attempt shows all failures. With CI=true, a trial cannot be left out.
unset QUOLL_{IMAGE,PACKAGE,KUBERNETES}_SCENARIOS
status=0
"$logs/quoll/packaging/release/try.sh" "$release.untried" "$version" || status=$?
report "the trials of the programs and libraries have ended with exit code $status"
CI=true QUOLL_RELEASE=$release.untried ./test.sh platforms || status=$?
if [ "$status" -ne 0 ]; then
  echo "release.sh: a trial has failed; the files are in $release.untried" >&2
  exit "$status"
fi
mv "$release.untried" "$release"
report "all files have passed their trials, and are in $release"
