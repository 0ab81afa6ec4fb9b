#!/bin/bash
# Connects 10,000 idle clients with TLS 1.3 and client certificates to three servers, and kills the leader. Measures
# their memory, and the time until all have reconnected. Prints Markdown. Needs openssl and its headers.
#   bench/tls.sh [options of lib.sh]
cd "$(dirname "$0")/.."
. bench/lib.sh
. bench/servers.sh
parse_arguments "" "$@"
clients=$((quick ? 100 : 10000))

build_all
gcc -O2 -o "$work/tlssessions" bench/tlssessions.c -lssl -lcrypto
make_certificates

resident() { # kind: kilobytes of its three servers
  cat "/proc/${pid[$1-1]}/status" "/proc/${pid[$1-2]}/status" "/proc/${pid[$1-3]}/status" | awk '/^VmRSS/ { sum += $2 } END { print sum }'
}

sessions() {
  local kind i ports before opened held back leader holder
  echo "| $clients clients, sessions of 10 s, three servers | opened in | memory per client | leader killed: all back after | sessions lost |"
  echo "|---|---|---|---|---|"
  for kind in "${kinds[@]}"; do
    configure_all "$kind" initLimit=10
    for i in "${servers[@]}"; do
      configure_tls "$kind-$i"
      launch "$kind-$i"
    done
    await_all "$kind"
    warm_up_all "$kind" sessions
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

publish_output tls-sessions sessions
