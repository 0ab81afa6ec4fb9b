# shellcheck shell=bash
# The four tiers of "./test.sh full". The arguments select some of them, which share one build.
# tests/Quoll.Interop/Tiers.cs assigns the interop tests to them. A test that needs something that this machine lacks is
# skipped with that reason (tests/Quoll.Interop/Servers/Prerequisites.cs).
. tests/tiers/preparation.sh
. tests/tiers/lint.sh

is_given() { [[ " $arguments " == *" $1 "* ]]; }

# Usage: run_unit_tests TIER
run_unit_tests() {
  run_part "$1-unit" as_batch 5 test_units "$1"
  if [ "$1" = features ]; then run_part features-integrations as_batch 5 test_project Quoll.Integrations.Tests; fi
}

# Usage: run_tier NAME THREADS
# Real servers leave the processors idle while they wait for a timeout, so the tier's unit tests run beside them.
run_tier() {
  is_given "$1" || return 0
  local start=$SECONDS unit
  run_unit_tests "$1" &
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
if [ "$arguments" = lint ]; then
  build_units
elif [ "$arguments" = server ]; then
  begin_build tests/server.slnf -p:BuildsSamples=false
elif ! is_given --no-build; then
  begin_build Quoll.slnx
fi
run_tier server 7
if is_given lint; then run_lint; fi

# Many of these tests start .NET programs. More of them at once save little time.
run_tier features 6
run_tier extended 6
