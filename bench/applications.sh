#!/bin/bash
# Compares Quoll with Apache ZooKeeper 3.8 and 3.9 and with the floor, under loads in which each session waits for its
# answer. The servers of a part run at once, and get short loads in turn. Prints the medians of all rounds as Markdown.
#   bench/applications.sh [--quick] [--write] [--rounds N] [--seconds N] [--warm-up N] [--tls-sessions N] [part...]
# Parts, all by default:
#   one       one server
#   three     three servers; without the floor, which does not replicate
#   tls       one server with TLS 1.3; without the floor, which has no TLS. Needs openssl and its headers.
#   one-core  the latency of reads, when the server and the load generator share one core
# APACHE_39_CLASSPATH is the class path of Apache's 3.9, with Netty. --write updates the tables in docs/internals/benchmarks.md.
cd "$(dirname "$0")/.."
. bench/lib.sh
. bench/servers.sh
rounds=3
seconds=1
warm_up_seconds=15
sessions=500
tls_sessions=100   # Each run opens its own, and 500 handshakes with a JVM take several seconds.
parts=()
while [ $# -gt 0 ]; do
  case $1 in
    --quick) quick=1 rounds=1 seconds=0.5 warm_up_seconds=1 ;;
    --write) write=1 ;;
    --rounds) rounds=${2:-}; shift ;;
    --seconds) seconds=$2; shift ;;
    --warm-up) warm_up_seconds=$2; shift ;;
    --tls-sessions) tls_sessions=$2; shift ;;
    one | three | tls | one-core) parts+=("$1") ;;
    *) echo "no such option or part: $1" >&2; exit 2 ;;
  esac
  [[ $rounds =~ ^[1-9][0-9]*$ ]] || { echo "--rounds takes a positive integer" >&2; exit 2; }
  shift
done
[ ${#parts[@]} -gt 0 ] || parts=(one three tls one-core)
loads=(get set lock insert list-1000 herd list-20000)
floor_options=(-s 100 -d)
declare -A title=([floor]=floor [apache]="Apache 3.8" [apache39]="Apache 3.9" [quoll]=Quoll)

apaches=(apache)
if [ -n "${APACHE_39_CLASSPATH:-}" ]; then
  apaches+=(apache39)
  read_apache39_version
else
  say "APACHE_39_CLASSPATH is not set, so the tables leave out Apache 3.9"
fi

# ---- Measuring ----

# Handshakes are not measured, and with client certificates they would take longer than the loads.
start_for_tls() { start_with_tls "$1" ssl.clientAuth=none; }

load_with_tls() { # kind, then the load
  "$work/bin/zkload-tls" -h "127.0.0.1:${secure_port[$1]}" -P "${pid[$1]}" -T "${@:2}"
}

run_load() { # function kind load seconds
  local options=(-o "$3" -c "$sessions" -m 1000)
  [[ $3 != list-* ]] || options=(-o list -c 50 -m "${3#list-}")
  "$1" "$2" -t "$4" -s 100 -k 1000 "${options[@]}"
}

measure() { # the functions that start and load a kind: runs $loads on $kinds
  local kind what server
  rm -f "$work"/*.lines
  for kind in "${kinds[@]}"; do "$1" "$kind"; done

  # The JVM compiles the code of each load while it runs.
  if [ "$warm_up_seconds" != 0 ]; then
    for what in "${loads[@]}"; do
      for kind in "${apaches[@]}"; do run_load "$2" "$kind" "$what" "$warm_up_seconds" > /dev/null; done
    done
  fi
  for what in "${loads[@]}"; do
    for _ in $(seq "$rounds"); do
      for kind in "${kinds[@]}"; do run_load "$2" "$kind" "$what" "$seconds" | note "$kind" "$what"; done
    done
  done
  for server in "${!pid[@]}"; do end_one "$server"; done
}

# ---- Tables ----

row() { printf '| %s ' "$@"; echo '|'; }

heading() { row "$sessions sessions, 50 for lists" "$@"; printf '|---%.0s' "" "$@"; echo '|'; }

quoll_to() { calc "$(of quoll "$2" "$3") / $(of "$@")" "%.2f ×"; } # kind load field

quoll_tail() { calc "$(of quoll "$1" p99_us) / $(of quoll "$1" p50_us)" "%.1f ×"; } # load

faster_apache() { # load
  local kind
  for kind in "${apaches[@]}"; do echo "$(of "$kind" "$1" rounds_per_s) $kind"; done | sort -n | sed -n '$s/.* //p'
}

rate_table() {
  local kind what rival cells=() rate=rounds_per_s cpu=server_cpu_us_per_round
  for kind in "${kinds[@]}"; do cells+=("${title[$kind]} /s" "µs CPU"); done
  cells+=("Quoll to ${apache39_version:+the faster }Apache" CPU)
  [ "${kinds[0]}" != floor ] || cells+=("Quoll to the floor")
  heading "${cells[@]}" "Quoll's p99 to its median"
  for what in "${loads[@]}"; do
    cells=()
    for kind in "${kinds[@]}"; do
      cells+=("$(calc "$(of "$kind" "$what" $rate)" %.0f)" "$(calc "$(of "$kind" "$what" $cpu)")")
    done
    rival=$(faster_apache "$what")
    cells+=("$(quoll_to "$rival" "$what" $rate)" "$(quoll_to "$rival" "$what" $cpu)")
    [ "${kinds[0]}" != floor ] || cells+=("$(quoll_to floor "$what" $rate)")
    row "${what/-/ }" "${cells[@]}" "$(quoll_tail "$what")"
  done
}

latency_table() {
  local kind what cells=()
  for kind in "${kinds[@]}"; do cells+=("${title[$kind]}, median µs" p99); done
  heading "${cells[@]}" "Quoll's p99 to its median"
  for what in "${loads[@]}"; do
    cells=()
    for kind in "${kinds[@]}"; do cells+=("$(of "$kind" "$what" p50_us)" "$(of "$kind" "$what" p99_us)"); done
    row "${what/-/ }" "${cells[@]}" "$(quoll_tail "$what")"
  done
}

# ---- Parts ----

one_part() {
  local kinds=(floor "${apaches[@]}" quoll)
  measure start load
  rate_table | publish applications
}

three_part() {
  local kinds=("${apaches[@]}" quoll)
  measure begin_all load_all
  rate_table | publish applications-three
}

tls_part() {
  local kinds=("${apaches[@]}" quoll) sessions=$tls_sessions
  compile zkload-tls bench/load/*.c -DWITH_TLS -lssl -lcrypto
  make_certificates
  measure start_for_tls load_with_tls
  rate_table | publish applications-tls
}

# The servers are pinned from their start, because they choose their threads by the number of cores.
one_core_part() {
  local kinds=(floor "${apaches[@]}" quoll) loads=(get list-1000 list-20000)
  local pinned=(taskset -c "$(sed -n 's/^Cpus_allowed_list:\s*\([0-9]*\).*/\1/p' /proc/self/status)")
  measure start load
  latency_table | publish applications-one-core
}

build_all
for part in "${parts[@]}"; do
  say "$part"
  "${part/-/_}_part"
done
