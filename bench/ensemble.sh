#!/bin/bash
# Compares how ensembles of Quoll and of Apache ZooKeeper handle the loss of a server. Prints Markdown.
#   bench/ensemble.sh [options of lib.sh] [part...]
# Parts, the first by default:
#   disturbance      the effect of each fault on Curator applications, once for each of --starts
#   disturbance-tls  disturbance with TLS, local sessions and an observer
#   steady           needless elections of Quoll in an hour of full load and stalling disks
cd "$(dirname "$0")/.."
. bench/lib.sh
. bench/servers.sh
parse_arguments "disturbance disturbance-tls steady" "$@"
default_to disturbance
million=$((quick ? 10000 : 1000000))

# Starts three voters and an observer, with local sessions, and with TLS for clients and between the servers.
begin_with_tls() { # kind
  local i
  configure_all "$1" skipACL=yes localSessions{,Upgrading}Enabled=true "${quorum_tls[@]}"
  sed -i 's/^server.4=.*/&:observer/' "$work/$1"-?/zoo.cfg
  for i in "${servers[@]}"; do
    configure_tls "$1-$i"
    launch "$1-$i"
  done
  await_all "$1"
}

restart() { # server
  [ -z "${pid[$1]:-}" ] || kill_one "$1"
  launch "$1"
  await_mode "$1" follower
}

# Unlike a restart, this keeps a JVM warm.
thaw() { # server
  kill -CONT "${pid[$1]}"
  await_mode "$1" follower
}

disturb() { # kind event [tls]: notes what Curator's applications notice, and brings the disturbed server back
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
    "${client_port[$kind-$victim]:-0}" "$seconds" "${command[@]}" | note "$kind" "$2"
  case $2 in
    "leader frozen") thaw "$kind-$victim" ;;
    *killed | *stopped) restart "$kind-$victim" ;;
  esac
  await_all "$kind"
}

side_by_side() { # event field
  local kind
  for kind in "${kinds[@]}"; do
    if [ -e "$work/$kind.$1.lines" ]; then range_of "$kind" "$@"; else echo -; fi
  done | paste -sd/ | sed 's,/, / ,'
}

# One ensemble of each kind suffers all events, so that only a restarted JVM needs another long warm-up.
disturb_each_kind() { # [tls]
  local event kind
  for kind in "${kinds[@]}"; do
    if [ $# = 0 ]; then begin_all "$kind" skipACL=yes; else begin_with_tls "$kind"; fi
    for event in "${events[@]}"; do
      [ "$kind $event" != "apache handover" ] || continue
      warm_up_all "$kind" "$event"
      disturb "$kind" "$event" "$@"
    done
    end_all "$kind"
  done
}

disturbance() { # [tls]
  local event name cells title="${kinds[*]^}" servers=(1 2 3 ${1:+4})
  local events=("no fault" "leader frozen" "leader killed" "leader stopped" handover)
  [[ -z $quick || $# = 0 ]] || events=("leader killed")
  make_certificates
  for_each_start disturb_each_kind "$@"
  heading "${title/ / \/ }, $(count_of_starts)" "applications deposed" "their failed writes" \
    "their longest write, ms" "disturbed server: changes made, but not answered"
  for event in "${events[@]}"; do
    cells=()
    for name in deposed failed longest_ms unanswered; do cells+=("$(side_by_side "$event" "$name")"); done
    row "$event" "${cells[@]}"
  done
}

# Counts elections under full load. In each round, the disk of the next server stalls for 3 s. No election is needed.
steady() {
  local minutes=$((quick ? 0 : 60)) i epoch ends round=0 stalls=0 broken=0 operations=0 load stall
  gcc -O2 -shared -fPIC -o "$work/stalldisk.so" bench/stalldisk.c
  configure_all quoll
  for i in "${servers[@]}"; do
    sed -i 's/^autopurge.purgeInterval=.*/autopurge.purgeInterval=10s/' "$work/quoll-$i/zoo.cfg"
    LD_PRELOAD=$work/stalldisk.so QUOLL_STALL=$work/stall-$i launch "quoll-$i"
  done
  await_all quoll
  load_all quoll -c 50 -w 20 -t 0 -o fill -n $((million / 10)) -k 1000 -g 100 -s 100 -p /fill > /dev/null
  epoch=$(($(status_of quoll-1 Zxid) >> 32))
  ends=$((SECONDS + 60 * minutes))
  while ((round == 0 || SECONDS < ends)); do
    load_all quoll -c 60 -w 20 -t $((quick ? 5 : 30)) -r 50 -s 1024 -k 1000 > "$work/line" &
    load=$!
    stall=$work/stall-$((round++ % 3 + 1))
    sleep $((quick ? 1 : 10))
    touch "$stall"
    sleep 3
    [ ! -s "$stall" ] || stalls=$((stalls + 1))
    rm "$stall"
    wait "$load" || broken=$((broken + 1))
    operations=$((operations + $(optional_field "$(cat "$work/line")" ops) + 0))
    await_all quoll
    say "round $round: zxid $(status_of quoll-1 Zxid), $stalls stalls; $(cat "$work/line")"
  done
  ((operations > 0 && stalls > 0)) || give_up_on quoll-1 "had no load, or its disk never stalled"
  echo "| three Quoll servers, $minutes min | operations | disk stalls of 3 s | rounds with an error or a lost connection | elections |"
  echo "|---|---|---|---|---|"
  echo "| half reads, half writes | $operations | $stalls | $broken of $round" \
    "| $((($(status_of quoll-1 Zxid) >> 32) - epoch)) |"
  end_all quoll
}

build_all
for part in "${named[@]}"; do
  say "$part"
  case $part in
    disturbance) publish_output disturbance disturbance ;;
    disturbance-tls) publish_output - disturbance tls ;;
    steady) publish_output - steady ;;
  esac
  rm -f "$work"/*.lines
done
