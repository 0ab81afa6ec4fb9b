#!/bin/bash
# Counts the instructions and system calls that the native program needs for a request. Prints Markdown.
# Needs Valgrind, and openssl with its headers.
#   bench/count.sh [--against PROGRAM] [options of lib.sh] [load...]
# Loads, all by default: get set create lock insert pipelined-get pipelined-set lone-get tls-get
# With --against, it also counts that program, and exits with 1 if a load exceeds its counts by more than the limits.
# PROFILES can name a folder that keeps the profiles, for callgrind_annotate.
cd "$(dirname "$0")/.." || exit
. bench/bursts.sh
allowed_percent=4
allowed_calls=0.2
parse_comparison "$@"
[[ -z $quick || ${#named[@]} -gt 0 ]] || loads=(get)
command -v valgrind > /dev/null || refuse "this script needs valgrind"

# Without a limit for the heap, .NET reserves more address space than Valgrind has.
pinned=(env "LD_PRELOAD=$work/stillclock.so" "QUOLL_STILL=$work/quoll/still"
  DOTNET_GCHeapHardLimit="$(printf %x $((1 << 30)))" DOTNET_GCgen0size="$(printf %x $((128 << 20)))"
  valgrind --tool=callgrind --instr-atstart=no --collect-systime=yes
  "--callgrind-out-file=$work/quoll/profile" "--vgdb-prefix=$work/quoll/vgdb")

per_request() { # profile requests
  awk -v requests="$2" '
    /^events:/ { for (i = 2; i <= NF; i++) column[$i] = i }
    /^totals:/ { instructions = $column["Ir"] / requests; calls = $column["sysCount"] / requests }
    END {
      if (instructions < 1 || calls == 0) exit 1
      printf "instructions=%.0f calls=%.2f\n", instructions, calls
    }' "$1"
}

# Callgrind writes one profile before the rounds and one after them, so the second has exactly their work.
count() { # name program load
  local dump line profile=$work/quoll/profile.2
  start_for "$3" quoll "$2" nio.numSelectorThreads=1
  touch "$work/quoll/still"
  dump="vgdb '--vgdb-prefix=$work/quoll/vgdb' -c instrumentation on -c dump >> '$work/quoll/out' 2>&1"
  line=$(send_bursts "$3" -L -x "$dump" "$(target_for "$3" quoll)") || give_up_on quoll "did not complete $3"
  per_request "$profile" "$(field "$line" requests)" | note "$1" "$3" || give_up_on quoll "has no counts for $3"
  [ -z "${PROFILES:-}" ] || install -D -m 644 "$profile" "$PROFILES/$1.$3"
  end_one quoll
}

added_percent() { calc "100 * $(of current "$1" instructions) / $(of baseline "$1" instructions) - 100" %+.2f; } # load

added_calls() { calc "$(of current "$1" calls) - $(of baseline "$1" calls)" %+.2f; } # load

counts_table() {
  local what
  heading "for each request" instructions "system calls"
  for what in "${loads[@]}"; do row "$what" "$(of current "$what" instructions)" "$(of current "$what" calls)"; done
}

comparison_table() {
  local what
  heading "for each request" "instructions: baseline" current change "system calls: baseline" current change
  for what in "${loads[@]}"; do
    row "$what" "$(of baseline "$what" instructions)" "$(of current "$what" instructions)" "$(added_percent "$what")%" \
      "$(of baseline "$what" calls)" "$(of current "$what" calls)" "$(added_calls "$what")"
  done
}

check_limits() {
  local what status=0
  for what in "${loads[@]}"; do
    if ! holds "$(added_percent "$what") <= $allowed_percent"; then
      echo "$what: $(added_percent "$what")% instructions for each request; the limit is +$allowed_percent%" >&2
      status=1
    fi
    if ! holds "$(added_calls "$what") <= $allowed_calls"; then
      echo "$what: $(added_calls "$what") system calls for each request; the limit is +$allowed_calls" >&2
      status=1
    fi
  done
  return "$status"
}

prepare_bursts
gcc -O2 -Wall -Wextra -shared -fPIC -o "$work/stillclock.so" bench/stillclock.c
for what in "${loads[@]}"; do
  [ -z "$baseline" ] || count baseline "$baseline" "$what"
  count current "$quoll" "$what"
done
if [ -n "$baseline" ]; then
  publish_output - comparison_table
  check_limits
else
  publish_output counts counts_table
fi
