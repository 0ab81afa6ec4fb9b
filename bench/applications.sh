#!/bin/bash
# Compares one server of Quoll with Apache's and with the floor, under loads in which each session waits for its answer
# (bench/zkwork.c). All three run at once, and get short loads in turn. Prints the medians of all rounds as Markdown.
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

run_load() { # kind load seconds
  local options=(-o "$2")
  case $2 in
    list-*) options=(-o list -c 50 -n "${2#list-}") ;;
    herd) options+=(-n 1000) ;;
  esac
  "$work/zkwork" -h "127.0.0.1:${port[$1]}" -P "${pid[$1]}" -t "$3" "${options[@]}"
}

of() { # kind load field: the median of the rounds
  sed -n "s/.* $3=\([^ ]*\).*/\1/p" "$work/$2.$1.lines" | median
}

build_all
gcc -O2 -o "$work/zkwork" bench/zkwork.c
gcc -O2 -o "$work/floor-of-zkwork" bench/floor.c -lpthread
start apache
start quoll
port[floor]=29181
"$work/floor-of-zkwork" "${port[floor]}" "$work/floor.log" &
pid[floor]=$!

# Java compiles the code of each load while it runs. The floor prepares its log meanwhile.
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
