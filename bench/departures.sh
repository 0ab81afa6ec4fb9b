#!/bin/bash
# Measures how long clients wait when others leave with two million watches. All are clients of the leader of three
# servers, and those that stay send 2,000 requests a second, half of them writes. Prints Markdown. Needs curl.
# Exits with 1 after an election, or if a request has taken a third of leaderTimeout. A quick run checks only the first.
#   bench/departures.sh [options of lib.sh]
cd "$(dirname "$0")/.." || exit
. bench/lib.sh
. bench/servers.sh
kinds=(quoll)
parse_arguments "" "$@"
watches=$((quick ? 50000 : 2000000))
crowds=(1 1000)
limit_ms=300

metrics_port() { echo $((${port[$1]} + 40)); } # server

begin_servers() { # sets $leader
  local i
  configure_all quoll metricsProvider.httpHost=127.0.0.1 \
    metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
  for i in "${servers[@]}"; do
    echo "metricsProvider.httpPort=$(metrics_port "quoll-$i")" >> "$work/quoll-$i/zoo.cfg"
    launch "quoll-$i"
  done
  await_all quoll
  leader=quoll-$(leader_of quoll)
  fill "$leader" 1000 > /dev/null
}

epoch() { echo $(($(status_of "$leader" Zxid) >> 32)); }

# Unlike the count of watches, this falls only as the server removes them.
watch_bytes() {
  curl --fail --silent --show-error "http://127.0.0.1:$(metrics_port "$leader")/metrics" |
    awk '/^quoll_memory_used_bytes.*"watches"/ { print $2 }' | grep . || give_up_on "$leader" "reports no memory"
}

leak() { # clients: sets ${pid[leakers]}
  local output
  exec {output}< <(exec "$work/bin/zkscale" leak "127.0.0.1:${port[$leader]}" -c "$1" -n $((watches / $1)) -T 600000)
  pid[leakers]=$!
  read -r -u "$output" || give_up_on "$leader" "did not take the watches"
  exec {output}<&-
  [ "$(ask "$leader" wchs | sed -n 's/^Total watches://p')" = "$watches" ] || give_up_on "$leader" "lacks watches"
}

depart() {
  local bytes deadline=$((SECONDS + 60))
  kill_one leakers
  while bytes=$(watch_bytes) || exit; [ "$bytes" != 0 ]; do
    [ "$SECONDS" -lt "$deadline" ] || give_up_on "$leader" "keeps the watches"
    sleep 0.2
  done
}

measure() { # clients
  local results generator before
  leak "$1"
  before=$(epoch)
  coproc paced { load "$leader" -o paced -R 2000 -c 32 -k 1000 -g 1 -s 100 -p /fill; }
  generator=$!
  exec {results}<&"${paced[0]}"
  read -r -u "$results"
  depart
  echo >&"${paced[1]}"
  note quoll "$1" <&"$results"
  wait "$generator"
  exec {results}<&-
  [ "$(epoch)" = "$before" ] || give_up_on "$leader" "has lost its leadership"
}

longest() { # clients read|write: in milliseconds, of all runs
  calc "$(field "$(cat "$work/quoll.$1.lines")" "$2_max_us" | sort -n | tail -n 1) / 1000"
}

table() {
  local clients
  heading "clients that leave with $watches watches" "memory is free after, s" "others' writes: median, ms" \
    "longest read of all runs, ms" "longest write of all runs, ms"
  for clients in "${crowds[@]}"; do
    row "$clients" "$(calc "$(of quoll "$clients" seconds)")" "$(calc "$(of quoll "$clients" write_p50_us) / 1000")" \
      "$(longest "$clients" read)" "$(longest "$clients" write)"
  done
}

check_limit() {
  local clients
  for clients in "${crowds[@]}"; do
    holds "$(longest "$clients" read) < $limit_ms && $(longest "$clients" write) < $limit_ms" ||
      { echo "a request took at least $limit_ms ms when $clients client(s) left" >&2; return 1; }
  done
}

build_all
begin_servers
for _ in $(seq "$rounds"); do
  for clients in "${crowds[@]}"; do measure "$clients"; done
done
publish_output departures table
[ -n "$quick" ] || check_limit
