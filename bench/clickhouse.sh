#!/bin/bash
# Runs ClickHouse's own client against three Quoll servers, with clickHouseExtensions off and on, and kills the leader
# meanwhile. Prints the medians of all rounds as Markdown.
#   bench/clickhouse.sh [--quick]
# Installs chdb (600 MB) with npm, unless CHDB names a directory with it in node_modules.
cd "$(dirname "$0")/.."
. bench/lib.sh
. bench/servers.sh
kinds=(quoll)
rounds=5
for option in "$@"; do
  case $option in
    --quick) quick=1 rounds=1 ;;
    *) echo "no such option: $option" >&2; exit 2 ;;
  esac
done

run_round() { # the key's value
  begin_all quoll "clickHouseExtensions=$1"
  local leader step line path
  leader=$(leader_of quoll)
  NODE_PATH=$chdb/node_modules node bench/clickhouse.js "$work/clickhouse" "$(ports_of quoll)" \
    "${port[quoll-$leader]}" "${pid[quoll-$leader]}" > "$work/round"
  while read -r step line; do note "$1" "$step" <<< "$line"; done < "$work/round"
  [ -z "$(status_of "quoll-$leader" Mode)" ] || give_up_on "quoll-$leader" "was not killed"
  for path in /maps /tables; do
    [ "$("$quoll" ls --server "$(addresses_of quoll)" $path)" = "[]" ] || { say "$path is not empty"; exit 1; }
  done
  end_all quoll
  forget clickhouse
}

step_row() { # step title
  echo "| $2 | $(of false "$1" requests) | $(of true "$1" requests) | $(of false "$1" ms) | $(of true "$1" ms) |"
}

opcodes() { field "$(cat "$work/$1.all.lines")" opcodes | tr , '\n' | sort -Vu | paste -sd ' '; }

table() {
  echo "| step | requests, off | requests, on | ms, off | ms, on |"
  echo "|---|--:|--:|--:|--:|"
  step_row create-map "create 10 \`KeeperMap\` tables"
  step_row fill-map "insert 1,000 rows into each"
  step_row read-map "read them"
  step_row create-replicated "create 10 replicated tables"
  step_row failover "insert 1,000 more rows into each map, while the leader is killed"
  step_row drop-map "drop the maps"
  step_row drop-replicated "drop the replicated tables"
  echo
  echo "The opcodes that ClickHouse $(field "$(head -n 1 "$work/true.all.lines")" version) sent:"
  echo
  echo "- off: $(opcodes false)"
  echo "- on: $(opcodes true)"
}

build_all
chdb=${CHDB:-$work/chdb}
[ -n "${CHDB:-}" ] || npm install --silent --ignore-scripts --no-audit --prefix "$chdb" chdb@3.4.0
for _ in $(seq "$rounds"); do
  run_round false
  run_round true
done
publish_output - table
