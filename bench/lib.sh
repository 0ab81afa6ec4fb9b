# Functions for the other scripts: build, start and stop the servers, and write tables into the page.
# Source it in the repository's root. If QUOLL names a program, the scripts measure it and do not build Quoll.
# A kind is stub, apache or quoll. Apache's server is the 3.9 that APACHE_39_CLASSPATH names, with Netty, or else
# Debian's package.
# The kinds baseline, control and current are the builds of Quoll that pairs.sh compares.
# A server has the name of its kind; in an ensemble, its number follows, as in quoll-2.
#
# Options of the scripts:
#   --write      puts the tables into their page
#   --no-apache  leaves out Apache's server, and so the warm-up
#   --rounds N   the runs of which a table shows the median
#   --starts N   the separate starts of the servers, for the tables that show a range
#   --seconds N  the length of a run, in applications.sh, clients.sh and console.sh
#   --warm-up N  the seconds for the JVMs' warm-up for one table; see warmup.sh
#   --quick      checks that a script works: all its parts, one round, hardly any warm-up, and small sizes
set -euo pipefail
shopt -s lastpipe   # so that publish can reset the warm-up at the end of a pipe
export LC_NUMERIC=C
. bench/warmup.sh
work=$(mktemp -d "${BENCH_DIR:-${TMPDIR:-/tmp}}/quoll-bench.XXXXXX")
pages=(docs/internals/benchmarks.md bench/README.md)
write=
quick=
rounds=3
starts=3
start_number=1
kinds=(apache quoll)
named=()
# The warm-up watches the compilers' threads, so they must not end.
java_options=(-XX:-UseDynamicNumberOfCompilerThreads -Dorg.slf4j.simpleLogger.defaultLogLevel=error)
quoll=${QUOLL:-artifacts/publish/Quoll.Cli/release/quoll}
pinned=()   # a command that goes before each server and load generator
declare -A pid port
pid=()

clean_up() {
  local kind
  for kind in "${!pid[@]}"; do kill -9 "${pid[$kind]}" 2>/dev/null || true; done
  wait 2>/dev/null || true
  rm -rf "$work"
}
trap clean_up EXIT

say() { echo "$(date +%T) $*" >&2; }

refuse() { echo "$*" >&2; exit 2; }

is_among() { [[ " ${*:2} " == *" $1 "* ]]; } # word word...

parse_arguments() { # the names that the script knows, then its arguments: sets the options, $known and ${named[@]}
  known=$1
  shift
  while [ $# -gt 0 ]; do
    case $1 in
      --write) write=1 ;;
      --no-apache) kinds=(quoll) ;;
      --quick) quick=1 rounds=1 starts=1 seconds=0.2 warm_up_limit=1 ;;
      --rounds) [[ ${2:-} =~ ^[1-9][0-9]*$ ]] || refuse "$1 takes a positive integer"; rounds=$2; shift ;;
      --starts) [[ ${2:-} =~ ^[1-9][0-9]*$ ]] || refuse "$1 takes a positive integer"; starts=$2; shift ;;
      --seconds) [[ ${2:-} =~ ^[0-9]*\.?[0-9]+$ ]] || refuse "$1 takes a number"; seconds=$2; shift ;;
      --warm-up) [[ ${2:-} =~ ^(0|[1-9][0-9]*)$ ]] || refuse "$1 takes whole seconds"; warm_up_limit=$2; shift ;;
      *) is_among "$1" "$known" || refuse "no such option or part: $1"; named+=("$1") ;;
    esac
    shift
  done
}

default_to() { # part...: these run unless the arguments name others. A quick run checks all known parts.
  [ ${#named[@]} = 0 ] || return 0
  if [ -n "$quick" ]; then read -r -a named <<< "$known"; else named=("$@"); fi
}

named_or_all() { # name...: prints those that the arguments name, or all if they name none
  printf '%s\n' "$@" | grep -xFf <(printf '%s\n' "${named[@]}") || printf '%s\n' "$@"
}

compile() { # program, then its sources and options
  gcc -O2 -Wall -Wextra -pthread -o "$work/bin/$1" bench/common/*.c "${@:2}"
}

build_quoll() {
  if is_among apache "${kinds[@]}"; then apache_version > /dev/null; fi
  say "building"
  [ -n "${QUOLL:-}" ] || dotnet publish --configuration Release src/Quoll.Cli --verbosity quiet >/dev/null
  command -v "$quoll" > /dev/null || { echo "$quoll is not a program" >&2; exit 2; }
}

build_all() {
  build_quoll
  mkdir "$work/bin"
  compile zkload bench/load/*.c
  compile zkscale bench/zkscale.c
  compile stub bench/stub/*.c
}

build_dotnet_benchmarks() { # sets ${dotnet_benchmarks[@]}. QUOLL_BENCHMARKS can name a built Quoll.Benchmarks.dll.
  [ -n "${QUOLL_BENCHMARKS:-}" ] || dotnet build -c Release bench/Quoll.Benchmarks --verbosity quiet > /dev/null
  dotnet_benchmarks=(dotnet "${QUOLL_BENCHMARKS:-artifacts/bin/Quoll.Benchmarks/release/Quoll.Benchmarks.dll}")
}

apache_version() {
  if [ -n "${APACHE_39_CLASSPATH:-}" ]; then
    java -cp "$APACHE_39_CLASSPATH" org.apache.zookeeper.version.VersionInfoMain | grep -oP 'version \K3\.9\.[0-9]+' \
      || refuse "APACHE_39_CLASSPATH does not have ZooKeeper 3.9"
  else
    dpkg-query --show --showformat='${Version}' zookeeper 2>/dev/null || echo unknown
  fi
}

# Prints the line under each table: date, machine and versions.
circumstances() {
  local cpu apache= version runtime=
  cpu=$(sed -n 's/^model name[^:]*: //p' /proc/cpuinfo | head -n 1)
  if is_among apache "${kinds[@]}"; then
    apache=" Apache ZooKeeper $(apache_version) on Java $(java -version 2>&1 | sed -n 's/.* version "\(.*\)".*/\1/p'),"
  fi
  version=$("$quoll" --version)
  # The installed runtime says nothing about a program that was built elsewhere.
  [ -n "${QUOLL:-}" ] || runtime=$(dotnet --list-runtimes | awk '/^Microsoft.NETCore.App/ { v = $2 } END { print v }')
  echo "_$(date -u +%F), $(nproc) cores of $cpu, Linux $(uname -r),${runtime:+ .NET $runtime,}$apache" \
    "Quoll ${version%+*}${quick:+; a quick run}._"
}

name_of() { case $1 in stub) echo stub ;; *) echo "${1^}" ;; esac; }

configure() { # server [setting...]: sets ${port[..]}
  local home=$work/$1 kind=${1%-*} number=0
  local -A first_port=([stub]=29100 [apache]=29200 [quoll]=29600 [baseline]=29450 [control]=29500 [current]=29550)
  [ "$1" = "$kind" ] || number=${1#*-}
  port[$1]=$((first_port[$kind] + number))
  mkdir -p "$home"
  printf '%s\n' tickTime=2000 maxSessionTimeout=600000 "dataDir=$home/data" "clientPort=${port[$1]}" \
    clientPortAddress=127.0.0.1 maxClientCnxns=0 admin.enableServer=false '4lw.commands.whitelist=*' \
    autopurge.purgeInterval=1 "${@:2}" > "$home/zoo.cfg"
}

debian_jars() { printf '/usr/share/java/%s.jar\n' "$@" | paste -sd:; }

apache_classes() { echo "${APACHE_39_CLASSPATH:-$(debian_jars zookeeper slf4j-simple netty-codec)}"; }

launch() { # a configured server, then options for a stub: sets ${pid[..]} and $began
  local home=$work/$1 kind=${1%-*} command
  case $kind in
    stub) command=("$work/bin/stub" -s 100 -d "${@:2}" "${port[$1]}" "$home/log") ;;
    quoll | baseline | control | current) command=("$quoll" serve "$home/zoo.cfg") ;;
    apache)
      command=(java "-Xmx${HEAP:-2g}" "${java_options[@]}" -cp "$(apache_classes)"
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

start() { # kind [path that must be read]: sets $ready to the milliseconds that it took
  local line
  configure "$1"
  launch "$1"
  line=$(scale "$1" ready -p "${2:-/}" -b "$began") || give_up_on "$1" "did not start"
  ready=$(field "$line" ms)
}

stop() {
  kill "${pid[$1]}"
  wait "${pid[$1]}" 2>/dev/null || true
  unset "pid[$1]"
}

proxy_port=29189   # the next port is its meter's

start_proxy() { # milliseconds one way: starts a proxy in front of the server quoll
  "${dotnet_benchmarks[@]}" client "127.0.0.1:${port[quoll]}" proxy "$proxy_port" "$1" &
  pid[proxy]=$!
  until (: < "/dev/tcp/127.0.0.1/$proxy_port") 2> /dev/null; do kill -0 "${pid[proxy]}"; sleep 0.1; done
}

forget() { rm -rf "${work:?}/$1"; }

kill_one() { # server
  { kill -9 "${pid[$1]}" && wait "${pid[$1]}"; } 2> /dev/null || true
  unset "pid[$1]"
}

end_one() { # server
  kill_one "$1"
  forget "$1"
}

# Runs a command that starts servers and measures them, once for each start. Two processes of the same program can
# differ in speed for their whole life, so more rounds on the same servers would hide a part of the noise.
for_each_start() { # command...
  local start_number server
  for start_number in $(seq "$starts"); do
    say "start $start_number of $starts"
    "$@"
    for server in "${!pid[@]}"; do end_one "$server"; done
  done
}

load() { # kind, then the load
  local kind=$1
  shift
  "${pinned[@]}" "$work/bin/zkload" -h "127.0.0.1:${port[$kind]}" -P "${pid[$kind]}" "$@"
}

fill() { # server znodes: creates znodes of 100 bytes in 1,000 parents below /fill
  load "$1" -c 50 -w 20 -t 0 -o fill -n "$2" -k 1000 -g $(($2 / 1000)) -s 100 -p /fill
}

scale() { # kind command, then its options
  local kind=$1 command=$2
  shift 2
  "$work/bin/zkscale" "$command" "127.0.0.1:${port[$kind]}" -P "${pid[$kind]}" "$@"
}

# Prints standard input, which must have a figure. The shell ignores a failure in the substitution for a table's cell,
# so this leaves a file, for which publish fails.
require_figure() { # description
  grep '[0-9]' || echo "a figure is missing: $1" >> "$work/missing"
}

optional_field() { tr ' ' '\n' <<< "$1" | sed -n "s/^$2=//p"; }

field() { optional_field "$@" | require_figure "the field $2 in '$1'"; }

median() { sort -n | awk '{ v[NR] = $1 } END { print v[int((NR + 1) / 2)] }' | require_figure "a median"; }

# Keeps the line of one round from standard input, under two names such as a kind and a load.
note() { tee -a "$work/$1.$2.lines" | sed "s/^/$1 $2 /" >&2; }

of() { # the two names, then a field: the median of the rounds
  field "$(cat "$work/$1.$2.lines")" "$3" | median
}

calc() { awk "BEGIN { printf \"${2:-%.1f}\", $1 }" | require_figure "the value of $1"; }

rate() { calc "$(of "$1" "$2" rounds_per_s)" %.0f; } # kind load

# Prints the ratio of each round. A slow period of the machine affects both servers of a round alike.
ratios() { # kind kind load field
  paste <(field "$(cat "$work/$1.$3.lines")" "$4") <(field "$(cat "$work/$2.$3.lines")" "$4") |
    awk '{ printf "%f\n", $1 / $2 }'
}

# Prints the median of the numbers on standard input, and their range if they differ, as in "2.4 (2.1 to 2.5)".
with_range() { # [format [divisor]]
  sort -n | awk -v format="${1:-%.0f}" -v divisor="${2:-1}" '
    { v[NR] = sprintf(format, $1 / divisor) }
    END { print v[int((NR + 1) / 2)] (v[1] == v[NR] ? "" : " (" v[1] " to " v[NR] ")") }' | require_figure "a range"
}

range_of() { field "$(cat "$work/$1.$2.lines")" "$3" | with_range "${@:4}"; } # as for "of", then as for with_range

# Each start counts with the median of its rounds' ratios.
range_of_ratios() { # kind kind load field
  local of_start
  ratios "$@" | xargs -n "$rounds" | while read -r of_start; do
    median <<< "${of_start// /$'\n'}"
  done | with_range %.1f
}

count_of_starts() { if [ "$starts" = 1 ]; then echo "one start"; else echo "$starts starts"; fi; }

holds() { awk "BEGIN { exit !($1) }"; }

row() { printf '| %s ' "$@"; echo '|'; }

heading() { row "$@"; printf '|---'; printf '|--:%.0s' "${@:2}"; echo '|'; }

megabytes() { calc "$1 / 1024" "%.0f MB"; }

# Prints a table read from standard input and, with --write, puts it into the page between its markers.
# A table with the name - has no place in the page.
publish() { # name
  local file=$work/$1.md
  { cat; echo; circumstances; report_warm_up; } > "$file"
  cat "$file"
  echo
  [ ! -e "$work/missing" ] || { cat "$work/missing" >&2; exit 1; }
  [[ -n $write && $1 != - ]] || return 0
  local page
  page=$(grep -lx "<!-- $1 -->" "${pages[@]}") || { echo "no page has a place for $1" >&2; exit 1; }
  sed -i -e "/^<!-- $1 -->$/,/^<!-- end of $1 -->$/{//!d}" -e "/^<!-- $1 -->$/r $file" "$page"
}

# Unlike a pipe into publish, this runs the command in the shell that ends all servers after a failure.
publish_output() { # name command...
  "${@:2}" > "$work/table"
  publish "$1" < "$work/table"
}
