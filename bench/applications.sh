#!/bin/bash
# Compares the speed of Quoll with Apache ZooKeeper and with the stub. The servers of a part run at once, and get short
# loads in random order. Each part starts its servers several times. Prints the medians and the ranges as Markdown.
#   bench/applications.sh [options of lib.sh] [part...] [load...]
# Parts, all by default:
#   one     one server
#   tls     one server with TLS 1.3. Needs openssl and its headers.
#   three   three servers
#   secure  three servers with TLS everywhere, and client certificates. Needs openssl and its headers.
# Loads, all by default:
#   get set lock insert list-1000 herd list-20000 lone-write pipelined-get pipelined-set
cd "$(dirname "$0")/.."
. bench/lib.sh
. bench/servers.sh
seconds=0.5
sessions=500
all_parts=(one tls three secure)
# Each run leaves its znodes behind, so the largest list comes last.
all_loads=(get set lock insert lone-write pipelined-get pipelined-set herd list-1000 list-20000)
parse_arguments "${all_parts[*]} ${all_loads[*]}" "$@"
mapfile -t parts < <(named_or_all "${all_parts[@]}")
mapfile -t loads < <(named_or_all "${all_loads[@]}")

# ---- Measuring ----

load_with_tls() { # kind, then the load
  "$work/bin/zkload" -h "127.0.0.1:${secure_port[$1]}" -P "${pid[$1]}" -T "${@:2}"
}

run_load() { # function kind load seconds
  local options
  case $3 in
    get | set) options=(-o "$3" -c "$sessions" -k 1000) ;;
    lock | insert) options=(-o "$3" -c "$sessions") ;;
    herd) options=(-o herd -c "$sessions" -m 1000) ;;
    list-*) options=(-o list -c 50 -m "${3#list-}") ;;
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

rate_ratio() { range_of_ratios "$@" rounds_per_s; } # kind kind load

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

run_part() { # part, the name of its table, then the kinds
  local kinds=("${@:3}")
  for_each_start "$1_part"
  publish_output "$2" rate_table
  rm "$work"/*.lines
}

build_all
products=("${kinds[@]}")
if [[ ${parts[*]} =~ tls|secure ]]; then
  make_certificates
  compile zkload bench/load/*.c -DWITH_TLS -lssl -lcrypto
  compile stub bench/stub/*.c -DWITH_TLS -lssl -lcrypto
fi

# Each run opens its own sessions. With more than 100 of them, TLS handshakes would take longer than the loads.
for part in "${parts[@]}"; do
  say "$part"
  case $part in
    one) run_part one applications stub "${products[@]}" ;;
    tls) sessions=100 run_part tls applications-tls stub "${products[@]}" ;;
    three) run_part three applications-three "${products[@]}" ;;
    secure) sessions=100 run_part secure applications-secure "${products[@]}" ;;
  esac
done
