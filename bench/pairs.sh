#!/bin/bash
# Compares the rate and the CPU time of two builds of Quoll, in pairs of short bursts. Prints Markdown.
# Needs openssl and its headers.
#   bench/pairs.sh [--against PROGRAM] [options of lib.sh] [load...]
# The loads are those of count.sh. --against names the baseline, which is otherwise the current program itself.
# The baseline runs twice. Its second server is the control: a ratio that is no further from 1 than that is noise.
cd "$(dirname "$0")/.." || exit
. bench/bursts.sh
rounds=100
parse_comparison "$@"
names=([1]=baseline [2]=control [3]=current)
programs=([1]="${baseline:-$quoll}" [2]="${baseline:-$quoll}" [3]="$quoll")

measure() { # load
  local i targets=()
  for i in "${servers[@]}"; do
    start_for "$1" "quoll-$i" "${programs[i]}"
    targets+=("$(target_for "$1" "quoll-$i")")
  done
  send_bursts "$1" "${targets[@]}" > "$work/results"
  for i in "${servers[@]}"; do sed -n "${i}p" "$work/results" | note "${names[i]}" "$1"; done
  end_all quoll
}

table() {
  local what
  heading "medians of $rounds" "baseline /s" "current to baseline" "control to baseline" \
    "baseline, µs CPU" "current to baseline" "control to baseline"
  for what in "${loads[@]}"; do
    row "$what" "$(of baseline "$what" per_s)" "$(of current "$what" rate_ratio)" "$(of control "$what" rate_ratio)" \
      "$(of baseline "$what" cpu_us)" "$(of current "$what" cpu_ratio)" "$(of control "$what" cpu_ratio)"
  done
}

prepare_bursts
for what in "${loads[@]}"; do measure "$what"; done
publish_output - table
