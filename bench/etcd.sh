#!/bin/bash
# Compares the reads and writes of Quoll with those of etcd, on one server and on three. Prints Markdown.
# Needs etcd on the PATH, curl, and h2load from Debian's nghttp2-client.
#   bench/etcd.sh [options of lib.sh]
cd "$(dirname "$0")/.." || exit
. bench/lib.sh
. bench/servers.sh
rounds=5
seconds=2
clients=201
parse_arguments "" "$@"
kinds=(etcd quoll)
for tool in etcd h2load; do command -v $tool > /dev/null || refuse "$tool is not on the PATH"; done

# A gRPC message begins with a flag and its length. Both name the key "k". The read sets "serializable", so that, as in
# ZooKeeper, the server answers from its own copy without asking a quorum.
printf '\0\0\0\0\x69\x0a\x01k\x12\x64%0100d' 0 > "$work/set.grpc"
printf '\0\0\0\0\x05\x0a\x01k\x38\x01' > "$work/get.grpc"
declare -A method=([set]=Put [get]=Range)

# Prints the number of writes so far, plus one.
revision() { # server
  curl --silent --fail --noproxy '*' --max-time 10 --data '{"key": "aw=="}' "http://127.0.0.1:${port[$1]}/v3/kv/range" |
    grep -oP '"revision":"\K[0-9]+'
}

start_etcd() { # servers
  local i name cluster='' deadline=$((SECONDS + 180))
  for i in $(seq "$1"); do cluster+=,etcd-$i=http://127.0.0.1:$((29010 + i)); done
  for i in $(seq "$1"); do
    name=etcd-$i
    port[$name]=$((29000 + i))
    mkdir "$work/$name"
    etcd --name "$name" --data-dir "$work/$name/data" --initial-cluster "${cluster#,}" \
      --{listen,advertise}-client-urls="http://127.0.0.1:${port[$name]}" \
      --{listen,initial-advertise}-peer-urls="http://127.0.0.1:$((29010 + i))" > "$work/$name/out" 2>&1 &
    pid[$name]=$!
  done
  for i in $(seq "$1"); do
    until revision "etcd-$i" > /dev/null; do
      [ "$SECONDS" -lt "$deadline" ] || give_up_on "etcd-$i" "did not start"
      sleep 0.1
    done
  done
}

etcd_ticks() { # servers
  local i
  for i in $(seq "$1"); do cat "/proc/${pid[etcd-$i]}/stat"; done | awk '{ all += $14 + $15 } END { print all }'
}

# gRPC reports an error with HTTP's status 200, so the revision proves the writes, and the replies' size the reads.
load_etcd() { # servers load
  local i loads=() first ticks answered bytes
  first=$(revision etcd-1)
  for i in $(seq "$1"); do
    h2load --clients=$((clients / $1)) --max-concurrent-streams=1 --duration="$(calc "$seconds * 1000" %.0fms)" \
      --warm-up-time=1 --data="$work/$2.grpc" --header='content-type: application/grpc' --header='te: trailers' \
      "http://127.0.0.1:${port[etcd-$i]}/etcdserverpb.KV/${method[$2]}" > "$work/h2load-$i" &
    loads+=($!)
  done
  # The first second, in which the clients connect, does not count.
  sleep 1
  ticks=$(etcd_ticks "$1")
  for i in "${loads[@]}"; do wait "$i"; done
  ticks=$(($(etcd_ticks "$1") - ticks))
  answered=$(grep -ohP '[0-9]+(?= succeeded)' "$work"/h2load-* | paste -sd+)
  bytes=$(grep -ohP '[0-9]+(?=\) data)' "$work"/h2load-* | paste -sd+)
  case $2 in
    set) (($(revision etcd-1) - first >= answered)) || give_up_on etcd-1 "has not made all writes" ;;
    get) ((bytes >= 100 * answered)) || give_up_on etcd-1 "has not returned the value" ;;
  esac
  echo "rounds_per_s=$(calc "($answered) / $seconds")" \
    "server_cpu_us_per_round=$(calc "$ticks / $(getconf CLK_TCK) * 1e6 / ($answered)")"
}

load_quoll() { # servers load
  local options=(quoll -o "$2" -c "$clients" -k 1 -m 0 -s 100 -t "$seconds")
  if [ "$1" = 1 ]; then load "${options[@]}"; else load_all "${options[@]}"; fi
}

measure() { # servers
  local what kind server
  start_etcd "$1"
  if [ "$1" = 1 ]; then start quoll; else begin_all quoll; fi
  for what in set get; do
    for _ in $(seq "$rounds"); do
      for kind in $(shuf --echo "${kinds[@]}"); do "load_$kind" "$1" $what | note "$kind" "$what-$1"; done
    done
  done
  for server in "${!pid[@]}"; do end_one "$server"; done
}

table() {
  local what kind cells
  heading "$clients clients, etcd $(etcd --version | sed -n 's/^etcd Version: //p')" \
    {etcd,Quoll}{" /s",", µs CPU"} "Quoll to etcd"
  for what in {get,set}-1 {get,set}-3; do
    cells=()
    for kind in "${kinds[@]}"; do
      cells+=("$(rate "$kind" "$what")" "$(calc "$(of "$kind" "$what" server_cpu_us_per_round)")")
    done
    row "$(sed 's/-1/, one server/; s/-3/, three servers/' <<< "$what")" "${cells[@]}" \
      "$(ratio quoll etcd "$what" rounds_per_s)"
  done
}

build_all
measure 1
measure 3
publish_output etcd table
