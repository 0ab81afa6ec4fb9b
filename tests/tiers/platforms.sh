# shellcheck shell=bash
# The tier platforms: the image, the Debian package, the archive and the chart, each on the software that runs it for
# users. The nightly tier and release.sh include it. Its arguments select platforms. QUOLL_RELEASE can name a folder
# with those files, which are otherwise built from the checkout.
#
# Each platforms-NAME.sh defines try_NAME, which gets that folder, and one with the files of the last release.
. tests/tiers/packages.sh

platforms=("$@")
[ $# -gt 0 ] || platforms=(image package kubernetes guest)
for platform in "${platforms[@]}"; do
  [[ $platform =~ ^(image|package|kubernetes|guest)$ ]] || refuse "there is no platform '$platform'"
done
current_files=$(realpath --canonicalize-missing "${QUOLL_RELEASE:-$logs/platform-files}")
released_files=$PWD/artifacts/platforms/$last_release
[[ -z ${QUOLL_RELEASE:-} || -d $current_files ]] || refuse "QUOLL_RELEASE=$QUOLL_RELEASE is not a folder"

# Usage: build_platform_files CHECKOUT FOLDER [PROGRAM]
# The folder appears only when it is complete.
build_platform_files() (
  local program kind
  program=$(realpath --canonicalize-missing "${3:-$1/artifacts/publish/Quoll.Cli/release/quoll}")
  cd "$1" && rm -rf "$2.new" || exit
  [ -n "${3:-}" ] ||
    dotnet publish src/Quoll.Cli --configuration Release --verbosity quiet -p:RunAnalyzers=false || exit
  for kind in deb archive image helm; do
    COMPRESSION=1 "packaging/$kind/build.sh" "$2.new" "$program" || exit
  done
  mv "$2.new" "$2"
)

build_released_files() {
  # The scripts of a release may need the program under its usual name.
  local program=$logs/released-program/quoll
  build_last_release && command install -D "${released_program:?}" "$program" &&
    clone_last_release "$logs/released-sources" &&
    build_platform_files "$logs/released-sources" "$released_files" "$program"
}

# Only the guest tries no upgrade.
lacks_released_files() { [[ ${platforms[*]} != guest && ! -d $released_files ]]; }

why_no_platforms() {
  if [ "$(id -u)" -ne 0 ] || ! command -v apt-get > /dev/null; then
    echo "they need Debian and root rights"
  elif ! tests/platforms/cage.sh true 2> "$logs/cage"; then
    echo "they cannot be isolated here: $(tail -n 1 "$logs/cage")"
  elif ! command -v helm > /dev/null; then
    echo "this machine lacks helm, and micromamba to fetch it"
  elif lacks_released_files && ! git cat-file -e "$last_release^{commit}" 2> /dev/null; then
    echo "this checkout lacks the commit $last_release"
  fi
}

# Usage: try_together PLATFORM...
# Tries these platforms at the same time.
try_together() {
  local platform
  local -A trials=()
  for platform; do
    (
      # shellcheck source=/dev/null
      . "tests/tiers/platforms-$platform.sh"
      "try_$platform" "$current_files" "$released_files"
    ) &
    trials[$platform]=$!
  done
  for platform in "${!trials[@]}"; do
    wait "${trials[$platform]}" || record_failure "the trials of the platform '$platform' ended with exit code $?"
  done
}

[ -n "$(why_no_installation)" ] || install "${compilers[@]}" iproute2
install_from_conda helm kubernetes-helm
obstacle=$(why_no_platforms)
if [ -n "$obstacle" ]; then
  leave_out "the trials on real platforms" "  because $obstacle"
else
  # A release also has files for another processor.
  architecture=$(dpkg --print-architecture)
  [ -d "$current_files" ] || run_part platform-files build_platform_files . "$current_files"
  if lacks_released_files; then run_part released-files build_released_files; fi
  if [ -d "$current_files" ] && ! lacks_released_files; then
    # The chart's scenarios run about twenty servers, with the real timeouts of Helm and the probes. On two processors,
    # those can expire if the other trials run at the same time.
    mapfile -t others < <(printf '%s\n' "${platforms[@]}" | grep -vx kubernetes)
    try_together "${others[@]}"
    [[ " ${platforms[*]} " != *" kubernetes "* ]] || try_together kubernetes
  fi
fi
