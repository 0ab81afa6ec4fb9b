# shellcheck shell=bash
# The interop tests of some folders or classes, from all tiers except nightly. Options of the test runner may follow.
. tests/tiers/preparation.sh

classes=()
while [[ $# -gt 0 && $1 != -* ]]; do
  [[ $1 =~ ^[A-Z][A-Za-z0-9.]*$ && -d tests/Quoll.Interop/${1%%.*} ]] ||
    refuse "'$1' is no tier, and no folder of tests/Quoll.Interop"
  classes+=("Quoll.Interop.$1" "Quoll.Interop.$1.*")
  shift
done
[ "$(uname)" = Linux ] || refuse "the tests of Quoll.Interop need Linux"

begin_installation "${all_packages[@]}"
install_test_programs
begin_build tests/Quoll.Interop
await_jobs "${preparations[@]}"
run_part interop test_project Quoll.Interop --filter-class "${classes[@]}" --filter-not-trait tier=nightly "$@"
