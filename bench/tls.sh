#!/bin/bash
# Compares Quoll and Apache ZooKeeper (Debian's package, with Netty) over TLS 1.3, with client certificates.
# Prints Markdown. Needs openssl and its headers.
#   bench/tls.sh [--write] [--rounds N] [--seconds N] [--clients N] [part...]
# load: `quoll bench` loads a server of each kind in turns, on the same cores; the medians of all rounds.
# sessions: many idle clients of three servers, whose leader is killed.
# Without a part, both. --write updates the tables in docs/internals/benchmarks.md.
cd "$(dirname "$0")/.."
. bench/lib.sh
. bench/servers.sh
rounds=3
seconds=4
clients=10000
parts=()
while [ $# -gt 0 ]; do
  case $1 in
    --write) write=1 ;;
    --rounds) rounds=$2; shift ;;
    --seconds) seconds=$2; shift ;;
    --clients) clients=$2; shift ;;
    load | sessions) parts+=("$1") ;;
    *) echo "no such option: $1" >&2; exit 2 ;;
  esac
  shift
done
[ ${#parts[@]} -gt 0 ] || parts=(load sessions)

build_all
gcc -O2 -o "$work/tlssessions" bench/tlssessions.c -lssl -lcrypto
make_certificates
printf '%s\n' client.secure=true "ssl.keyStore.location=$work/client.pem" "ssl.trustStore.location=$work/ca.pem" > "$work/client.cfg"

received() { ask "$1" mntr | sed -n 's/^zk_packets_received\t//p'; }

ticks() { awk '{ print $14 + $15 }' "/proc/${pid[$1]}/stat"; }

run_load() { # kind operation: adds requests per second, and the server's processor time for each in microseconds
  local before=$(received "$1") cpu=$(ticks "$1") rate requests
  rate=$("$quoll" bench "$2" --sessions 50 --outstanding 20 --size 1024 --seconds "$seconds" \
    --server "localhost:${secure_port[$1]}" --client-configuration "$work/client.cfg" \
    | sed -n 's/^[a-z]* *\([0-9,]*\) requests.*at most.*/\1/p' | tr -d ,)
  requests=$(($(received "$1") - before))
  echo "$rate" >> "$work/$1.$2.rate"
  calc "($(ticks "$1") - $cpu) * 10000 / $requests" "%.2f\n" >> "$work/$1.$2.cpu"
  say "$1 $2 $rate/s"
}

row() { # title operation
  local a=$(median < "$work/apache.$2.rate") q=$(median < "$work/quoll.$2.rate")
  local ac=$(median < "$work/apache.$2.cpu") qc=$(median < "$work/quoll.$2.cpu")
  echo "| $1 | $a | $ac | $q | $qc | $(calc "$q / $a") × | 1/$(calc "$ac / $qc") |"
}

load_part() {
  start_with_tls apache
  start_with_tls quoll
  for round in $(seq 0 "$rounds"); do
    [ "$round" != 1 ] || rm "$work"/*.rate "$work"/*.cpu   # the first round is the warm-up
    for operation in get set; do
      for kind in apache quoll; do run_load $kind $operation; done
    done
  done
  stop apache
  stop quoll

  echo "| | Apache /s | µs CPU | Quoll /s | µs CPU | Quoll to Apache | CPU |"
  echo "|---|---|---|---|---|---|---|"
  row reads get
  row writes set
}

resident() { # kind: kilobytes of its three servers
  cat "/proc/${pid[$1-1]}/status" "/proc/${pid[$1-2]}/status" "/proc/${pid[$1-3]}/status" | awk '/^VmRSS/ { sum += $2 } END { print sum }'
}

sessions() {
  local kind i ports before opened held back leader holder
  echo "| $clients clients, sessions of 10 s, three servers | opened in | memory per client | leader killed: all back after | sessions lost |"
  echo "|---|---|---|---|---|"
  for kind in apache quoll; do
    configure_all "$kind" initLimit=10
    for i in "${servers[@]}"; do
      configure_tls "$kind-$i"
      launch "$kind-$i"
    done
    await_all "$kind"
    ports=${secure_port[$kind-1]},${secure_port[$kind-2]},${secure_port[$kind-3]}
    before=$(resident $kind)

    coproc held { "$work/tlssessions" "$ports" "$clients" "$work/client.pem" "$work/ca.pem"; }
    holder=$held_PID
    read -r opened <&"${held[0]}"
    before=$(calc "($(resident $kind) - $before) / $clients" "%.1f KB")
    leader=$(leader_of "$kind")
    kill -9 "${pid[$kind-$leader]}"
    echo >&"${held[1]}"
    read -r back <&"${held[0]}"
    say "$kind $opened $before $back"
    opened=$(calc "$(field "$opened" ms) / 1000" "%.1f s")
    case $(field "$back" missing) in
      0) back="$(calc "$(field "$back" ms) / 1000" "%.1f s") | $(field "$back" lost)" ;;
      *) back="$(field "$back" missing) not back after a minute | unknown" ;;
    esac
    echo "| ${kind^} | $opened | $before | $back |"
    wait "$holder" || true
    end_all "$kind"
  done
}

for part in "${parts[@]}"; do
  case $part in
    load) publish_output tls load_part ;;
    sessions) publish_output tls-sessions sessions ;;
  esac
done
