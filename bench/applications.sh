#!/bin/bash
# Compares one server of Quoll with Apache's and with the floor, under loads in which each session waits for its answer.
# All three run at once, and get short loads in turn. Prints the medians of all rounds as Markdown.
#   bench/applications.sh [--quick] [--write]
# --write updates the table in docs/benchmarks.md.
cd "$(dirname "$0")/.."
. bench/lib.sh
rounds=3
warm_up_seconds=4
for option; do
  case $option in
    --quick) quick=1 rounds=1 warm_up_seconds=1 ;;
    --write) write=1 ;;
    *) echo "no such option: $option" >&2; exit 2 ;;
  esac
done
kinds=(floor apache quoll)
loads=(get set lock insert list-1000 herd list-20000)
floor_options=(-s 100 -d)

run_load() { # kind load seconds
  local options=(-o "$2" -c 500 -m 1000)
  [[ $2 != list-* ]] || options=(-o list -c 50 -m "${2#list-}")
  load "$1" -t "$3" -s 100 -k 1000 "${options[@]}"
}

of() { # kind load field: the median of the rounds
  sed -n "s/.* $3=\([^ ]*\).*/\1/p" "$work/$2.$1.lines" | median
}

build_all
for kind in "${kinds[@]}"; do start "$kind"; done

# The JVM compiles the code of each load while it runs.
for what in "${loads[@]}"; do run_load apache "$what" "$warm_up_seconds" > /dev/null; done
for what in "${loads[@]}"; do
  for _ in $(seq "$rounds"); do
    for kind in "${kinds[@]}"; do
      run_load "$kind" "$what" 1.5 | tee -a "$work/$what.$kind.lines" | sed "s/^/$kind /" >&2
    done
  done
done

{
  echo "| | floor /s | µs CPU | Apache /s | µs CPU | Quoll /s | µs CPU | Quoll to Apache | Quoll to the floor |"
  echo "|---|---|---|---|---|---|---|---|---|"
  for what in "${loads[@]}"; do
    echo -n "| ${what/-/ } |"
    for kind in "${kinds[@]}"; do
      echo -n " $(calc "$(of "$kind" "$what" rounds_per_s)" %.0f) | $(calc "$(of "$kind" "$what" server_cpu_us_per_round)") |"
    done
    for kind in apache floor; do
      echo -n " $(calc "$(of quoll "$what" rounds_per_s) / $(of "$kind" "$what" rounds_per_s)" %.2f) × |"
    done
    echo
  done
} | publish applications
