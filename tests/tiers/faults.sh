# shellcheck shell=bash
# The tier faults: random faults on real servers, among Quoll's, among embedded ones, beside the last release, and
# beside Apache 3.9.4; and on the copies of scheduled jobs. The nightly tier includes it. The arguments are the seed,
# the seconds for each mixture, and the folder for the logs.
. tests/tiers/packages.sh

fault_seed=$1 fault_seconds=$2 fault_logs=$PWD/$3

# Usage: test_faults MIXTURE BESIDE
# The tree grows with the writes, so a new ensemble with the next seed starts every ten minutes.
test_faults() {
  local left next=$fault_seed
  for ((left = fault_seconds; left > 0; left -= 600, next++)); do
    QUOLL_FAULT_SEED=$next QUOLL_FAULT_SECONDS=$((left < 600 ? left : 600)) QUOLL_FAULT_LOGS=$fault_logs/$1-$next \
      QUOLL_FAULT_BESIDE=$2 test_project Quoll.Interop --filter-class '*.RandomFaultTests' || return
    covered "faults, $1: $(tail -n 1 "$fault_logs/$1-$next/faults.txt")"
  done
}

test_job_faults() {
  QUOLL_FAULT_SEED=$fault_seed QUOLL_FAULT_SECONDS=$fault_seconds QUOLL_FAULT_LOGS=$fault_logs/jobs \
    test_project Quoll.Interop --filter-class '*.RandomJobFaultTests' &&
    covered "faults, jobs: $(tail -n 1 "$fault_logs/jobs/jobs.txt")"
}

test_faults_beside_release() {
  build_last_release && test_faults release "$(realpath "${released_program:?}")"
}

test_beside_release() {
  build_last_release && QUOLL_RELEASED_PROGRAM=$(realpath "$released_program") \
    test_project Quoll.Interop --filter-class '*.ReleasedCopyTests' --filter-class '*.ReleasedConsoleTests'
}

test_faults_beside_apache() {
  fetch_apache39 && QUOLL_APACHE_39_JARS=${apache39_jars:?} test_faults apache apache
}

[ -n "$(why_no_installation)" ] || install "${compilers[@]}" "${compatibility_packages[@]}"
rm -rf "$fault_logs"
build_interop || exit
run_part faults-quoll test_faults quoll ''
run_part faults-embedded test_faults embedded embedded
run_part faults-jobs test_job_faults
if has_last_release; then
  run_part faults-release test_faults_beside_release
  run_part beside-release test_beside_release
else
  leave_out "the faults beside the last release" "  because this checkout lacks the commit ${last_release:?}"
fi
if has_apache39; then
  run_part faults-apache test_faults_beside_apache
else
  leave_out "the faults beside Apache 3.9.4" "  because this machine lacks micromamba"
fi
