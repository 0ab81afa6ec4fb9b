#!/bin/bash
# Measures the shell's commands, and zkCli.sh where it has the same ones, on one server of each kind. Prints the medians as Markdown.
#   bench/shell.sh [options of lib.sh] [part...]
# Parts: trips get list archive cleanup; all by default.
cd "$(dirname "$0")/.."
. bench/lib.sh
rounds=5
parse_arguments "trips get list archive cleanup" "$@"
is_among apache "${kinds[@]}" || refuse "these tables need Apache's server"
mapfile -t parts < <(named_or_all trips get list archive cleanup)
wide=$((quick ? 100 : 1000))   # an archive has the square of this number of znodes
zkcli=/usr/share/zookeeper/bin/zkCli.sh

build_all
start quoll
start apache

# Runs a command, and prints its wall time in seconds and its peak memory in kB.
measure() {
  python3 - "$@" <<'END'
import resource, subprocess, sys, time
began = time.monotonic()
done = subprocess.run(sys.argv[1:], stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)
took = time.monotonic() - began
if done.returncode != 0:
    sys.exit(f"{sys.argv[1:]}: {done.returncode}\n{done.stderr.decode()}")
print(f"{took:.3f} {resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss}")
END
}

result() { # name: the medians of its time and of its memory
  echo "$(cut -d ' ' -f 1 "$work/$1.runs" | median) s, $(megabytes "$(cut -d ' ' -f 2 "$work/$1.runs" | median)")"
}

repeat() { # name command...
  local name=$1 round
  shift
  for round in $(seq "$rounds"); do measure "$@" >> "$work/$name.runs"; done
  say "$name: $(result "$name")"
}

# Prints an archive as export writes it: a znode with $1 children, each with $2 children.
archive() { # width depth2
  awk -v w="$1" -v d="$2" 'BEGIN {
    printf "{\"path\":\"\",\"data\":\"\",\"sequenceCounter\":%d}\n", w
    for (i = 0; i < w; i++) {
      printf "{\"path\":\"/n%04d\",\"data\":\"\",\"sequenceCounter\":%d}\n", i, d
      for (j = 0; j < d; j++) printf "{\"path\":\"/n%04d/n%04d\",\"data\":\"some data of a znode, as they are: short\"}\n", i, j
    }
  }'
}

at() { echo "127.0.0.1:${port[$1]}"; }

run_get() {
  local kind
  for kind in "${kinds[@]}"; do
    "$quoll" create --server "$(at "$kind")" /x value > /dev/null
    repeat "get-$kind" "$quoll" get --server "$(at "$kind")" /x
    repeat "zkcli-get-$kind" "$zkcli" -server "$(at "$kind")" get /x
  done
  {
    echo "| one command, start and session included | on Quoll | on Apache |"
    echo "|---|---|---|"
    echo "| \`quoll get /x\` | $(result get-quoll) | $(result get-apache) |"
    echo "| \`zkCli.sh get /x\` | $(result zkcli-get-quoll) | $(result zkcli-get-apache) |"
  } | publish shell-get
}

run_list() {
  local kind
  archive 100 "$wide" > "$work/tree.jsonl"
  for kind in "${kinds[@]}"; do
    "$quoll" import --server "$(at "$kind")" /tree -f "$work/tree.jsonl" > /dev/null
    repeat "list-$kind" "$quoll" ls -R --server "$(at "$kind")" /tree
    repeat "zkcli-list-$kind" "$zkcli" -server "$(at "$kind")" ls -R /tree
  done
  {
    heading "$(wc -l < "$work/tree.jsonl") znodes" "on Quoll" "on Apache"
    row '`quoll ls -R /tree`' "$(result list-quoll)" "$(result list-apache)"
    row '`zkCli.sh ls -R /tree`' "$(result zkcli-list-quoll)" "$(result zkcli-list-apache)"
  } | publish shell-list
}

# Runs only once, because an export from Apache's server takes minutes.
run_archive() {
  local kind what
  archive "$wide" "$wide" > "$work/large.jsonl"
  for kind in "${kinds[@]}"; do
    measure "$quoll" import --server "$(at "$kind")" /large -f "$work/large.jsonl" > "$work/import-$kind.runs"
    measure "$quoll" export --server "$(at "$kind")" /large -f "$work/out.jsonl" > "$work/export-$kind.runs"
    cmp -s "$work/large.jsonl" "$work/out.jsonl" || { echo "the exported archive differs from the imported one" >&2; exit 1; }
    measure "$quoll" deleteall --yes --server "$(at "$kind")" /large > "$work/deleteall-$kind.runs"
    say "$kind: import $(result "import-$kind"), export $(result "export-$kind")"
  done
  {
    heading "$(wc -l < "$work/large.jsonl") znodes, one run" "on Quoll" "on Apache"
    for what in import export deleteall; do
      row "\`quoll $what\`" "$(result "$what-quoll")" "$(result "$what-apache")"
    done
  } | publish shell-archive
}

# Prints an archive of a znode with $1 children. The names of nine in ten end in -done.
tasks() { # count
  awk -v n="$1" 'BEGIN {
    printf "{\"path\":\"\",\"data\":\"\"}\n"
    for (i = 0; i < n; i++) printf "{\"path\":\"/task-%07d-%s\",\"data\":\"\"}\n", i, i % 10 ? "done" : "open"
  }'
}

# Both commands start with the same children, in the same parent. Runs only once, like run_archive.
run_cleanup() {
  local kind server left all=$((wide * wide)) ratios=()
  tasks "$all" > "$work/tasks.jsonl"
  for kind in "${kinds[@]}"; do
    server=(--server "$(at "$kind")" --timeout 60s)
    "$quoll" import "${server[@]}" /tasks -f "$work/tasks.jsonl" > /dev/null
    measure "$quoll" deleteall "${server[@]}" /tasks --yes > "$work/whole-$kind.runs"
    "$quoll" import "${server[@]}" /tasks -f "$work/tasks.jsonl" > /dev/null
    measure "$quoll" find "${server[@]}" /tasks --name '*-done' --older 0s --delete --yes > "$work/matches-$kind.runs"
    left=$("$quoll" getAllChildrenNumber "${server[@]}" /tasks)
    [ "$left" = $((all / 10)) ] || { echo "find --delete has left $left of $all znodes" >&2; exit 1; }
    "$quoll" deleteall "${server[@]}" /tasks --yes
    say "$kind: deleteall $(result "whole-$kind"), find --delete $(result "matches-$kind")"
  done
  for kind in quoll apache; do
    ratios+=("$(calc "$(cut -d ' ' -f 1 "$work/matches-$kind.runs") / $(cut -d ' ' -f 1 "$work/whole-$kind.runs")") ×")
  done
  {
    heading "$all children of one znode, one run" "on Quoll" "on Apache"
    row '`quoll deleteall`' "$(result whole-quoll)" "$(result whole-apache)"
    row "\`quoll find --delete\` of $((all * 9 / 10))" "$(result matches-quoll)" "$(result matches-apache)"
    row "ratio of the times" "${ratios[@]}"
  } | publish shell-cleanup
}

# Prints what has passed the proxy since the last call.
meter() { { echo 1 >&3 && cat <&3; } 3<> "/dev/tcp/127.0.0.1/$((proxy_port + 1))"; }

count_trips() { # command...
  meter > /dev/null
  "$@" > /dev/null
  calc "$(field "$(meter)" trips)" %.0f
}

# Each program works on a tree of its own, and the commands run in this order.
run_trips() {
  local command znodes root cells kinds=(quoll) sizes=($((wide / 100)) $((wide / 10))) through=127.0.0.1:$proxy_port
  local commands=("get ROOT" "ls -R ROOT" "find ROOT --name n0001" "export ROOT -f FILE" "import ROOT-b -f FILE"
    "cp -r ROOT ROOT-c" "setAcl -R ROOT ip:127.0.0.1:cdrwa" "deleteall ROOT")
  build_dotnet_benchmarks
  start_proxy 2.5
  for znodes in "${sizes[@]}"; do
    archive "$znodes" 99 > "$work/trips.jsonl"
    for root in quoll zkcli; do
      "$quoll" import --server "$(at quoll)" "/$root-$znodes" -f "$work/trips.jsonl" > /dev/null
    done
  done
  {
    heading "round trips" "$((sizes[0] * 100)) znodes" "$((sizes[1] * 100)) znodes" "zkCli, $((sizes[0] * 100)) znodes"
    for command in "${commands[@]}"; do
      cells=()
      for znodes in "${sizes[@]}"; do
        root=${command//ROOT//quoll-$znodes}
        root=${root/deleteall/deleteall --yes}
        cells+=("$(count_trips "$quoll" ${root/FILE/$work/$znodes.jsonl} --server "$through")")
      done
      case $command in
        get* | ls* | setAcl* | deleteall*)
          cells+=("$(count_trips "$zkcli" -server "$through" ${command/ROOT//zkcli-${sizes[0]}})") ;;
        *) cells+=(-) ;;
      esac
      row "\`${command%% ROOT*}\`" "${cells[@]}"
    done
  } | publish shell-trips
  stop proxy
}

for part in "${parts[@]}"; do
  [ "$part" = trips ] || warm_up "$part" "${pid[apache]}" load apache "${general_load[@]}"
  "run_$part"
done
