#!/bin/bash
# Installs what the tests need on a Debian machine that has the .NET SDK, then builds and runs all of them.
# One kind of server only: dotnet test --project tests/Quoll.Interop --configuration Release --filter-trait server=Apache
set -euo pipefail
cd "$(dirname "$0")"
logs=$(mktemp --directory)
trap 'rm -rf "$logs"' EXIT

# The build compiles the server to a native program with these.
compilers=(gcc libc6-dev)

# Apache's server and shell, its C shell and library, the clients of Python and Go, Curator, the compilers for our programs on them, and
# what makes networks that can fall apart, a terminal to type in, with the shells that complete there, a browser for the console, and the
# names of time zones.
packages=(
  zookeeper
  zookeeper-bin
  libzookeeper-mt-dev
  libslf4j-java
  liblogback-java
  libsnappy-java
  python3-kazoo
  python3-pure-sasl
  libcurator-discovery-java
  libcurator-recipes-java
  libjackson2-databind-java
  golang-go
  golang-github-samuel-go-zookeeper-dev
  default-jdk-headless
  git
  openssl
  libgssapi-krb5-2
  krb5-kdc
  krb5-admin-server
  krb5-user
  python3-kerberos
  iproute2
  nftables
  prometheus
  tmux
  fish
  zsh
  chromium
  tzdata
)

# The tests build the console again, to compare it.
command -v npm > /dev/null || packages+=(npm)

as_root() {
  if [ "$(id -u)" -eq 0 ]; then "$@"; else sudo "$@"; fi
}

report() {
  printf '%d:%02d after the start: %s\n' $((SECONDS / 60)) $((SECONDS % 60)) "$1"
}

is_installed() {
  [ "$(dpkg-query --show --showformat='${db:Status-Status}' "$1" 2>/dev/null)" = installed ]
}

missing_of() {
  local package
  for package; do
    is_installed "$package" || echo "$package"
  done
}

install() {
  local command=(env DEBIAN_FRONTEND=noninteractive apt-get install --yes --quiet --no-install-recommends "$@")
  # The lists of packages may be absent or too old to find the files that they name.
  as_root "${command[@]}" || { as_root apt-get update --quiet && as_root "${command[@]}"; }
}

mapfile -t missing < <(missing_of "${compilers[@]}")
[ "${#missing[@]}" -eq 0 ] || install "${missing[@]}"
mapfile -t missing < <(missing_of "${packages[@]}")
installing=
if [ "${#missing[@]}" -gt 0 ]; then
  # Asks for the password, if one is needed: the installation beside the build could not.
  as_root true
  install "${missing[@]}" > "$logs/install" 2>&1 &
  installing=$!
fi

# Compilers and tests live only for a minute or two: these settings save them a tenth of their time.
export DOTNET_TieredPGO=0 DOTNET_EnableWriteXorExecute=0

# By default, .NET optimizes hot code only after a pause in which no new code runs. Compilers and tests make no such pause.
export DOTNET_TC_CallCountingDelayMs=0 DOTNET_TC_CallCountThreshold=0x400

# In a batch job, a thread that wakes does not interrupt one that runs. That saves time when many servers share few processors.
batch=(chrt --batch 0)
"${batch[@]}" true || batch=()

# Usage: run_tests NAME NICENESS PROJECT [FILTER...]
# Under nohup, or in the background of a script, these signals are ignored, and would be by all that the tests start and end.
run_tests() {
  local status=0
  "${batch[@]}" nice -n "$2" env --default-signal=HUP,INT,QUIT \
    dotnet test --no-ansi --test-modules "artifacts/bin/$3/release/$3" "${@:4}" > "$logs/$1.tests" 2>&1 || status=$?
  flock "$logs" cat "$logs/$1.tests"
  report "the $1 tests have ended"
  return "$status"
}

# The compiler's process stays for the tests that build programs, and keeps this priority.
"${batch[@]}" nice -n 5 dotnet build Quoll.slnx --configuration Release -p:Native=false
report "all projects are built"

# The native compiler leaves a quarter of the processors' time unused. The unit tests need no native program, and run meanwhile.
dotnet publish src/Quoll.Cli --configuration Release --no-build -maxcpucount:1 > "$logs/native" 2>&1 &
compiling=$!
[ -z "$installing" ] || wait "$installing" || { cat "$logs/install"; wait; exit 1; }
java -version
report "all packages are installed"

failed=0
run_tests unit 5 Quoll.Tests || failed=1
wait "$compiling" || { cat "$logs/native"; exit 1; }
report "the native program is built"

run_tests parallel 0 Quoll.Interop --filter-not-trait runs=alone --filter-not-namespace Quoll.Interop.Docs || failed=1

# The tests that must run alone leave the processors mostly idle. The package tests use them meanwhile, at a lower priority.
run_tests package 5 Quoll.Interop --filter-namespace Quoll.Interop.Docs &
packing=$!

# These tests measure times, so their threads must run as soon as they wake.
batch=()
run_tests serial 0 Quoll.Interop --filter-trait runs=alone || failed=1
wait "$packing" || failed=1

# The output of servers in one failure can fill a screen, or all that a CI system shows.
if [ "$failed" -ne 0 ]; then
  echo "These tests failed:"
  grep --no-filename --after-context=3 '^failed ' "$logs"/*.tests | cut --characters=-240
fi
exit "$failed"
