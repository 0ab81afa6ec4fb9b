#!/bin/bash
# Measures how much Quoll's background work delays its clients. One server has a million znodes, and gets 2,000 requests
# a second, half of them writes. Prints Markdown. Needs curl, openssl and 3 GB of disk space.
#   bench/pauses.sh [options of lib.sh] [part...]
# Parts, all by default:
#   snapshot  while the server writes a snapshot
#   purge     while it deletes 1.2 GB of old snapshots and logs
#   deletes   while 300 MB of znodes are deleted, and in the next 11 s, in which it may trim its heap
cd "$(dirname "$0")/.."
. bench/lib.sh
. bench/servers.sh
kinds=(quoll)
parse_arguments "snapshot purge deletes" "$@"
mapfile -t parts < <(named_or_all snapshot purge deletes)
znodes=$((quick ? 100000 : 1000000))
purged_mb=$((quick ? 120 : 1200))
deleted_mb=$((quick ? 30 : 300))
admin_port=29680
password=$(openssl rand -hex 16)

wants() { is_among "$1" "${parts[@]}"; }

# ---- The server. It takes snapshots and purges only when this script tells it to. ----

begin_server() {
  local digest
  digest=$(printf %s "super:$password" | openssl sha1 -binary | base64)
  configure quoll snapCount=1000000000 snapSizeLimitInKb=0 "admin.serverPort=$admin_port" \
    admin.serverAddress=127.0.0.1 "DigestAuthenticationProvider.superDigest=super:$digest"
  sed -i -e /^admin.enableServer/d -e '/^autopurge.purgeInterval/s/=.*/=0/' "$work/quoll/zoo.cfg"
  launch quoll
  await_mode quoll standalone
  fill quoll "$znodes" > /dev/null
  exec {server_log}< <(exec tail -n 0 -f "$work/quoll/out")
  pid[tail]=$!
}

# Unlike polling, this takes no processor time from the measurement.
await_log() { # text
  local line
  while read -r -t 120 -u "$server_log" line; do [[ $line != *"$1"* ]] || return 0; done
  give_up_on quoll "did not log '$1'"
}

set_purge_interval() { # hours. A reload that turns purges on starts one at once.
  sed -i "/^autopurge.purgeInterval/s/=.*/=$1/" "$work/quoll/zoo.cfg"
  kill -HUP "${pid[quoll]}"
}

stored_mb() { du -sm "$work/quoll/data" | cut -f 1; }

# The snapshot closes the large log. Otherwise that could get a few writes after the oldest kept snapshot, and be kept.
grow_log() {
  local snapshot_mb=$((znodes * 200 >> 20))
  local missing_mb=$((purged_mb - snapshot_mb - $(stored_mb)))
  [ "$missing_mb" -le 0 ] || load quoll -c 1 -w 8 -t 0 -r 0 -k 1 -s 65536 -n $((missing_mb * 16)) > /dev/null
  snapshot
  wait "$request"
}

# A disk can stall for a while after large writes, which must not count against the next event.
settle() {
  sync --file-system "$work"
  sleep $((quick ? 0 : 2))
}

# ---- Events. Each returns when the server has finished. ----

calm() { sleep $((quick ? 1 : 3)); }

snapshot() {
  curl --fail --silent --show-error --output /dev/null --header "Authorization: digest super:$password" \
    "http://127.0.0.1:$admin_port/commands/snapshot?streaming=false" &
  request=$!
  await_log "snapshot written"
}

purge() {
  local deadline=$((SECONDS + 120))
  set_purge_interval 1
  await_log "old snapshots and logs"
  # A deleted file keeps its space for as long as it is open.
  while [ -n "$(find "/proc/${pid[quoll]}/fd" -lname "$work/* (deleted)" 2> /dev/null)" ]; do
    [ "$SECONDS" -lt "$deadline" ] || give_up_on quoll "keeps deleted files open"
    sleep 0.2
  done
}

deletes() {
  "$quoll" deleteall --yes --server "127.0.0.1:${port[quoll]}" /large > /dev/null
  sleep $((quick ? 1 : 11))
}

# ---- Measuring ----

during() { # event
  local results generator
  coproc paced { load quoll -o paced -R 2000 -c 32 -k 1000 -g $((znodes / 1000)) -s 100 -p /fill; }
  generator=$!
  exec {results}<&"${paced[0]}"
  read -r -u "$results"
  "$1"
  echo >&"${paced[1]}"
  note quoll "$1" <&"$results"
  wait "$generator"
  exec {results}<&-
}

run_round() {
  local before freed
  if wants purge; then grow_log; fi
  settle
  during calm
  wants snapshot || wants purge || return 0
  # A purge keeps three snapshots, so these make all earlier files obsolete.
  for _ in 1 2 3; do
    during snapshot
    wait "$request"
  done
  wants purge || return 0
  settle
  before=$(stored_mb)
  during purge
  freed=$((before - $(stored_mb)))
  [ "$freed" -gt $((purged_mb / 2)) ] || give_up_on quoll "purged only $freed MB"
  note quoll freed <<< "mb=$freed"
  set_purge_interval 0
}

title() {
  case $1 in
    calm) echo "no background work" ;;
    snapshot) echo "a snapshot" ;;
    purge) echo "a purge of $(of quoll freed mb) MB" ;;
    deletes) echo "deleting $deleted_mb MB of znodes, and afterwards" ;;
  esac
}

milliseconds() { calc "$(of quoll "$@") / 1000" %.2f; } # event field

table() {
  local event longest
  echo "| $znodes znodes, 2,000 requests/s | lasts, s | reads: p99, ms | writes: median, ms | p99, ms" \
    "| p99 to the first row | longest write of all runs, ms |"
  echo "|---|--:|--:|--:|--:|--:|--:|"
  for event in calm "${parts[@]}"; do
    longest=$(field "$(cat "$work/quoll.$event.lines")" write_max_us | sort -n | tail -n 1)
    echo "| $(title "$event") | $(calc "$(of quoll "$event" seconds)") | $(milliseconds "$event" read_p99_us)" \
      "| $(milliseconds "$event" write_p50_us) | $(milliseconds "$event" write_p99_us)" \
      "| $(calc "$(of quoll "$event" write_p99_us) / $(of quoll calm write_p99_us)") × | $(calc "$longest / 1000") |"
  done
}

build_all
begin_server
for _ in $(seq "$rounds"); do run_round; done
if wants deletes; then
  load quoll -c 1 -w 8 -t 0 -o fill -k 1 -s 65536 -n $((deleted_mb * 16)) -p /large > /dev/null
  settle
  during deletes
fi
publish_output pauses table
