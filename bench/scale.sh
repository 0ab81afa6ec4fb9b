#!/bin/bash
# Compares the memory and the start time of Quoll and Apache ZooKeeper. Prints Markdown.
#   bench/scale.sh [options of lib.sh] [part...]
# Parts: znodes, with a million znodes, by default; znodes10 has ten million.
cd "$(dirname "$0")/.."
. bench/lib.sh
parse_arguments "znodes znodes10" "$@"
default_to znodes
million=$((quick ? 10000 : 1000000))

# A JVM grows into the heap that it is given. To compare memory, it gets a small one that holds the data.
heap_mb_for_znodes=700

with_heap() { if [ "$1" = apache ]; then echo "Apache, heap of $2 MB"; else name_of "$1"; fi; } # kind megabytes

fill_and_restart() { # kind znodes heap_mb
  local last line
  printf -v last /fill/d0999/n%08d $(($2 - 1))
  HEAP=${3}m start "$1"
  line=$(fill "$1" "$2")
  stop "$1"
  # A small heap would slow down the start.
  HEAP=$((3 * $3))m start "$1" "$last"
  note "$1" "$2" <<< "ms=$ready rss_kb=$(field "$line" rss_kb)"
}

znodes() { # millions
  local kind count=$(($1 * million)) heap_mb=$(($1 * heap_mb_for_znodes))
  heading "$count znodes of 100 B in 1,000 parents, $(count_of_starts)" "resident after the load, MB" \
    "restart to first answer, s"
  for kind in "${kinds[@]}"; do
    for_each_start fill_and_restart "$kind" "$count" "$heap_mb"
    row "$(with_heap "$kind" "$heap_mb")" "$(range_of "$kind" "$count" rss_kb %.0f 1024)" \
      "$(range_of "$kind" "$count" ms %.1f 1000)"
  done
}

build_all
for part in "${named[@]}"; do
  say "$part"
  case $part in
    znodes) publish_output znodes znodes 1 ;;
    znodes10) publish_output - znodes 10 ;;
  esac
done
