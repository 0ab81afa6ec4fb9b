#!/bin/bash
# Compares the .NET client and its lock with the C client and kazoo (Debian's packages). They do the same work on the same server, in turn.
# Prints the medians of all rounds as Markdown.
# Needs libzookeeper-mt-dev, libzookeeper-st2 and python3-kazoo.
#   bench/clients.sh [--quick] [--write] [--rounds N] [--seconds N] [part...]
# Parts: reads locks delays cache; all by default. --write updates the tables in docs/internals/benchmarks.md.
cd "$(dirname "$0")/.."
. bench/lib.sh
rounds=3
seconds=3
parts=()
while [ $# -gt 0 ]; do
  case $1 in
    --quick) quick=1 rounds=1 seconds=2 ;;
    --write) write=1 ;;
    --rounds) rounds=$2; shift ;;
    --seconds) seconds=$2; shift ;;
    *) parts+=("$1") ;;
  esac
  shift
done
[ ${#parts[@]} -gt 0 ] || parts=(reads locks delays cache)
delay=20   # milliseconds, one way
proxy_port=29189

build_all
say "building the clients"
gcc -O2 -DTHREADED -o "$work/zkclient-mt" bench/zkclient.c -l:libzookeeper_mt.so.2 -lpthread
gcc -O2 -o "$work/zkclient-st" bench/zkclient.c -l:libzookeeper_st.so.2 -lpthread
dotnet build --configuration Release bench/Quoll.Benchmarks --verbosity quiet > /dev/null
start quoll
mkdir -p "$work/unsynced"
"$quoll" serve --set "dataDir=$work/unsynced" --set clientPort=29188 --set forceSync=no \
  --set admin.enableServer=false > "$work/unsynced/out" 2>&1 &
pid[unsynced]=$!
load quoll -c 1 -w 1 -t 1 -r 50 -s 1024 -k 10 > /dev/null   # creates the znodes of 1 KB to read
address=127.0.0.1:${port[quoll]}

quoll_client() { dotnet artifacts/bin/Quoll.Benchmarks/release/Quoll.Benchmarks.dll client "$@"; }
kazoo() { /usr/bin/python3 bench/kazooload.py "$@"; }

rate() { # name client: operations a second, median
  awk '{ split($1, o, "="); split($2, s, "="); print o[2] / s[2] }' "$work/$1.$2.lines" | median | xargs printf '%.0f'
}

per_cpu() { # name client: operations for each second of the client's CPU, median
  awk '{ split($1, o, "="); split($3, c, "="); print o[2] / c[2] }' "$work/$1.$2.lines" | median | xargs printf '%.0f'
}

both() { echo "$(rate "$@") | $(per_cpu "$@")"; }

run_reads() {
  local round outstanding name path=/load/k0000000
  for round in $(seq "$rounds"); do
    for outstanding in 1 64 1000; do
      "$work/zkclient-mt" "$address" "$path" "$outstanding" "$seconds" | note "reads$outstanding" mt
      "$work/zkclient-st" "$address" "$path" "$outstanding" "$seconds" | note "reads$outstanding" st
      kazoo "$address" reads "$path" "$outstanding" "$seconds" | note "reads$outstanding" kazoo
      quoll_client "$address" reads "$path" "$outstanding" "$seconds" | note "reads$outstanding" quoll
    done
  done

  {
    echo "| outstanding | C, threaded, /s | per CPU s | C, single-threaded, /s | per CPU s | kazoo /s | per CPU s | Quoll.Client /s | per CPU s | per CPU, to the better C client | bytes allocated beyond the data |"
    echo "|---|---|---|---|---|---|---|---|---|---|---|"
    for outstanding in 1 64 1000; do
      name=reads$outstanding
      echo "| $outstanding | $(both "$name" mt) | $(both "$name" st) | $(both "$name" kazoo) | $(both "$name" quoll)" \
        "| $(calc "$(per_cpu "$name" quoll) / $(printf '%s\n' "$(per_cpu "$name" mt)" "$(per_cpu "$name" st)" | sort -n | tail -n 1)") ×" \
        "| $(of "$name" quoll bytes) |"
    done
  } | publish client-reads
}

run_locks() {
  local round outstanding name
  for round in $(seq "$rounds"); do
    for outstanding in 1 64; do
      kazoo "$address" locks /locks/kazoo "$outstanding" "$seconds" | note "locks$outstanding" kazoo
      quoll_client "$address" locks /locks/quoll "$outstanding" "$seconds" | note "locks$outstanding" quoll
    done
    kazoo 127.0.0.1:29188 locks /locks/kazoo 1 "$seconds" | note locks-unsynced kazoo
    quoll_client 127.0.0.1:29188 locks /locks/quoll 1 "$seconds" | note locks-unsynced quoll
  done

  {
    echo "| locks at a time | kazoo /s | per CPU s | Quoll.Recipes /s | per CPU s | to kazoo | per CPU s |"
    echo "|---|---|---|---|---|---|---|"
    for name in locks1 locks-unsynced locks64; do
      case $name in locks1) outstanding=1 ;; locks64) outstanding=64 ;; *) outstanding="1, on a server that does not sync" ;; esac
      echo "| $outstanding | $(both "$name" kazoo) | $(both "$name" quoll) | $(calc "$(rate "$name" quoll) / $(rate "$name" kazoo)") ×" \
        "| $(calc "$(per_cpu "$name" quoll) / $(per_cpu "$name" kazoo)") × |"
    done
  } | publish client-locks
}

run_delays() {
  dotnet artifacts/bin/Quoll.Benchmarks/release/Quoll.Benchmarks.dll client "$address" proxy "$proxy_port" "$delay" > /dev/null &
  pid[proxy]=$!
  until (: < "/dev/tcp/127.0.0.1/$proxy_port") 2> /dev/null; do sleep 0.1; done
  kazoo "127.0.0.1:$proxy_port" delays /delays/kazoo "$delay" $((quick ? 3 : 11)) | note delays kazoo
  quoll_client "127.0.0.1:$proxy_port" delays /delays/quoll "$delay" $((quick ? 3 : 11)) | note delays quoll
  stop proxy
  {
    echo "| one-way delays | kazoo | Quoll.Recipes |"
    echo "|---|---|---|"
    echo "| acquire, uncontended | $(of delays kazoo acquire) | $(of delays quoll acquire) |"
    echo "| release | $(of delays kazoo release) | $(of delays quoll release) |"
    echo "| from the release until the second in the queue holds the lock | $(of delays kazoo hand_over) | $(of delays quoll hand_over) |"
    echo "| the same for the third in the queue | | $(of delays quoll later) |"
  } | publish client-delays
}

run_cache() {
  local kind
  start apache
  for kind in apache quoll; do
    load "$kind" -c 50 -w 20 -t 0 -o fill -n 100000 -k 1000 -g 100 -s 100 -p /cached > /dev/null
    quoll_client "127.0.0.1:${port[$kind]}" resume /cached "$rounds" | note cache "$kind"
  done
  stop apache
  quoll_client "$address" resync /cached "$rounds" | note cache resync
  {
    echo "| 100,000 znodes, 100 changed | requests | until the cache is fresh |"
    echo "|---|---|---|"
    echo "| Apache | $(of cache apache requests) | $(of cache apache ms) ms |"
    echo "| Quoll, if it no longer has the events | $(of cache resync requests) | $(of cache resync ms) ms |"
    echo "| Quoll | $(of cache quoll requests) | $(of cache quoll ms) ms |"
  } | publish client-cache
}

for part in "${parts[@]}"; do
  case $part in
    reads) run_reads ;;
    locks) run_locks ;;
    delays) run_delays ;;
    cache) run_cache ;;
    *) echo "no such part: $part" >&2; exit 2 ;;
  esac
done
