# Functions for the other scripts: build, start and stop the servers, and write tables into the page.
# Source it in the repository's root. If QUOLL names a program, the scripts measure it and do not build Quoll.
# A kind is floor, apache (Debian's package), apache39 (from APACHE_39_CLASSPATH) or quoll.
# A server has the name of its kind; in an ensemble, its number follows, as in quoll-2.
set -euo pipefail
work=$(mktemp -d "${BENCH_DIR:-${TMPDIR:-/tmp}}/quoll-bench.XXXXXX")
page=docs/internals/benchmarks.md
write=
quick=
floor_options=(-s 1024)
quoll=${QUOLL:-artifacts/publish/Quoll.Cli/release/quoll}
pinned=()   # a command that goes before each server and load generator
apache39_version=
declare -A pid port snap_count
pid=()

clean_up() {
  local kind
  for kind in "${!pid[@]}"; do kill -9 "${pid[$kind]}" 2>/dev/null || true; done
  wait 2>/dev/null || true
  rm -rf "$work"
}
trap clean_up EXIT

say() { echo "$(date +%T) $*" >&2; }

compile() { # program, then its sources and options
  gcc -O2 -Wall -Wextra -pthread -o "$work/bin/$1" bench/common/*.c "${@:2}"
}

build_quoll() {
  say "building"
  [ -n "${QUOLL:-}" ] || dotnet publish --configuration Release src/Quoll.Cli --verbosity quiet >/dev/null
  command -v "$quoll" > /dev/null || { echo "$quoll is not a program" >&2; exit 2; }
}

build_all() {
  build_quoll
  mkdir "$work/bin"
  compile zkload bench/load/*.c
  compile zkscale bench/zkscale.c
  compile floor bench/floor/*.c
}

read_apache39_version() {
  apache39_version=$(java -cp "$APACHE_39_CLASSPATH" org.apache.zookeeper.version.VersionInfoMain \
    | sed -n 's/.*version \([0-9.]*\).*/\1/p') || true
  [[ $apache39_version == 3.9.* ]] || { echo "APACHE_39_CLASSPATH does not have ZooKeeper 3.9" >&2; exit 2; }
}

# Prints the line under each table: date, machine and versions.
circumstances() {
  local cpu apache java version runtime=
  cpu=$(sed -n 's/^model name[^:]*: //p' /proc/cpuinfo | head -n 1)
  apache=$(dpkg-query --show --showformat='${Version}' zookeeper 2>/dev/null || echo unknown)
  java=$(java -version 2>&1 | sed -n 's/.* version "\(.*\)".*/\1/p')
  version=$("$quoll" --version)
  # The installed runtime says nothing about a program that was built elsewhere.
  [ -n "${QUOLL:-}" ] || runtime=$(dotnet --list-runtimes | awk '/^Microsoft.NETCore.App/ { v = $2 } END { print v }')
  echo "_$(date -u +%F), $(nproc) cores of $cpu, Linux $(uname -r),${runtime:+ .NET $runtime,}" \
    "Apache ZooKeeper $apache${apache39_version:+ and $apache39_version} on Java $java," \
    "Quoll ${version%+*}${quick:+; a quick run}._"
}

name_of() { case $1 in floor) echo floor ;; *) echo "${1^}" ;; esac; }

configure() { # server [setting...]: sets ${port[..]}
  local home=$work/$1 kind=${1%-*} number=0
  local -A first_port=([floor]=29100 [apache]=29200 [apache39]=29400 [quoll]=29600)
  [ "$1" = "$kind" ] || number=${1#*-}
  port[$1]=$((first_port[$kind] + number))
  mkdir -p "$home"
  printf '%s\n' tickTime=2000 maxSessionTimeout=600000 "dataDir=$home/data" "clientPort=${port[$1]}" \
    clientPortAddress=127.0.0.1 maxClientCnxns=0 admin.enableServer=false '4lw.commands.whitelist=*' \
    autopurge.purgeInterval=1 "${@:2}" > "$home/zoo.cfg"
  [ -z "${snap_count[$kind]:-}" ] || echo "snapCount=${snap_count[$kind]}" >> "$home/zoo.cfg"
}

debian_jars() { printf '/usr/share/java/%s.jar\n' "$@" | paste -sd:; }

launch() { # a configured server: sets ${pid[..]} and $began
  local home=$work/$1 kind=${1%-*} command classes=${APACHE_39_CLASSPATH:-}
  case $kind in
    floor) command=("$work/bin/floor" "${floor_options[@]}" "${port[$1]}" "$home/log") ;;
    quoll) command=("$quoll" serve "$home/zoo.cfg") ;;
    apache*)
      [ "$kind" = apache39 ] || classes=$(debian_jars zookeeper slf4j-simple netty-codec)
      command=(java "-Xmx${HEAP:-2g}" -Dorg.slf4j.simpleLogger.defaultLogLevel=error -cp "$classes"
        org.apache.zookeeper.server.quorum.QuorumPeerMain "$home/zoo.cfg") ;;
  esac
  began=$(date +%s%N)
  "${pinned[@]}" "${command[@]}" >> "$home/out" 2>&1 &
  pid[$1]=$!
}

give_up_on() { # server reason
  echo "$1 $2:" >&2
  tail -n 5 "$work/$1/out" >&2
  exit 1
}

start() { # kind [path that must be read]: sets $ready to the milliseconds that it took, and $resident
  local line
  configure "$1"
  launch "$1"
  line=$(scale "$1" ready -p "${2:-/}" -b "$began") || give_up_on "$1" "did not start"
  ready=$(field "$line" ms)
  resident=$(field "$line" rss_kb)
}

stop() {
  kill "${pid[$1]}"
  wait "${pid[$1]}" 2>/dev/null || true
  unset "pid[$1]"
}

forget() { rm -rf "${work:?}/$1"; }

load() { # kind, then the load
  local kind=$1
  shift
  "${pinned[@]}" "$work/bin/zkload" -h "127.0.0.1:${port[$kind]}" -P "${pid[$kind]}" "$@"
}

scale() { # kind command, then its options
  local kind=$1 command=$2
  shift 2
  "$work/bin/zkscale" "$command" "127.0.0.1:${port[$kind]}" -P "${pid[$kind]}" "$@"
}

field() { tr ' ' '\n' <<< "$1" | sed -n "s/^$2=//p"; }

median() { sort -n | awk '{ v[NR] = $1 } END { print v[int((NR + 1) / 2)] }'; }

# Keeps the line of one round from standard input, under two names such as a kind and a load.
note() { tee -a "$work/$1.$2.lines" | sed "s/^/$1 $2 /" >&2; }

of() { # the two names, then a field: the median of the rounds
  field "$(cat "$work/$1.$2.lines")" "$3" | median
}

calc() { awk "BEGIN { printf \"${2:-%.1f}\", $1 }"; }

megabytes() { calc "$1 / 1024" "%.0f MB"; }

# Prints a table read from standard input and, with --write, puts it into the page between its markers.
publish() { # name
  local file=$work/$1.md
  { cat; echo; circumstances; } > "$file"
  cat "$file"
  echo
  [ -n "$write" ] || return 0
  grep -q "^<!-- $1 -->$" "$page" || { echo "$page has no place for $1" >&2; exit 1; }
  sed -i -e "/^<!-- $1 -->$/,/^<!-- end of $1 -->$/{//!d}" -e "/^<!-- $1 -->$/r $file" "$page"
}

# Unlike a pipe into publish, this runs the command in the shell that ends all servers after a failure.
publish_output() { # name command...
  "${@:2}" > "$work/table"
  publish "$1" < "$work/table"
}
