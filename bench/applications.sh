#!/bin/bash
# Compares the speed of Quoll with Apache ZooKeeper and with the stub. The servers of a part run at once, and get short
# loads in random order. Each part starts its servers several times. Prints the medians and the ranges as Markdown.
#   bench/applications.sh [options of lib.sh] [part...] [load...]
# Parts, all by default:
#   one     one server
#   tls     one server with TLS 1.3. Needs openssl and its headers.
#   three   three servers
#   secure  three servers with TLS everywhere, and client certificates. Needs openssl and its headers.
#   quorum  three Quoll servers with and without sslQuorum, and the latency of a lone write beside its stub
#   events  2,000 persistent watchers at one follower, without and with TLS. Needs openssl and its headers.
# Loads of the first four parts, all by default:
#   get set lock insert list-1000 herd list-20000 lone-write pipelined-get pipelined-set
cd "$(dirname "$0")/.."
. bench/lib.sh
. bench/servers.sh
seconds=0.5
sessions=500
watchers=2000
burst=100
all_parts=(one tls three secure quorum events)
# Each run leaves its znodes behind, so the largest list comes last.
all_loads=(get set lock insert lone-write pipelined-get pipelined-set herd list-1000 list-20000)
parse_arguments "${all_parts[*]} ${all_loads[*]}" "$@"
mapfile -t parts < <(named_or_all "${all_parts[@]}")
mapfile -t loads < <(named_or_all "${all_loads[@]}")

# ---- Measuring ----

load_with_tls() { # kind, then the load
  "$work/bin/zkload" -h "127.0.0.1:${secure_port[$1]}" -P "${pid[$1]}" -T "${@:2}"
}

# The writer is at the leader, and the watchers at one follower. The stub is a single server.
load_follower() { # kind, then the load
  local leader=$1 follower=$1 number
  if [ "$1" != stub ]; then
    number=$(leader_of "$1")
    leader=$1-${number:?no server leads} follower=$1-$((number % 3 + 1))
  fi
  local ports=("${port[$leader]}" "${port[$follower]}")
  [ -z "$tls" ] || ports=("${secure_port[$leader]}" "${secure_port[$follower]}")
  "$work/bin/zkload" -h "127.0.0.1:${ports[0]},127.0.0.1:${ports[1]}" -P "$(pids_of "$1")" ${tls:+-T} "${@:2}"
}

run_load() { # function kind load seconds
  local options
  case $3 in
    get | set) options=(-o "$3" -c "$sessions" -k 1000) ;;
    lock | insert) options=(-o "$3" -c "$sessions") ;;
    herd) options=(-o herd -c "$sessions" -m 1000) ;;
    list-*) options=(-o list -c 50 -m "${3#list-}") ;;
    set-*) options=(-o set -c "${3#set-}" -k 1000) ;;
    events-*) options=(-o events -c $((watchers + 1)) -w "$burst" -k 100 -s "${3##*-}") ;;
    lone-write) options=(-o set -c 1) ;;
    pipelined-get) options=(-c 50 -w 20 -r 100 -k 1000) ;;
    pipelined-set) options=(-c 50 -w 20 -r 0 -k 1000) ;;
  esac
  "$1" "$2" -t "$4" -s 100 -k 1 -m 0 "${options[@]}" | sed 's/ops_per_s/rounds_per_s/; s/_per_op=/_per_round=/'
}

measure() { # the function that loads a kind, then the loads: runs them on $kinds
  local kind what
  for what in "${@:2}"; do
    if is_among apache "${kinds[@]}"; then warm_up "${what/-/ }" "$(pids_of apache)" run_load "$1" apache "$what"; fi
    for _ in $(seq "$rounds"); do
      for kind in $(shuf --echo "${kinds[@]}"); do
        run_load "$1" "$kind" "$what" "$seconds" | note "$kind" "$what"
      done
    done
  done
}

# ---- Tables ----

rate_ratio() { range_of_ratios "$1" "$2" "$3" rounds_per_s "${4:-%.1f}"; } # kind kind load [format]

rate_table() {
  local kind what cells=()
  for kind in "${kinds[@]}"; do cells+=("$(name_of "$kind") /s" "µs CPU"); done
  if is_among apache "${kinds[@]}"; then cells+=("Quoll to Apache"); fi
  if is_among stub "${kinds[@]}"; then cells+=("Quoll to stub"); fi
  heading "up to $sessions sessions, $(count_of_starts)" "${cells[@]}"
  for what in "${loads[@]}"; do
    cells=()
    for kind in "${kinds[@]}"; do
      cells+=("$(rate "$kind" "$what")" "$(calc "$(of "$kind" "$what" server_cpu_us_per_round)")")
    done
    if is_among apache "${kinds[@]}"; then cells+=("$(rate_ratio quoll apache "$what")"); fi
    if is_among stub "${kinds[@]}"; then cells+=("$(rate_ratio quoll stub "$what")"); fi
    row "${what/-/ }" "${cells[@]}"
  done
}

quorum_tables() {
  local kind what
  heading "writes on three Quoll servers, $(count_of_starts)" "plain /s" 'with `sslQuorum` /s' \
    "share of the plain rate"
  for what in set-500 set-30; do
    row "${what#set-} sessions" "$(rate quoll "$what")" "$(rate secure "$what")" \
      "$(rate_ratio secure quoll "$what" %.2f)"
  done
  echo
  heading "a lone write at the leader" "median, µs" "p99, µs" "median to the stub's" "to plain Quoll's"
  for kind in "${kinds[@]}"; do
    row "$(name_of "$kind")" "$(of "$kind" lone-write p50_us)" "$(of "$kind" lone-write p99_us)" \
      "$(range_of_ratios "$kind" stub lone-write p50_us %.2f)" \
      "$(range_of_ratios "$kind" quoll lone-write p50_us %.2f)"
  done
}

events_table() {
  local kind what cells=()
  for kind in "${kinds[@]}"; do cells+=("$(name_of "$kind"), events/s"); done
  if is_among apache "${kinds[@]}"; then cells+=("Quoll to Apache"); fi
  heading "$watchers watchers, $(count_of_starts)" "${cells[@]}" "Quoll to stub"
  for what in events-{plain,tls}-{100,10000}; do
    cells=()
    for kind in "${kinds[@]}"; do
      cells+=("$(calc "$(of "$kind" "$what" rounds_per_s) * $burst * $watchers" %.0f)")
    done
    if is_among apache "${kinds[@]}"; then cells+=("$(rate_ratio quoll apache "$what")"); fi
    row "values of ${what##*-} bytes$([[ $what != *-tls-* ]] || echo ", TLS")" "${cells[@]}" \
      "$(rate_ratio quoll stub "$what")"
  done
}

# ---- Parts. Each function measures one start. ----

one_part() {
  local kind
  for kind in "${kinds[@]}"; do start "$kind"; done
  measure load "${loads[@]}"
}

tls_part() {
  local kind
  for kind in "${products[@]}"; do start_with_tls "$kind" ssl.clientAuth=none; done
  start_stub stub -T "$work/server.pem"
  secure_port[stub]=${port[stub]}
  measure load_with_tls "${loads[@]}"
}

three_part() {
  local kind
  for kind in "${kinds[@]}"; do begin_all "$kind"; done
  measure load_all "${loads[@]}"
}

secure_part() {
  local kind
  for kind in "${kinds[@]}"; do begin_all_secure "$kind"; done
  measure load_all_secure "${loads[@]}"
}

quorum_part() {
  local kinds=(quoll secure)
  begin_all quoll
  begin_all secure "${quorum_tls[@]}"
  start_stub stub-3 -i
  start_stub stub-2 -i
  start_stub stub-1 -f "127.0.0.1:${port[stub-2]}" -f "127.0.0.1:${port[stub-3]}"
  measure load_all set-500 set-30
  kinds=(stub quoll secure)
  measure load_all lone-write
}

events_part() {
  local kind tls=''
  for kind in "${products[@]}"; do begin_all_with_tls "$kind" ssl.clientAuth=none; done
  start_stub stub
  measure load_follower events-plain-{100,10000}
  end_one stub
  start_stub stub -T "$work/server.pem"
  secure_port[stub]=${port[stub]} tls=1
  measure load_follower events-tls-{100,10000}
}

run_part() { # part, the name of its table, the function that prints it, then the kinds
  local kinds=("${@:4}")
  for_each_start "$1_part"
  publish_output "$2" "$3"
  rm "$work"/*.lines
}

build_all
products=("${kinds[@]}")
[ -z "$quick" ] || watchers=50
if [[ ${parts[*]} =~ tls|secure|quorum|events ]]; then make_certificates; fi
if [[ ${parts[*]} =~ tls|secure|events ]]; then
  compile zkload bench/load/*.c -DWITH_TLS -lssl -lcrypto
  compile stub bench/stub/*.c -DWITH_TLS -lssl -lcrypto
fi

# Each run opens its own sessions. With more than 100 of them, TLS handshakes would take longer than the loads.
for part in "${parts[@]}"; do
  say "$part"
  case $part in
    one) run_part one applications rate_table stub "${products[@]}" ;;
    tls) sessions=100 run_part tls applications-tls rate_table stub "${products[@]}" ;;
    three) run_part three applications-three rate_table "${products[@]}" ;;
    secure) sessions=100 run_part secure applications-secure rate_table "${products[@]}" ;;
    quorum) run_part quorum quorum quorum_tables stub quoll secure ;;
    events) run_part events events events_table stub "${products[@]}" ;;
  esac
done
