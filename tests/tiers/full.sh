# shellcheck shell=bash
# The four tiers that CI runs for each change. The arguments select some of them, which share one build. A test that
# needs something that this machine lacks is skipped with that reason (tests/Quoll.Interop/Servers/Prerequisites.cs).
. tests/tiers/packages.sh
. tests/tiers/lint.sh

# A class of Quoll.Interop belongs to the first of these lists that matches it. The tier delivery has all other classes,
# and also those that must run alone.
server_classes=(
  Quoll.Interop.{Crash,Disk,Faults,Sessions}.'*'
  Quoll.Interop.Clients.KazooTests Quoll.Interop.Ensembles.{Kill,Partition}Tests
)
compatibility_classes=(
  Quoll.Interop.{Clients,Compare,Compression,Config,Ensembles,Exchange,Members,Recipes,Security,Tls}.'*'
)

# Usage: as_batch NICENESS COMMAND...
# In a batch job, a thread that wakes does not interrupt one that runs. That saves time when many servers share few
# processors. Both settings are hints: a system that refuses them runs the same tests.
as_batch() (
  local self
  self=$(exec sh -c 'echo $PPID')
  { chrt --batch --pid 0 "$self" || true; renice -n "$1" -p "$self" || true; } > /dev/null 2>&1
  "${@:2}"
)

# The build looks for these two compilers.
can_link() {
  echo 'int main(void) { return 0; }' > "$logs/empty.c"
  { /usr/bin/gcc -o "$logs/empty" "$logs/empty.c" || /usr/bin/clang -o "$logs/empty" "$logs/empty.c"; } 2> /dev/null
}

is_given() { [[ " $arguments " == *" $1 "* ]]; }

# Usage: begin_installation PACKAGE...
# Only the compilers are needed at once. The other packages are installed during the build.
begin_installation() {
  local missing obstacle
  missing=$(missing_of "${compilers[@]}" "$@" | xargs)
  [ -n "$missing" ] || return 0
  obstacle=$(why_no_installation)
  if [ -z "$obstacle" ]; then
    echo "Installing $missing"
    install "${compilers[@]}"
    install "$@" &
  else
    leave_out "the installation of $missing" "  because $obstacle"
  fi
}

# The native compiler leaves a quarter of the processors' time unused, so it continues in the background.
begin_build() {
  local start=$SECONDS publish=(dotnet publish src/Quoll.Cli --configuration Release --no-build -maxcpucount:1)

  # The compiler's process stays for the tests that build programs, and keeps this priority.
  as_batch 5 dotnet build Quoll.slnx --configuration Release -p:Native=false
  report "all projects are built"
  record_time "the build" $((SECONDS - start)) build

  [ "$(uname)" = Linux ] || return 0
  if ! can_link; then
    publish+=(-p:Native=false)
    leave_out "the native program" "  because no C compiler can link it; the tests run the program on .NET"
  fi
  run_part native "${publish[@]}" &
}

# Usage: run_interop PART NICENESS FILTER...
run_interop() {
  run_part "$1" as_batch "$2" test_project Quoll.Interop --filter-not-trait runs=alone runs=nightly "${@:3}"
}

test_server_interop() {
  run_interop server-interop 0 --filter-class "${server_classes[@]}"
}

test_compatibility_interop() {
  run_interop compatibility-interop 0 --filter-class "${compatibility_classes[@]}" \
    --filter-not-class "${server_classes[@]}"
}

test_delivery_interop() {
  local named=("${server_classes[@]}" "${compatibility_classes[@]}") package_classes='Quoll.Interop.Docs.*'
  install_from_conda minio minio-server
  install_from_conda helm kubernetes-helm

  # These tests start many .NET programs. More of them at once save little time, and can expire sessions.
  run_interop delivery-interop 0 --filter-not-class "${named[@]}" "$package_classes" --max-threads 5

  # The tests that must run alone leave the processors mostly idle. The package tests use them meanwhile.
  run_interop delivery-package 5 --filter-class "$package_classes" --filter-not-class "${named[@]}" &

  # These tests measure times, so their threads must run as soon as they wake.
  run_part delivery-serial test_project Quoll.Interop --filter-trait runs=alone
  wait $!
}

# Usage: run_tier NAME [PROJECT]
# The project has the tier's unit tests, which need neither the packages nor the native program.
run_tier() {
  is_given "$1" || return 0
  local start=$SECONDS
  [ $# -eq 1 ] || run_part "$1-unit" as_batch 5 test_project "$2"
  wait
  if [ "$(uname)" = Linux ]; then
    "test_$1_interop"
  else
    leave_out "the tests of Quoll.Interop in the tier $1" "  because they need Linux"
  fi
  record_time "the tier $1" $((SECONDS - start)) "$1-*"
}

arguments=$*
for argument; do
  [[ $argument =~ ^(lint|server|compatibility|delivery|--no-build)$ ]] ||
    refuse "'$argument' is not one of lint, server, compatibility and delivery"
done
[[ ${arguments//--no-build/} == *[a-z]* ]] || refuse "--no-build needs the name of a tier"
if is_given --no-build && [ ! -e artifacts/bin/Quoll.Interop/release/Quoll.Interop.dll ]; then
  refuse "--no-build needs the build of a previous run"
fi

if is_given lint; then run_lint; fi

# Each list of packages includes the next one.
if is_given delivery; then
  begin_installation "${delivery_packages[@]}"
elif is_given compatibility; then
  begin_installation "${compatibility_packages[@]}"
elif is_given server; then
  begin_installation "${server_packages[@]}"
else
  return 0
fi
is_given --no-build || begin_build
run_tier server Quoll.Tests
run_tier compatibility
run_tier delivery Quoll.Integrations.Tests
