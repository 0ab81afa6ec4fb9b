#!/bin/bash
# Measures the console's requests on a server with a million znodes and many sessions, and what they cost its clients.
#   bench/console.sh [--quick] [--rounds N] [--seconds N]
# SESSIONS sets the number of idle sessions, which the limit of open files must allow.
cd "$(dirname "$0")/.."
. bench/lib.sh
. bench/servers.sh
seconds=3
parse_arguments "" "$@"
kinds=(quoll)
sessions=${SESSIONS:-$((quick ? 180 : 18000))}
znodes=$((quick ? 10000 : 1000000))
admin=29680

# Asks as an open page does, until the load ends. Prints the seconds of each answer.
ask_during() { # pid route
  while true; do
    curl --fail --silent --show-error --output /dev/null --write-out '%{time_total}\n' "http://127.0.0.1:$admin/$2"
    sleep 1
    kill -0 "$1" 2> /dev/null || break
  done
}

table() {
  local route routes=(livez api/v1/{overview,sessions,load,recipes,sizes,search?name=99}) loading
  configure quoll "admin.serverPort=$admin" snapCount=10000000
  sed -i /^admin.enableServer/d "$work/quoll/zoo.cfg"
  launch quoll
  await_mode quoll standalone
  fill quoll "$znodes" > /dev/null
  "$work/bin/zkscale" idle "127.0.0.1:${port[quoll]}" -c "$sessions" -t 600 -T 30000 > /dev/null &
  pid[idle]=$!
  until [ "$(status_of quoll Connections)" -gt "$sessions" ]; do kill -0 "${pid[idle]}"; sleep 0.2; done
  for _ in $(seq "$rounds"); do
    for route in "${routes[@]}"; do
      load quoll -c 4 -w 1 -t "$seconds" -r 100 -s 100 -k 1000 | note quoll "${route##*/}" &
      loading=$!
      ask_during "$loading" "$route" >> "$work/${route##*/}.times"
      wait "$loading"
    done
  done
  echo "| $znodes znodes, $sessions sessions | answer | reads of 4 clients: p99 | p99.9 |"
  echo "|---|---|---|---|"
  for route in "${routes[@]##*/}"; do
    echo "| \`$route\` | $(calc "$(median < "$work/$route.times") * 1000" "%.0f ms")" \
      "| $(of quoll "$route" read_p99_us) µs | $(of quoll "$route" read_p999_us) µs |"
  done
}

build_all
publish_output - table
