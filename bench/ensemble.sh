#!/bin/bash
# Compares three servers of Quoll with three of Apache ZooKeeper (Debian's package), on one machine: speed under load, the time without a
# leader, and the time until a restarted follower is in sync. Prints Markdown.
#   bench/ensemble.sh [--quick] [--write] [--rounds N] [part...]
# Parts: load failover failover-silent failover-large disturbance disturbance-tls rejoin; all these by default.
# The part steady takes an hour, and runs only if you name it. --write updates the tables in docs/internals/benchmarks.md.
cd "$(dirname "$0")/.."
. bench/lib.sh
. bench/servers.sh
kinds=(apache quoll)
rounds=3
parts=()
while [ $# -gt 0 ]; do
  case $1 in
    --quick) quick=1 rounds=1 ;;
    --write) write=1 ;;
    --rounds) rounds=$2; shift ;;
    *) parts+=("$1") ;;
  esac
  shift
done
[ ${#parts[@]} -gt 0 ] || parts=(load failover failover-silent failover-large disturbance disturbance-tls rejoin)
million=1000000
failures=10
[ -z "$quick" ] || million=100000 failures=3

options_of() {
  case $1 in
    reads) echo "-c 60 -w 20 -r 100" ;;
    writes) echo "-c 60 -w 20 -r 0" ;;
    "half and half") echo "-c 60 -w 20 -r 50" ;;
    "one session, one write") echo "-c 1 -w 1 -r 0" ;;
  esac
}

load_part() {
  local loads=(writes reads "half and half" "one session, one write") what kind round side
  for kind in "${kinds[@]}"; do
    begin_all "$kind"
    load_all "$kind" -c 60 -w 20 -t $((quick ? 2 : 8)) -r 50 -s 1024 -k 1000 > /dev/null   # warms up
  done
  for what in "${loads[@]}"; do
    for round in $(seq "$rounds"); do
      for kind in "${kinds[@]}"; do
        # shellcheck disable=SC2046
        load_all "$kind" $(options_of "$what") -t $((quick ? 2 : 5)) -s 1024 -k 1000 | note "$kind" "$what"
      done
    done
  done
  echo "| | Apache /s | µs CPU | p50 / p99 µs | Quoll /s | µs CPU | p50 / p99 µs | Quoll to Apache | CPU |"
  echo "|---|---|---|---|---|---|---|---|---|"
  for what in "${loads[@]}"; do
    side=write
    [ "$what" != reads ] || side=read
    echo -n "| $what |"
    for kind in "${kinds[@]}"; do
      echo -n " $(of "$kind" "$what" ops_per_s) | $(of "$kind" "$what" server_cpu_us_per_op)" \
        "| $(of "$kind" "$what" ${side}_p50_us) / $(of "$kind" "$what" ${side}_p99_us) |"
    done
    echo " $(calc "$(of quoll "$what" ops_per_s) / $(of apache "$what" ops_per_s)") × |" \
      "1/$(calc "$(of apache "$what" server_cpu_us_per_op) / $(of quoll "$what" server_cpu_us_per_op)") |"
  done
  echo -n "| resident, all three, under writes |"
  for kind in "${kinds[@]}"; do echo -n " $(megabytes "$(of "$kind" writes rss_kb)") | | |"; done
  echo " 1/$(calc "$(of apache writes rss_kb) / $(of quoll writes rss_kb)") | |"
  for kind in "${kinds[@]}"; do end_all "$kind"; done
}

failover() { # znodes [freeze]
  local kind round line ports
  echo "| $1 znodes; leader $([ $# = 1 ] && echo killed || echo silent), until a write succeeds | median of $failures | shortest | longest | sessions lost |"
  echo "|---|---|---|---|---|"
  for kind in "${kinds[@]}"; do
    begin_all "$kind"
    [ "$1" = 0 ] || load_all "$kind" -c 50 -w 20 -t 0 -o fill -n "$1" -k 1000 -g $(($1 / 1000)) -s 100 -p /fill > /dev/null
    rm -f "$work/failures"
    ports=$(ports_of "$kind")
    for round in $(seq "$failures"); do
      line=$(python3 bench/failover.py "$(pids_of "$kind")" "$ports" ${2:+"$2"})
      say "$kind $1 $line"
      echo "$line" >> "$work/failures"
      kill_one "$kind-$(field "$line" leader)"
      launch "$kind-$(field "$line" leader)"
      await_all "$kind"
      sleep 1
    done
    sed -n 's/ms=\([0-9]*\).*/\1/p' "$work/failures" | sort -n > "$work/times"
    echo "| $(name_of "$kind") | $(median < "$work/times") ms | $(head -n 1 "$work/times") ms | $(tail -n 1 "$work/times") ms" \
      "| $(sed -n 's/.*expired=\([0-9]*\).*/\1/p' "$work/failures" | awk '{ sum += $1 } END { print sum }') |"
    end_all "$kind"
  done
}

# Starts three voters and an observer, with local sessions, and with TLS for clients and between the servers.
begin_with_tls() { # kind
  local i
  configure_all "$1" skipACL=yes localSessions{,Upgrading}Enabled=true sslQuorum=true \
    "ssl.quorum.keyStore.location=$work/server.pem" "ssl.quorum.trustStore.location=$work/ca.pem"
  sed -i 's/^server.4=.*/&:observer/' "$work/$1"-?/zoo.cfg
  for i in "${servers[@]}"; do
    configure_tls "$1-$i"
    launch "$1-$i"
  done
  await_all "$1"
}

disturb() { # kind event [tls]: prints what Curator's applications notice
  local kind=$1 leader victim seconds=3 ports command jars i options=()
  local -n client_port=${3:+secure_}port
  [ -z "${3:-}" ] || options=(-Dzookeeper.{client.secure=true,ssl.enabledProtocols=TLSv1.3,ssl.protocol=TLSv1.3}
    -Dzookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty
    -Dzookeeper.ssl.{ciphersuites=TLS_AES_128_GCM_SHA256,"keyStore.location=$work/client.pem"}
    "-Dzookeeper.ssl.trustStore.location=$work/ca.pem")
  jars=$(debian_jars zookeeper zookeeper-jute curator-{client,framework,recipes} guava slf4j-{api,nop} netty-{handler,codec,resolver})
  ports=$(for i in "${servers[@]}"; do echo "${client_port[$kind-$i]}"; done | paste -sd,)
  leader=$(leader_of "$kind")
  victim=$leader
  [ "$2" != "follower stopped" ] || victim=$((leader % 3 + 1))
  case $2 in
    "no fault") command=(true) victim= ;;
    "leader killed") command=(kill -KILL "${pid[$kind-$victim]}") ;;
    "leader frozen") command=(kill -STOP "${pid[$kind-$victim]}") seconds=13 ;;
    *stopped) command=(kill -TERM "${pid[$kind-$victim]}") ;;
    handover)
      command=("$quoll" leader $((leader % 3 + 1)) --server "$(addresses_of "$kind")")
      victim= ;;
  esac
  java -XX:TieredStopAtLevel=1 "${options[@]}" -cp "$jars" bench/Disturbance.java "$ports" \
    "${client_port[$kind-$victim]:-0}" "$seconds" "${command[@]}"
}

disturbance() { # [tls]
  local event kind round name cell servers=(1 2 3 ${1:+4})
  make_certificates
  echo "| Apache / Quoll, medians of $rounds | applications deposed | their failed writes | their longest write, ms" \
    "| disturbed server: changes made, but not answered |"
  echo "|---|---|---|---|---|"
  for event in "no fault" "leader killed" "leader frozen" "leader stopped" "follower stopped" handover; do
    for round in $(seq "$rounds"); do
      for kind in "${kinds[@]}"; do
        [ "$kind $event" != "apache handover" ] || continue
        if [ $# = 0 ]; then begin_all "$kind" skipACL=yes; else begin_with_tls "$kind"; fi
        disturb "$kind" "$event" "$@" | note "$kind$*" "$event"
        end_all "$kind"
      done
    done
    echo -n "| $event |"
    for name in deposed failed longest_ms unanswered; do
      cell=-
      [ "$event" = handover ] || cell=$(of "apache$*" "$event" "$name")
      echo -n " $cell / $(of "quoll$*" "$event" "$name") |"
    done
    echo
  done
}

timed_begin() { # server: sets $took to the milliseconds until it is in sync
  launch "$1"
  await_mode "$1" follower
  took=$((($(date +%s%N) - began) / 1000000))
}

rejoin() {
  local kind leader follower by_log by_diff whole calm line
  echo "| a follower with $million znodes, from start to in sync | no changes while it was down | 20,000 changes" \
    "| empty disk | leader's writes p99.9, before / while it sends the tree | reads p99.9 |"
  echo "|---|---|---|---|---|---|"
  for kind in "${kinds[@]}"; do
    begin_all "$kind"
    load_all "$kind" -c 50 -w 20 -t 0 -o fill -n "$million" -k 1000 -g $((million / 1000)) -s 100 -p /fill > /dev/null
    load_all "$kind" -c 60 -w 20 -t 3 -r 50 -s 1024 -k 1000 > /dev/null   # warms up
    leader=$(leader_of "$kind")
    follower=$((leader % 3 + 1))

    kill_one "$kind-$follower"
    timed_begin "$kind-$follower"
    by_log=$took
    kill_one "$kind-$follower"
    load "$kind-$leader" -c 50 -w 20 -t 0 -o fill -n 20000 -k 100 -g 200 -s 100 -p "/more" > /dev/null
    timed_begin "$kind-$follower"
    by_diff=$took

    calm=$(load "$kind-$leader" -c 4 -w 4 -t $((quick ? 3 : 10)) -r 50 -s 1024 -k 1000)
    kill_one "$kind-$follower"
    rm -rf "$work/$kind-$follower/data/version-2"
    load "$kind-$leader" -c 4 -w 4 -t $((quick ? 3 : 10)) -r 50 -s 1024 -k 1000 > "$work/line" &
    line=$!
    timed_begin "$kind-$follower"
    whole=$took
    wait "$line"
    line=$(cat "$work/line")
    say "$kind log $by_log diff $by_diff snap $whole; calm $calm; meanwhile $line"
    echo "| $(name_of "$kind") | $(calc "$by_log / 1000" "%.2f s") | $(calc "$by_diff / 1000" "%.2f s") | $(calc "$whole / 1000" "%.2f s")" \
      "| $(field "$calm" write_p999_us) / $(field "$line" write_p999_us) µs | $(field "$calm" read_p999_us) / $(field "$line" read_p999_us) µs |"
    end_all "$kind"
  done
}

# Counts elections under full load. In each round, the disk of the next server stalls for 3 s. No election is needed.
steady() {
  local minutes=$((quick ? 1 : 60)) i epoch ends round=0 stalls=0 broken=0 operations=0 load stall
  gcc -O2 -shared -fPIC -o "$work/stalldisk.so" bench/stalldisk.c
  configure_all quoll
  for i in "${servers[@]}"; do
    sed -i 's/^autopurge.purgeInterval=.*/autopurge.purgeInterval=10s/' "$work/quoll-$i/zoo.cfg"
    LD_PRELOAD=$work/stalldisk.so QUOLL_STALL=$work/stall-$i launch "quoll-$i"
  done
  await_all quoll
  load_all quoll -c 50 -w 20 -t 0 -o fill -n 100000 -k 1000 -g 100 -s 100 -p /fill > /dev/null
  epoch=$(($(status_of quoll-1 Zxid) >> 32))
  ends=$((SECONDS + 60 * minutes))
  while [ "$SECONDS" -lt "$ends" ]; do
    load_all quoll -c 60 -w 20 -t 30 -r 50 -s 1024 -k 1000 > "$work/line" &
    load=$!
    stall=$work/stall-$((round++ % 3 + 1))
    sleep 10
    touch "$stall"
    sleep 3
    [ ! -s "$stall" ] || stalls=$((stalls + 1))
    rm "$stall"
    wait "$load" || broken=$((broken + 1))
    operations=$((operations + $(field "$(cat "$work/line")" ops) + 0))
    await_all quoll
    say "round $round: zxid $(status_of quoll-1 Zxid), $stalls stalls; $(cat "$work/line")"
  done
  echo "| three Quoll servers, $minutes min | operations | disk stalls of 3 s | rounds with an error or a lost connection | elections |"
  echo "|---|---|---|---|---|"
  echo "| half reads, half writes | $operations | $stalls | $broken of $round" \
    "| $((($(status_of quoll-1 Zxid) >> 32) - epoch)) |"
  end_all quoll
}

build_all
for part in "${parts[@]}"; do
  say "$part"
  case $part in
    load) publish_output ensemble load_part ;;
    failover) publish_output failover failover 0 ;;
    failover-silent) publish_output failover-silent failover 0 freeze ;;
    failover-large) publish_output failover-large failover "$million" ;;
    disturbance) publish_output disturbance disturbance ;;
    disturbance-tls) publish_output disturbance-tls disturbance tls ;;
    rejoin) publish_output rejoin rejoin ;;
    steady) publish_output steady steady ;;
    *) echo "no such part: $part" >&2; exit 2 ;;
  esac
done
