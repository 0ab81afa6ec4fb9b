#!/bin/bash
# Takes thousands of clients on three servers through a killed leader and a rolling restart. Prints Markdown.
# Exits with 1 if a server crashes, or if Quoll loses a session or an event, or has a needless election. The part "tls"
# overloads two cores, so its losses count only with --quick.
# Needs openssl and its headers, and a limit of at least 20,000 open files.
#   bench/fleet.sh [options of lib.sh] [part...]
# Parts, both by default:
#   plain  30,000 sessions of 30 s
#   tls    10,000 sessions of 10 s, with TLS everywhere and client certificates
cd "$(dirname "$0")/.." || exit
. bench/lib.sh
. bench/servers.sh
parse_arguments "plain tls" "$@"
default_to plain tls
[ -n "$quick" ] || ulimit -n 20000 || refuse "this script needs a limit of 20,000 open files"

# ---- The load generators ----

# Each has its own source address, because one address has too few ports.
start_generators() { # the servers' addresses [the clients' PEM file]
  local i name command answer
  commands=() answers=()
  for i in $(seq "$generators"); do
    name=generator-$i
    mkdir "$work/$name"
    mkfifo "$work/$name"/{commands,answers}
    "$work/bin/zkfleet" "$1" "127.0.0.$i" $((clients / generators)) "$timeout" "${@:2}" \
      < "$work/$name/commands" > "$work/$name/answers" &
    pid[$name]=$!
    exec {command}> "$work/$name/commands" {answer}< "$work/$name/answers"
    commands+=("$command") answers+=("$answer")
  done
}

tell_generators() { # command: sets $report to their answers
  local pipe line
  report=
  for pipe in "${commands[@]}"; do echo "$1" >&"$pipe"; done
  for pipe in "${answers[@]}"; do
    read -r line <&"$pipe" || refuse "a load generator has ended"
    report+="$line "
  done
  say "$1: $report"
}

sum() { awk '{ sum += $1 } END { print sum }'; }

total() { field "$report" "$1" | sum; } # field

largest() { sort -n | tail -n 1; }

# ---- The servers ----

# The time of the JVMs' compilers does not count, because the warm-up opens too few sessions for that code.
cpu_microseconds() { # kind
  local ticks
  ticks=$(used_ticks "$(pids_of "$1")")
  echo $(((${ticks% *} - ${ticks#* }) * 1000000 / $(getconf CLK_TCK)))
}

kilobytes() { # kind, and VmRSS or VmHWM: prints the resident memory of each server, or its peak
  local i
  for i in "${servers[@]}"; do awk "/^$2/ { print \$2 }" "/proc/${pid[$1-$i]}/status"; done
}

epoch_of() { cat "$work/$1/data/version-2/currentEpoch"; } # server

# A server that does not answer is at its limit of connections. It sorts after the followers, and before a known leader.
leader_last() { # kind: prints the names of its servers
  local i mode
  for i in "${servers[@]}"; do
    mode=$(status_of "$1-$i" Mode)
    echo "${mode:-full} $1-$i"
  done | sort | cut -d ' ' -f 2
}

# The server stays away until its clients have moved. This sets $report, and updates $epoch, $needless and ${peaks[@]}.
# It asks only the restarted server, because another may be at its limit of connections, and refuse four-letter words.
restart_by() { # kind server, the function that ends it, and the elections that this requires
  local expected=$((epoch + $4))
  peaks+=("$(kilobytes "$1" VmHWM)")
  "$3" "$2"
  tell_generators settle
  [ "$(total unfinished)" = 0 ] || return 0
  launch "$2"
  await_mode "$2" leader follower
  epoch=$(epoch_of "$2")
  needless=$((needless + (epoch > expected ? epoch - expected : 0)))
}

# ---- Measuring ----

record() { note "$1" "$part" <<< "${*:2}"; } # kind field=value...

# A JVM grows into the heap that it is given, so its resident memory says little about the size of a client.
record_memory() { [ "$1" = apache ] || record "$@"; }

start_fleet() { # kind
  local settings=(initLimit=10 clientPortListenBacklog=4096)
  # A rolling restart sends over 20,000 clients to one server. Quoll itself keeps some file descriptors for its log.
  [ "$1" != apache ] || settings+=(maxCnxns=19500)
  if [ "$part" = tls ]; then
    begin_all_secure "$1" "${settings[@]}"
    [ "$1" != apache ] || warm_up sessions "$(pids_of apache)" load_all_secure apache "${general_load[@]}"
    start_generators "$(secure_addresses_of "$1")" "$work/client.pem"
  else
    begin_all "$1" "${settings[@]}"
    warm_up_all "$1" sessions
    start_generators "$(addresses_of "$1")"
  fi
}

open_sessions() { # kind
  local cpu resident seconds=$((quick ? 1 : 10))
  cpu=$(cpu_microseconds "$1") resident=$(kilobytes "$1" VmRSS | sum)
  tell_generators open
  record "$1" "opening_us=$((($(cpu_microseconds "$1") - cpu) / clients))"
  cpu=$(cpu_microseconds "$1")
  sleep "$seconds"
  record "$1" "idle_us_per_s=$((($(cpu_microseconds "$1") - cpu) / seconds))"
  record_memory "$1" "added_kb=$(($(kilobytes "$1" VmRSS | sum) - resident))"
}

# The run ends early if some clients do not get back.
measure() { # kind
  local i order epoch needless=0 peaks=() outages=()
  start_fleet "$1"
  open_sessions "$1"
  epoch=$(epoch_of "$1-1")
  restart_by "$1" "$1-$(leader_of "$1")" kill_one 1
  [ "$(total unfinished)" = 0 ] || { record "$1" "stranded=$(total unfinished)"; return; }
  record "$1" "moved=$(total reconnects)" "killed_ms=$(field "$report" longest_outage_ms | largest)"
  mapfile -t order < <(leader_last "$1")
  for i in 0 1 2; do
    restart_by "$1" "${order[i]}" stop $((i == 2))
    [ "$(total unfinished)" = 0 ] || { record "$1" "stranded=$(total unfinished)"; return; }
    outages+=("$(field "$report" longest_outage_ms)")
  done

  # A session that the leader has overlooked expires only after its timeout and a tick.
  sleep $((quick ? 1 : timeout + 4))
  tell_generators check

  # The clients of a crashed follower would move to the other servers, and nothing below would show the crash.
  for i in "${servers[@]}"; do require_running "$1-$i"; done
  record "$1" stranded=0 "expired=$(total expired)" "incomplete=$(total unfinished)" \
    "elections=$((needless + $(epoch_of "${order[2]}") - epoch))" \
    "rolling_ms=$(printf '%s\n' "${outages[@]}" "$(field "$report" longest_outage_ms)" | largest)"
  record_memory "$1" "peak_kb=$(printf '%s\n' "${peaks[@]}" "$(kilobytes "$1" VmHWM)" | largest)"
}

# ---- Results ----

result_row() { # title field [format divisor]
  local kind runs cells=()
  for kind in "${kinds[@]}"; do
    runs=$(optional_field "$(cat "$work/$kind.$part.lines")" "$2" | wc -l)
    case $runs in
      0) cells+=(-) ;;
      "$starts") cells+=("$(range_of "$kind" "$part" "${@:2}")") ;;
      *) cells+=("$(range_of "$kind" "$part" "${@:2}"), in $runs of $starts runs") ;;
    esac
  done
  row "$1" "${cells[@]}"
}

table() {
  heading "$clients sessions of $timeout s, $(count_of_starts)" "${kinds[@]^}"
  result_row "clients that are not back after a minute, which ends the run" stranded
  result_row "sessions lost" expired
  result_row "clients whose last write or events are missing" incomplete
  result_row "needless elections" elections
  result_row "leader killed: reconnects" moved
  result_row "leader killed: longest time without a connection, s" killed_ms %.1f 1000
  result_row "rolling restart: the same, s" rolling_ms %.1f 1000
  result_row "CPU time of all servers for a new client, ms" opening_us %.2f 1000
  result_row "CPU time of all servers while the clients only ping, % of a core" idle_us_per_s %.1f 10000
  result_row "resident memory of all servers for a client, KB" added_kb %.1f "$clients"
  result_row "peak resident memory of a server, MB" peak_kb %.0f 1024
}

build_quoll
mkdir "$work/bin"
compile zkload bench/load/*.c -DWITH_TLS -lssl -lcrypto
compile zkfleet bench/fleet/*.c -DWITH_TLS -lssl -lcrypto
make_certificates
checked=()
for part in "${named[@]}"; do
  if [ "$part" = tls ]; then clients=10000 timeout=10 generators=1; else clients=30000 timeout=30 generators=3; fi
  [ -z "$quick" ] || clients=$((clients / 100))
  for kind in "${kinds[@]}"; do for_each_start measure "$kind"; done
  publish_output "fleet-$part" table
  [[ $part == tls && -z $quick ]] || checked+=("$work/quoll.$part.lines")
done
if grep -E '(stranded|expired|incomplete|elections)=[^0]' "${checked[@]}" < /dev/null >&2; then
  echo "Quoll did not keep its fleet" >&2
  exit 1
fi
