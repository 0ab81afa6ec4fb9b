#!/bin/bash
# Compares the .NET client and its recipes with Apache's clients for Java and C, and with kazoo. They do the same work
# on the same server, in turn. Prints the medians of all rounds as Markdown.
# Needs a JDK, libzookeeper-mt-dev, libzookeeper-st2 and python3-kazoo.
#   bench/clients.sh [options of lib.sh] [part...]
# Parts: reads cache; all these by default. The part locks measures the rate of uncontended locks.
cd "$(dirname "$0")/.."
. bench/lib.sh
seconds=0.5
parse_arguments "reads cache locks" "$@"
default_to reads cache

build_all
say "building the clients"
gcc -O2 -DTHREADED -o "$work/zkclient-mt" bench/zkclient.c -l:libzookeeper_mt.so.2 -lpthread
gcc -O2 -o "$work/zkclient-st" bench/zkclient.c -l:libzookeeper_st.so.2 -lpthread
build_dotnet_benchmarks
start quoll
load quoll -c 1 -w 1 -t 1 -r 50 -s 1024 -k 10 > /dev/null   # creates the znodes of 1 KB to read
address=127.0.0.1:${port[quoll]}

quoll_client() { "${dotnet_benchmarks[@]}" client "$@"; }
kazoo() { /usr/bin/python3 bench/kazooload.py "$@"; }

rate() { # name client: operations a second, median
  awk '{ split($1, o, "="); split($2, s, "="); print o[2] / s[2] }' "$work/$1.$2.lines" | median | xargs printf '%.0f'
}

cpu_each() { # name client: microseconds of the client's CPU time for an operation, median
  awk '{ split($1, o, "="); split($3, c, "="); printf "%.1f\n", c[2] * 1e6 / o[2] }' "$work/$1.$2.lines" | median
}

client_table() { # name client...
  local client
  local -A title=([java]=Java [mt]="C, threaded" [st]="C, single-threaded" [kazoo]=kazoo [quoll]=Quoll.Client)
  heading client "$1/s, one at a time" "µs CPU" "$1/s, 64 at a time" "µs CPU"
  for client in "${@:2}"; do
    row "${title[$client]}" "$(rate "${1}1" "$client")" "$(cpu_each "${1}1" "$client")" \
      "$(rate "${1}64" "$client")" "$(cpu_each "${1}64" "$client")"
  done
}

java_reads() { # outstanding seconds
  local line
  echo "$*" >&"$to_java"
  read -r -t 120 -u "$from_java" line && echo "$line"
}

run_reads() {
  local outstanding path=/load/k0000000 kinds=(apache quoll)
  coproc jvm {
    exec java "${java_options[@]}" -cp "$(apache_classes)" bench/JavaClient.java "$address" "$path"
  }
  pid[java]=$!
  exec {from_java}<&"${jvm[0]}" {to_java}>&"${jvm[1]}"
  for outstanding in 64 1; do
    warm_up "$outstanding at a time" "${pid[java]}" java_reads "$outstanding"
    for _ in $(seq "$rounds"); do
      java_reads "$outstanding" "$seconds" | note "reads$outstanding" java
      "$work/zkclient-mt" "$address" "$path" "$outstanding" "$seconds" | note "reads$outstanding" mt
      "$work/zkclient-st" "$address" "$path" "$outstanding" "$seconds" | note "reads$outstanding" st
      kazoo "$address" reads "$path" "$outstanding" "$seconds" | note "reads$outstanding" kazoo
      quoll_client "$address" reads "$path" "$outstanding" "$seconds" | note "reads$outstanding" quoll
    done
  done
  stop java
  publish_output client-reads client_table reads java mt st kazoo quoll
}

run_locks() {
  local outstanding kinds=(quoll)
  for _ in $(seq "$rounds"); do
    for outstanding in 1 64; do
      kazoo "$address" locks /locks/kazoo "$outstanding" "$seconds" | note "locks$outstanding" kazoo
      quoll_client "$address" locks /locks/quoll "$outstanding" "$seconds" | note "locks$outstanding" quoll
    done
  done
  publish_output - client_table locks kazoo quoll
}

run_cache() {
  local kinds=(quoll)
  fill quoll 100000 > /dev/null
  quoll_client "$address" resume /fill "$rounds" | note cache resume
  quoll_client "$address" resync /fill "$rounds" | note cache resync
  {
    heading "100,000 znodes, 100 changed" requests "until the cache is fresh"
    row "the server still has the events" "$(of cache resume requests)" "$(of cache resume ms) ms"
    row "the cache must check every znode" "$(of cache resync requests)" "$(of cache resync ms) ms"
  } | publish client-cache
}

for part in "${named[@]}"; do "run_$part"; done
