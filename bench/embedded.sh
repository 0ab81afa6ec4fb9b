#!/bin/bash
# Compares three members inside ASP.NET Core applications with three programs "quoll serve". Needs curl.
#   bench/embedded.sh [options of lib.sh]
# QUOLL_EMBEDDED_HOST can name a built tests/Quoll.EmbeddedHost.
cd "$(dirname "$0")/.."
. bench/lib.sh
. bench/servers.sh
rounds=5
seconds=1
parse_arguments "" "$@"
kinds=(quoll embedded)
loads=(get set lock)

call() { curl --silent --fail --unix-socket "$work/$1/app.sock" "http://application$2"; } # server path

call_all() { # path
  local i calls=()
  for i in "${servers[@]}"; do
    call "embedded-$i" "$1" &
    calls+=($!)
  done
  for i in "${calls[@]}"; do wait "$i"; done
}

await_ready() { # server
  local deadline=$((SECONDS + 180))
  until call "$1" /ready > /dev/null; do
    [ "$SECONDS" -lt "$deadline" ] || give_up_on "$1" "did not become ready"
    sleep 0.1
  done
}

resident_kb() { awk '/^VmRSS/ { print $2 }' "/proc/${pid[$1]}/status"; } # server

# Each member has a client with a session. The application without one has answered the same health check.
measure_memory() {
  local i
  configure embedded
  launch embedded --Trial:Member=false
  await_ready embedded
  for i in "${servers[@]}"; do
    await_ready "embedded-$i"
    call "embedded-$i" /ephemeral > /dev/null
  done
  [ -n "$quick" ] || sleep 20
  added=$(for i in "${servers[@]}"; do resident_kb "embedded-$i"; done | sort -n | tail -n 1)
  added=$((added - $(resident_kb embedded)))
  end_one embedded
}

run_load() { # kind load seconds
  local keys=1000
  [ "$2" != lock ] || keys=1
  load_all "$1" -o "$2" -c 500 -k "$keys" -s 100 -m 0 -t "$3"
}

measure_rates() {
  local what kind
  for what in "${loads[@]}"; do
    # .NET compiles the application's copy of the server while it runs.
    [ -n "$quick" ] || run_load embedded "$what" 20 > /dev/null
    for _ in $(seq "$rounds"); do
      for kind in $(shuf --echo "${kinds[@]}"); do
        run_load "$kind" "$what" "$seconds" | sed 's/ops_per_s/rounds_per_s/' | note "$kind" "$what"
      done
    done
  done
}

epoch() { echo $(($(status_of embedded-1 Zxid) >> 32)); }

# Each round has new processes, because a pool keeps its threads for a while.
measure_starvation() {
  local i before
  for _ in $(seq "$rounds"); do
    end_all embedded
    begin_all embedded
    for i in "${servers[@]}"; do await_ready "embedded-$i"; done
    call_all /write
    sleep 2
    call_all /longest-write > /dev/null
    before=$(epoch)
    call_all /block/500
    sleep 3
    for i in "${servers[@]}"; do echo "ms=$(call "embedded-$i" /longest-write)"; done | note embedded starved
    elections=$((${elections:-0} + $(epoch) - before))
  done
}

table() {
  local what share
  heading "three servers, 500 sessions" program embedded "share of the program's"
  for what in "${loads[@]}"; do
    share=$(paste <(field "$(cat "$work/embedded.$what.lines")" rounds_per_s) \
      <(field "$(cat "$work/quoll.$what.lines")" rounds_per_s) | awk '{ print $1 / $2 }' | median)
    row "$what /s" "$(calc "$(of quoll "$what" rounds_per_s)" %.0f)" \
      "$(calc "$(of embedded "$what" rounds_per_s)" %.0f)" "$(calc "$share" %.2f)"
  done
  row "memory that an idle member and its client add" "" "$(megabytes "$added")" ""
  row "longest write with 500 blocked threads in each instance" "" \
    "$(field "$(cat "$work/embedded.starved.lines")" ms | sort -n | tail -n 1) ms" ""
  row "elections meanwhile" "" "$elections" ""
}

build_all
[ -n "${QUOLL_EMBEDDED_HOST:-}" ] || dotnet build -c Release tests/Quoll.EmbeddedHost --verbosity quiet > /dev/null
begin_all embedded
measure_memory
begin_all quoll
measure_rates
end_all quoll
measure_starvation
publish_output embedded table
