# shellcheck shell=bash
# The full tier: all tests, with Apache's server and other clients, and the formatter's check. A test that needs a
# program which this machine lacks is skipped with that reason (tests/Quoll.Interop/Servers/Prerequisites.cs).
. tests/tiers/packages.sh

# Usage: as_batch NICENESS COMMAND...
# In a batch job, a thread that wakes does not interrupt one that runs. That saves time when many servers share few
# processors. Both settings are hints: a system that refuses them runs the same tests.
as_batch() (
  local self
  self=$(exec sh -c 'echo $PPID')
  { chrt --batch --pid 0 "$self" || true; renice -n "$1" -p "$self" || true; } > /dev/null 2>&1
  "${@:2}"
)

# The build has run the analyzers, and the rules of style that have a severity. This checks the layout.
check_format() {
  dotnet format whitespace --folder --exclude artifacts --verify-no-changes
}

# The build looks for these two compilers.
can_link() {
  echo 'int main(void) { return 0; }' > "$logs/empty.c"
  { /usr/bin/gcc -o "$logs/empty" "$logs/empty.c" || /usr/bin/clang -o "$logs/empty" "$logs/empty.c"; } 2> /dev/null
}

run_unit_tests() {
  run_part unit as_batch 5 test_project Quoll.Tests
  run_part integrations as_batch 5 test_project Quoll.Integrations.Tests
  run_part format as_batch 5 check_format
}

run_interop_tests() {
  run_part parallel as_batch 0 test_project Quoll.Interop \
    --filter-not-trait runs=alone --filter-not-namespace Quoll.Interop.Docs

  # The tests that must run alone leave the processors mostly idle. The package tests use them meanwhile.
  run_part package as_batch 5 test_project Quoll.Interop --filter-namespace Quoll.Interop.Docs &
  local packing=$!

  # These tests measure times, so their threads must run as soon as they wake.
  run_part serial test_project Quoll.Interop --filter-trait runs=alone
  wait "$packing"
}

installing=
missing=$(missing_of "${compilers[@]}" "${packages[@]}" | tr '\n' ' ')
if [ -n "$missing" ]; then
  obstacle=$(why_no_installation)
  if [ -z "$obstacle" ]; then
    echo "Installing ${missing% }"
    install "${compilers[@]}"
    install "${packages[@]}" &
    installing=$!
  else
    leave_out "the installation of ${missing% }" "  because $obstacle"
  fi
fi

# The compiler's process stays for the tests that build programs, and keeps this priority.
as_batch 5 dotnet build Quoll.slnx --configuration Release -p:Native=false
report "all projects are built"

if [ "$(uname)" = Linux ]; then
  publish=(dotnet publish src/Quoll.Cli --configuration Release --no-build -maxcpucount:1)
  if ! can_link; then
    publish+=(-p:Native=false)
    leave_out "the native program" "  because no C compiler can link it; the tests run the program on .NET"
  fi

  # The native compiler leaves a quarter of the processors' time unused. The unit tests run meanwhile.
  run_part native "${publish[@]}" &
  compiling=$!
  run_unit_tests
  wait "$compiling"
  [ -z "$installing" ] || wait "$installing"
  install_from_conda minio minio-server
  install_from_conda helm kubernetes-helm
  run_interop_tests
else
  run_unit_tests
  leave_out "all tests of Quoll.Interop" "  because they need Linux"
fi
