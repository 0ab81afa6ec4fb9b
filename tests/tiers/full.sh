# shellcheck shell=bash
# The four tiers of "./test.sh full". The arguments select some of them, which share one build.
# tests/Quoll.Interop/Tiers.cs assigns the interop tests to them. A test that needs something that this machine lacks is
# skipped with that reason (tests/Quoll.Interop/Servers/Prerequisites.cs).
. tests/tiers/packages.sh
. tests/tiers/lint.sh

# The jobs in the background that the interop tests need: the installation, and the native compiler.
preparations=()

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
    preparations+=($!)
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
  preparations+=($!)
}

# Usage: await_jobs PID...
# A part records its own failure, unless its job ends before it can, for example because it is killed.
await_jobs() {
  local job
  for job; do
    wait "$job" || record_failure "a job in the background ended with exit code $?, so a part may be incomplete"
  done
}

# Usage: run_tier NAME THREADS UNIT_PROJECT [FILTER...]
# Real servers leave the processors idle while they wait for a timeout, so the tier's unit tests run beside them.
run_tier() {
  is_given "$1" || return 0
  local start=$SECONDS unit
  run_part "$1-unit" as_batch 5 test_project "${@:3}" &
  unit=$!
  await_jobs ${preparations[@]+"${preparations[@]}"}
  preparations=()
  if [ "$(uname)" = Linux ]; then
    run_part "$1-interop" as_batch 0 test_project Quoll.Interop --max-threads "$2" --filter-trait "tier=$1" \
      --filter-not-trait runs=alone
  else
    leave_out "the tests of Quoll.Interop in the tier $1" "  because they need Linux"
  fi
  await_jobs "$unit"

  # These tests measure times, so their threads must run as soon as they wake.
  if [ "$(uname)" = Linux ] && [ "$1" != server ]; then
    run_part "$1-alone" test_project Quoll.Interop --filter-query "/[(tier=$1)&(runs=alone)]"
  fi
  record_time "the tier $1" $((SECONDS - start)) "$1-*"
}

arguments=$*
for argument; do
  [[ $argument =~ ^(server|lint|features|extended|--no-build)$ ]] ||
    refuse "'$argument' is not one of server, lint, features and extended"
done
if is_given --no-build && [ ! -e artifacts/bin/Quoll.Interop/release/Quoll.Interop.dll ]; then
  refuse "--no-build needs the build of a previous run"
fi

if is_given features || is_given extended; then
  begin_installation "${all_packages[@]}"
  install_test_programs
elif is_given server; then
  begin_installation "${server_packages[@]}"
fi
if ! is_given --no-build && [ "$arguments" != lint ]; then begin_build; fi
run_tier server 7 Quoll.Tests --filter-not-trait tier=extended
if is_given lint; then run_lint; fi

# Many of these tests start .NET programs. More of them at once save little time.
run_tier features 6 Quoll.Integrations.Tests
run_tier extended 6 Quoll.Tests --filter-trait tier=extended
