#!/bin/bash
# Try the programs and libraries of a release, outside the checkout: try.sh DIRECTORY VERSION. The tests are those of
# the last commit. "./test.sh platforms" has the longer trials of the archive, the package, the image and the chart.
set -euo pipefail
release=$(realpath "$1") version=$2
cd "$(dirname "$0")/../.."
. tests/tiers/common.sh

# Classes of tests/Quoll.Interop, or beginnings of their tests' names.
trials=(
  Packages.VersionTests Packages.DebianPackageTests.The_commands
  Helm.ChartTests.The_linter Docs.PackageVersionTests Docs.PackageTests.The_program Docs.RuntimeTests.A_program
  Docs.SubmoduleTests Ensembles.LockProviderTests Frameworks.{Akka,Aspire,Gateway,Orleans,TracedRetries}Tests
)

fail() {
  echo "try.sh: $1" >&2
  exit 1
}

# The machine's cache may have other builds of Quoll. This one has all its other packages.
use_own_cache() {
  local cache
  cache=$(dotnet nuget locals global-packages --list --force-english-output | sed -n 's/^global-packages: //p')
  export NUGET_PACKAGES=$logs/packages
  mkdir -p "$cache" "$NUGET_PACKAGES"
  find "$cache" -mindepth 1 -maxdepth 1 ! -name 'quoll.*' -exec ln --symbolic --target-directory="$NUGET_PACKAGES" {} +
}

try_programs() {
  tar --extract --file="$release/quoll-$version-linux-amd64.tar.gz" --directory="$logs" quoll
  tests/systems/serves.sh "$logs/quoll" "$version"
  dotnet tool install Quoll.Tool --version "$version" --tool-path "$logs/tool" --source "$release" > /dev/null
  tests/systems/serves.sh "$logs/tool/quoll" "$version"
  tests/release/files.sh "$release" "$version"
  tests/release/publish.sh "$release" "$version"
}

# Usage: try_with_old_libraries ARCHITECTURE CONDA_PLATFORM OPENSSL_VERSION
try_with_old_libraries() {
  local folder=$PWD/artifacts/systems/portable-$1
  micromamba create --yes --quiet --prefix "$folder/openssl" --override-channels --channel conda-forge \
    --platform "$2" --no-deps "openssl=$3"
  tar --extract --file="$release/quoll-$version-linux-$1.tar.gz" --directory="$folder" quoll
  tests/systems/run.sh "portable-$1"
}

package_of() { sed -E 's/^Quoll\.(Core|Storage|Hosting|Server|Tools|Admin)$/Quoll.Internal.\1/' <<< "$1"; }

# The tests and samples get the release's packages in place of the libraries' sources, and the release's program.
build_tests() {
  local library package sample
  for library in "${libraries[@]}"; do
    rm -r "src/${library:?}"
    package="<PackageReference Include=\"$(package_of "$library")\" VersionOverride=\"[$version]\""
    sed -i "s#<ProjectReference Include=\"[^\"]*/$library.csproj\"#$package#" {samples,src,tests}/*/*.csproj
  done
  dotnet build tests/Quoll.Interop --configuration Release --verbosity quiet -p:Native=false \
    -p:PublishReadyToRun=false -p:RestoreAdditionalProjectSources="$release"
  for sample in HoldALock AspireVisits; do
    dotnet build "samples/$sample" --configuration Release --verbosity quiet \
      -p:RestoreAdditionalProjectSources="$release"
  done
  cp "$logs/quoll" artifacts/publish/Quoll.Cli/release
  for library in "${libraries[@]}"; do
    package=$(package_of "$library")
    cmp "$release/$package.$version.nupkg" "$NUGET_PACKAGES/${package,,}/$version/${package,,}.$version.nupkg" ||
      fail "the tests do not use the release's package $library"
  done
}

run_tests() {
  local trial filters=()
  for trial in "${trials[@]}"; do
    filters+=(--filter-method "Quoll.Interop.$trial*")
  done
  QUOLL_RELEASE=$release test_project Quoll.Interop "${filters[@]}" --filter-not-trait server=Apache --fail-skips on |
    tee "$logs/trials"
  for trial in "${trials[@]}"; do
    grep -q "^passed Quoll.Interop.$trial" "$logs/trials" || fail "no test of $trial has run"
  done
}

git -c advice.detachedHead=false clone --quiet "file://$PWD" "$logs/clone"
cd "$logs/clone"
mapfile -t libraries < <(grep --files-with-matches 'Package.props" />' src/*/*.csproj | cut --delimiter=/ --fields=2)
(cd "$release" && sha256sum --check --quiet --strict SHA256SUMS)
use_own_cache
try_programs
build_tests
try_with_old_libraries amd64 linux-64 1.1.1
try_with_old_libraries arm64 linux-aarch64 3
run_tests
