#!/bin/bash
# Compares the memory and the start time of Quoll and Apache ZooKeeper. Prints Markdown.
#   bench/scale.sh [options of lib.sh] [part...]
# Parts: empty znodes watches idle backups; all these by default. The part znodes10 has ten million znodes.
cd "$(dirname "$0")/.."
. bench/lib.sh
parse_arguments "empty znodes znodes10 watches idle backups" "$@"
default_to empty znodes watches idle backups
million=$((quick ? 10000 : 1000000))

# A JVM grows into the heap that it is given. To compare memory, it gets a small one that holds the data.
heap_mb_for_znodes=700
heap_mb_for_watches=256

with_heap() { if [ "$1" = apache ]; then echo "Apache, heap of $2 MB"; else name_of "$1"; fi; } # kind megabytes

time_starts() { # kind name
  for _ in $(seq "$rounds"); do
    start "$1"
    note "$1" "$2" <<< "ms=$ready rss_kb=$resident"
    stop "$1"
  done
  forget "$1"
}

empty() {
  local kind
  heading "empty server" "start to first answer" "resident then"
  for kind in "${kinds[@]}"; do
    time_starts "$kind" empty
    row "$(name_of "$kind")" "$(of "$kind" empty ms) ms" "$(megabytes "$(of "$kind" empty rss_kb)")"
  done
}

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

watches() {
  local kind line
  heading "$million watches on $((million / 100)) paths by 100 sessions" "resident"
  for kind in "${kinds[@]}"; do
    HEAP=${heap_mb_for_watches}m start "$kind"
    line=$(scale "$kind" watch -c 100 -n $((million / 100)) -T 600000)
    stop "$kind"
    forget "$kind"
    row "$(with_heap "$kind" "$heap_mb_for_watches")" "$(megabytes "$(field "$line" rss_kb)")"
  done
}

# Only Quoll, because the growth of a JVM's resident memory says little about the size of its objects.
idle() {
  local line sessions=$((million / 100)) kinds=(quoll)
  start quoll
  load quoll -c 50 -w 20 -t 1 -r 50 -s 1024 -k 1000 > /dev/null   # allocates the buffers that all sessions share
  line=$(scale quoll idle -c "$sessions" -t $((quick ? 1 : 5)) -T 30000)
  stop quoll
  forget quoll
  {
    heading "$sessions idle sessions, a ping every 10 s each" "opened in" "of a core" "memory per session"
    row Quoll "$(field "$line" opened_s) s" "$(field "$line" core_percent)%" "$(field "$line" kb_each) KB"
  } | publish idle
}

timed_row() { # title, then the arguments of quoll
  local since=$EPOCHREALTIME
  "$quoll" "${@:2}" > /dev/null
  row "$1" "$(calc "$EPOCHREALTIME - $since") s"
}

backup_table() {
  local server=(--server "127.0.0.1:${port[quoll]}")
  heading "$million znodes of 100 B, one run" time
  timed_row '`quoll backup`, the first one' backup "${server[@]}" --data "$work/quoll/data" "$work/backups"
  timed_row '`quoll restore --to DIRECTORY --exact`' restore --to "$work/restored" --exact "$work/backups"
  timed_row '`quoll restore --subtree`, into a new path' restore "${server[@]}" --subtree /fill --into /copy \
    --yes "$work/backups"
}

backups() {
  local kinds=(quoll)
  start quoll
  fill quoll "$million" > /dev/null
  publish_output backups backup_table
  stop quoll
  forget quoll
}

build_all
for part in "${named[@]}"; do
  say "$part"
  case $part in
    empty | watches) publish_output "$part" "$part" ;;
    znodes) publish_output znodes znodes 1 ;;
    znodes10) publish_output - znodes 10 ;;
    idle | backups) "$part" ;;
  esac
done
