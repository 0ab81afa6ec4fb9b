#!/bin/bash
# Checks the models with spin: each must hold in a complete search, and each broken variant must violate the assertion
# that is named here. Needs spin and gcc. Exits with 0 only if all results are as expected.
set -euo pipefail

if [ $# -gt 0 ] || ! command -v spin > /dev/null || ! command -v gcc > /dev/null; then
  echo "usage: $0 (it takes no arguments, and needs spin and gcc on the PATH)" >&2
  exit 2
fi

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cp "$(dirname "$0")"/*.{pml,h} "$work"
cd "$work"
failures=0

# Prints "holds", the name of the violated assertion, or "incomplete". Spin's verifier exits with 0 in all these cases,
# and reports no errors even if it ran out of memory or depth.
verdict() {
  if grep -q '^pan:1: assertion violated' output; then
    sed -nE 's/^pan:1: assertion violated (.*) \(at depth.*/\1/p' output
  elif grep -q 'errors: 0$' output && ! grep -qE 'not completed|too small|MEMLIM|out of memory' output; then
    echo holds
  else
    echo incomplete
  fi
}

# Usage: expect VERDICT MODEL [MACRO...]
expect() {
  local expected=$1 model=$2 found
  shift 2
  spin "${@/#/-D}" -a "$model.pml"
  nice gcc -w -O1 -DSAFETY -DNOREDUCE -DMEMLIM=2000 -o pan pan.c
  nice ./pan -n -m100000 -w24 > output
  found=$(verdict)
  echo "$model${*:+ $*}: $found ($(awk '/states, stored/ { print $1 }' output) states)"
  if [ "$found" != "$expected" ]; then
    echo "failed $model $*: expected $expected, found $found"
    head -n 20 output
    failures=$((failures + 1))
  fi
}

expect holds leases CLIENT_AT=LEADER DURATION=3 TIMEOUT=3 LAST_INSTANT=12
expect NoExpiryWhileRefused leases CLIENT_AT=LEADER BUG_CLOCK_RUNS_WITHOUT_LEASE
expect TimeoutIsHonoured leases CLIENT_AT=LEADER DURATION=3 TIMEOUT=3 BUG_SUCCESSOR_USES_OWN_LEASE
expect TimeoutIsHonoured leases CLIENT_AT=LEADER DURATION=3 TIMEOUT=3 BUG_TIMEOUT_NOT_LOGGED

expect holds leases CLIENT_AT=FOLLOWER
expect NoAnswerAfterExpiry leases CLIENT_AT=FOLLOWER BUG_OVERDUE_HANDSHAKE_ANSWERED
expect TimeoutIsHonoured leases CLIENT_AT=FOLLOWER BUG_LEASE_STARTS_AT_ARRIVAL
expect TimeoutIsHonoured leases CLIENT_AT=FOLLOWER BUG_GRANT_OUTLASTS_MASTER
expect TimeoutIsHonoured leases CLIENT_AT=FOLLOWER BUG_NO_RENEWAL_AT_LEASE_END
expect holds leases CLIENT_AT=FOLLOWER TIMEOUT=3
expect NoAnswerAfterExpiry leases CLIENT_AT=FOLLOWER TIMEOUT=3 BUG_ACTIVE_AT_ANSWER

expect holds leases CLIENT_AT=OBSERVER LAST_INSTANT=5
expect TimeoutIsHonoured leases CLIENT_AT=OBSERVER LAST_INSTANT=5 BUG_OBSERVER_LAG_NOT_REPORTED

expect holds reports
expect holds reports SECOND_CONNECTION
expect NoExpiryWhileServed reports BUG_STOPS_READING
expect MemoryIsBounded reports BUG_NEVER_LEAVES

expect holds moves
expect NoLateChange moves BUG_MOVES_NOT_LOGGED
expect NoLateChange moves BUG_COMMITTED_MOVE_SHARED
expect NoLateChange moves BUG_ANSWER_BEFORE_COMMIT
expect NoLateChange moves BUG_MOVED_CONNECTION_WRITES
expect OnceAndInOrder moves BUG_KEPT_IN_SAME_EPOCH
expect ReplyIsCommitted moves BUG_KEPT_AFTER_TRUNCATION

echo "$failures unexpected results"
[ "$failures" -eq 0 ]
