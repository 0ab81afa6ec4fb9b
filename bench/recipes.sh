#!/bin/bash
# Compares the recipes with Curator's and kazoo's, on the same server and through the same proxy, which delays and
# counts the frames. Prints the medians of all rounds as Markdown; the page says what an operation is.
# Needs a JDK, libcurator-recipes-java, libcurator-discovery-java and python3-kazoo.
#   bench/recipes.sh [options of lib.sh] [load...]
# Loads: lock election read-write semaphore counter queue partitions cache discovery workers; all by default.
cd "$(dirname "$0")/.." || exit
. bench/lib.sh
kinds=(quoll) rounds=1 seconds=2
loads=(lock election read-write semaphore counter queue partitions cache discovery workers)
parse_arguments "${loads[*]}" "$@"
default_to "${loads[@]}"
clients=(quoll curator kazoo)
declare -A usual_size=([queue]=100 [partitions]=16 [cache]=100 [discovery]=10)
# A cache loads so quickly that a single run would mostly measure the JIT compilers.
declare -A repeats=([cache]=5)
# In kazoo 2.8, a reader also waits for the writers behind it, and so for ever.
declare -A lacks=([quoll]="" [curator]=partitions [kazoo]="discovery read-write")
declare -A title=([lock]="lock, sessions" [read-write]="read-write lock, sessions" [semaphore]="semaphore, sessions"
  [counter]="counter, sessions" [enqueue]="enqueue, waiting items" [take]="take, waiting items"
  [partitions]="a member leaves, partitions" [cache]="cache, znodes" [discovery]="discovery, instances"
  [election]="election, sessions" [workers]="take with 200 ms of work, consumers")
# The fewest sequential round trips that any library could need, for the small and the large size.
declare -A floors=([lock]="2 1" [read-write]="2 0.2" [semaphore]="2 0.33" [counter]="1 1" [enqueue]="1 1" [take]="1 1"
  [partitions]="2 2" [cache]="0.02 0.0002" [discovery]="1.5 1.5" [workers]="0.016" [election]="2 1")

sizes_of() { # load
  local size=${usual_size[$1]:-1} factor=100
  [ -z "$quick" ] || factor=2
  if [ "$1" = workers ]; then echo 64; else echo "$size" $((size * factor)); fi
}

# Each client's program reads lines "LOAD SIZE SECONDS", and prints lines "ROW-SIZE FIELD=VALUE...".
run_client() { # client
  local address=127.0.0.1:$proxy_port jars
  jars=$(debian_jars zookeeper{,-jute} curator-{client,framework,recipes,x-discovery} guava slf4j-{api,nop} \
    jackson-{core,databind,annotations} netty-{handler,codec,resolver})
  case $1 in
    quoll) "${dotnet_benchmarks[@]}" client "$address" recipes ;;
    curator) java -cp "$jars" bench/CuratorRecipes.java "$address" ;;
    kazoo) /usr/bin/python3 bench/kazoorecipes.py "$address" ;;
  esac
}

plan() { # client seconds load...
  local load size
  for load in "${@:3}"; do
    ! is_among "$load" "${lacks[$1]}" || continue
    is_among "$load" "${named[@]}" || continue
    for _ in $(seq "${repeats[$load]:-1}"); do
      for size in $(sizes_of "$load"); do echo "$load $size $2"; done
    done
  done
}

measure() { # milliseconds one way, seconds, load...
  local client name line
  [ -n "$(plan quoll "${@:2}")" ] || return 0
  start_proxy "$1"
  for client in "${clients[@]}"; do
    for _ in $(seq "$rounds"); do plan "$client" "${@:2}"; done | run_client "$client" |
      while read -r name line; do note "$name" "$client" <<< "$line"; done
  done
  stop proxy
}

cell() { # load row field
  local client value values=
  for client in "${clients[@]}"; do
    value=-
    if ! is_among "$1" "${lacks[$client]}"; then
      value=$(of "$2" "$client" "$3" | awk '{ printf($1 < 1 ? "%.2g" : $1 < 20 ? "%.1f" : "%.0f", $1) }')
    fi
    values+=${values:+ / }${value%.0}
  done
  echo "$values"
}

table() {
  local load name size column cells floor
  heading "Quoll / Curator / kazoo" size requests transactions bytes "operations/s" "round trips" floor
  for load in "${named[@]}"; do
    for name in ${load/queue/enqueue take}; do
      floor=${floors[$name]}
      for size in $(sizes_of "$load"); do
        cells=()
        for column in requests transactions bytes rate trips; do
          cells+=("$(cell "$load" "$name-$size" "$column")")
        done
        row "${title[$name]}" "$size" "${cells[@]}" "${floor% *}"
        floor=${floor#* }
      done
    done
  done
}

build_all
build_dotnet_benchmarks
start quoll
measure 2.5 "$seconds" "${loads[@]:0:9}"
measure 20 "$(calc "3 * $seconds")" workers
publish_output recipes table
