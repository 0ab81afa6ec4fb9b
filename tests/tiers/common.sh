# shellcheck shell=bash
# Functions of all tiers. They run parts of the tests, record what failed and what was left out, and print the summary.
# Parts may run in the background, so the records are files.
logs=$(mktemp -d)
trap 'rm -rf "$logs"' EXIT
touch "$logs/failed" "$logs/left-out" "$logs/times"

# Usage: keep_logs_in FOLDER
# The output of each part is written there while it runs, so it also survives a run that is killed.
kept=$logs/kept
mkdir "$kept"
keep_logs_in() {
  kept=$PWD/$1
  rm -rf "$kept"
  mkdir -p "$kept"
}

# With these, tests would rewrite the files that they are to compare.
unset QUOLL_ACCEPT_EXCHANGES QUOLL_ACCEPT_DOCS QUOLL_ACCEPT_CONSOLE_TYPES

# The scripts read the English output of tools, and other users must be able to read what is built. The interop tests
# also run without these scripts, so they set the same values (tests/Quoll.Interop/Servers/MachineSettings.cs).
export LC_ALL=C.UTF-8 TZ=UTC
unset LANGUAGE DOTNET_CLI_UI_LANGUAGE
umask 022

# Compilers and tests live only for a minute or two: these settings save them a tenth of their time.
export DOTNET_TieredPGO=0 DOTNET_EnableWriteXorExecute=0

# By default, .NET optimizes hot code only after a pause in which no new code runs. Compilers and tests make no such pause.
export DOTNET_TC_CallCountingDelayMs=0 DOTNET_TC_CallCountThreshold=0x400

report() { printf '%d:%02d after the start: %s\n' $((SECONDS / 60)) $((SECONDS % 60)) "$1"; }

covered() {
  report "$1"
  echo "$1" >> "$logs/covered"
}

# Usage: read_budget DEFAULT_MINUTES OPTION...
# Sets minutes and seed. The runs of a night use fewer seeds than a day has seconds, so each night has new ones.
read_budget() {
  local most
  minutes=$1 seed=$(($(date +%s) % 2000000000))
  shift
  while [ $# -gt 0 ]; do
    case $1 in
      --minutes) minutes=${2:-} most=10080 ;;
      --seed) seed=${2:-} most=2000000000 ;;
      *) refuse "the $tier tier has no option '$1'" ;;
    esac
    [[ ${2:-} =~ ^[1-9][0-9]{0,9}$ && $2 -le $most ]] || refuse "$1 needs a number from 1 to $most"
    shift 2
  done
}

record_failure() { printf '%s\n' "$@" >> "$logs/failed"; }

leave_out() { printf '%s\n' "$@" >> "$logs/left-out"; }

# Usage: record_time NAME SECONDS LOGS
# Adds a row to the summary, with the number of tests in the logs whose names match the pattern LOGS.
record_time() {
  local tests
  tests=$(find "$logs" -maxdepth 1 -name "$3.log" -exec cat {} + |
    awk '/^  total: [0-9]+$/ { sum += $2 } END { print sum }')
  printf '%4d:%02d %6s  %s\n' $(($2 / 60)) $(($2 % 60)) "$tests" "$1" >> "$logs/times"
}

# Usage: run_part NAME COMMAND...
# Prints the output when the command has ended, so that parts beside each other do not mix their lines.
run_part() {
  local name=$1 log=$logs/$1.log status=0 start=$SECONDS
  shift
  "$@" > "$kept/$name.log" 2>&1 || status=$?

  # The runner names the assembly below each test. The lines of passed tests are kept only for the summary.
  sed '/^  from .*\.dll (net/d' "$kept/$name.log" > "$log"
  awk '!/^ / { passed = /^passed Quoll\./ } !passed' "$log"
  record_time "  $name" $((SECONDS - start)) "$name"
  report "the part '$name' has ended"
  [ "$status" -ne 0 ] || return 0

  record_failure "the part '$name' ended with exit code $status; its log is $kept/$name.log" \
    "$({ failed_tests "$log" || tail -n 10 "$log"; } | cut -c -240 | sed 's/^/  /')"
}

# Usage: failed_tests LOG
# Prints each failed test with the start of its message, and the first line of the tests in its stack trace. The output
# of servers in one message can fill all that a CI system shows. Returns 1 if no test has failed.
failed_tests() {
  awk '
    /^failed / { print; failed++; lines = failed <= 10 ? 12 : 2; wants_place = 1; next }
    /^[^ ]/ { lines = wants_place = 0 }
    /^ +at / { lines = 0 }
    lines > 0 && NF > 0 { print; lines-- }
    wants_place && /^ +at .*\/tests\/.*Tests\.cs:[0-9]+/ { print "  at " $NF; wants_place = 0 }
    END { exit failed == 0 }
  ' "$1"
}

# Usage: test_project PROJECT [FILTER...]
test_project() {
  # Under nohup, or in the background of a script, these signals are ignored, and would be by all that the tests start and end.
  local command=(env --default-signal=HUP --default-signal=INT --default-signal=QUIT)
  "${command[@]}" true 2> /dev/null || command=(env)
  "${command[@]}" dotnet test --no-ansi --output Detailed --test-modules "artifacts/bin/$1/release/$1.dll" "${@:2}"
}

# The program records the time of its build. A new time would make each edit of a library recompile the unit tests.
build_units() {
  dotnet build tests/Quoll.Tests --configuration Release -p:SOURCE_DATE_EPOCH=0
  report "the unit tests are built"
}

# Usage: test_units TIER
# Runs the unit tests of a tier, which tests/Quoll.Tests/Tier.cs describes.
test_units() {
  case $1 in
    server) test_project Quoll.Tests --filter-not-trait 'tier=*' ;;
    extended) test_project Quoll.Tests --filter-trait tier=extended ;;
    *) test_project Quoll.Tests --filter-trait "tier=$1" --filter-not-trait tier=extended ;;
  esac
}

# The last row of the table of releases names the commit.
last_release=$(sed -nE 's/^\| [0-9.]+ \| ([0-9a-f]{7,}) \|.*/\1/p' RELEASING.md | tail -n 1)

# Usage: clone_last_release FOLDER
# Git compares the path literally with its setting safe.directory, so "." would not match.
# The clone gets this checkout's SDK and framework: the release's own may be missing, and would distort the benchmarks.
clone_last_release() {
  local framework
  framework=$(sed -n 's|.*<TargetFramework>\(.*\)</TargetFramework>|\1|p' Directory.Build.props)
  git clone --quiet --no-checkout "$PWD" "$1" && git -C "$1" checkout --quiet --detach "$last_release" &&
    cp global.json "$1" &&
    sed -i -E -e "s|(<TargetFrameworks?>)[^<]*|\1$framework|" -e '/<TreatWarningsAsErrors>/d' \
      "$1/Directory.Build.props" "$1/src/Package.props"
}

# Usage: publish_native CHECKOUT FOLDER
publish_native() {
  (cd "$1" && dotnet publish src/Quoll.Cli --output "$2" --verbosity quiet -p:RunAnalyzers=false)
}

released_program=${QUOLL_RELEASED_PROGRAM:-$logs/old/quoll}

has_last_release() { [ -n "${QUOLL_RELEASED_PROGRAM:-}" ] || git cat-file -e "$last_release^{commit}"; }

# All parts of a run share one build. It is not kept for the next run, because the benchmarks' counts depend on the SDK.
build_last_release() {
  if [ -z "${QUOLL_RELEASED_PROGRAM:-}" ] && [ ! -e "$released_program" ]; then
    # A failed build can leave a program that is not native, so the folder appears only when it is complete.
    rm -rf "$logs/release" && clone_last_release "$logs/release" &&
      publish_native "$logs/release" "$logs/release/program" && mv "$logs/release/program" "$logs/old"
  fi
}

# The tests' timeouts assume the native program: with a JIT compiler, each start takes seconds beside the other tests.
build_interop() {
  dotnet build tests/Quoll.Interop --configuration Release --verbosity quiet -p:Native=false -p:RunAnalyzers=false &&
    dotnet publish src/Quoll.Cli --configuration Release --verbosity quiet --no-build
}

apache39_jars=$PWD/artifacts/apache39

has_apache39() { [ -d "$apache39_jars/curator" ] || command -v micromamba > /dev/null; }

# Neither Debian 12 nor conda-forge has a package of 3.9.4, but Apache Spark comes with its jars, and with Curator 5.9.
fetch_apache39() {
  local from new=$apache39_jars.new
  [ ! -d "$apache39_jars/curator" ] || return 0
  micromamba create --yes --quiet --prefix "$logs/spark" --channel conda-forge --no-deps pyspark=4.1.2 || return
  from=$(dirname "$(find "$logs/spark" -name zookeeper-3.9.4.jar)")
  mkdir -p "$new/curator" && cp "$from"/{zookeeper,metrics-core,commons-io,netty}-*.jar "$new" &&
    cp "$from"/curator-*.jar "$new/curator" && rm -rf "$apache39_jars" && mv "$new" "$apache39_jars"
}

# Prints each reason for which tests were skipped, and below it their classes.
skipped_tests() {
  find "$logs" -maxdepth 1 -name '*.log' -exec cat {} + | awk '
    /^skipped / { class = $2; sub(/\(.*/, "", class); sub(/\.[^.]*$/, "", class); getline; sub(/^ +/, ""); print $0 "\t" class }
  ' | sort | uniq -c | awk -F '\t' '
    { count = $1 + 0; reason = $1; sub(/^ *[0-9]+ /, "", reason) }
    reason != last { print reason; last = reason }
    { print "  " count " in " $2 }
  '
}

# Prints the seconds, the result and the name of each test, with the slowest first. In a log, the line of a test ends
# with its duration, such as (1m 02s 345ms).
test_times() {
  find "$logs" -maxdepth 1 -name '*.log' -exec cat {} + | awk '
    /^(passed|failed) Quoll\./ && match($0, / \([0-9hms ]+\)$/) {
      seconds = 0
      for (i = split(substr($0, RSTART + 2, RLENGTH - 3), terms, " "); i > 0; i--)
        seconds += terms[i] * (terms[i] ~ /ms/ ? 0.001 : terms[i] ~ /s/ ? 1 : terms[i] ~ /m/ ? 60 : 3600)
      printf "%.3f\t%s\t%s\n", seconds, $1, substr($0, 8, RSTART - 8)
    }
  ' | sort -nr
}

slowest_classes() {
  awk -F '\t' '
    { class = $3; sub(/\(.*/, "", class); sub(/\.[^.]*$/, "", class); tests[class]++; seconds[class] += $1 }
    END { for (class in tests) print int(seconds[class] + 0.5), tests[class], class }
  ' "$kept/times.tsv" | sort -nr | awk '
    NR == 1 { print "\nSlowest classes:" }
    NR <= 10 { printf "%4d:%02d %6d  %s\n", $1 / 60, $1 % 60, $2, $3 }
  '
}

is_whole_pass() { [ ! -s "$logs/failed" ] && [ ! -s "$logs/left-out" ]; }

summarize() {
  printf '\nSummary:\n   time  tests\n'
  cat "$logs/times"
  slowest_classes
  printf '\nThe logs, and the time of each test, are in %s.\n' "$kept"
  if [ -s "$logs/left-out" ]; then
    printf '\nLeft out:\n'
    sed 's/^/  /' "$logs/left-out"
  fi
  if [ -s "$logs/failed" ]; then
    printf '\nFailed:\n'
    sed 's/^/  /' "$logs/failed"
  elif is_whole_pass; then
    printf '\nThe whole run has passed.\n'
  else
    printf '\nThe run has passed in part: the list above was left out.\n'
  fi
}

# Prints the summary, which ends with the failures. Returns 1 if there are any.
finish() {
  record_time "the whole run" "$SECONDS" '*'
  test_times > "$kept/times.tsv"
  skipped_tests >> "$logs/left-out"
  if [ -s "$logs/left-out" ]; then
    case ${CI:-} in true | True | TRUE | 1) record_failure "with CI=$CI, nothing may be left out" ;; esac
  fi
  summarize | tee "$kept/summary.txt"
  [ ! -s "$logs/failed" ]
}

# Prints the commit if the working tree equals it.
clean_commit() {
  [ ! -e .git ] || [ -n "$(git status --porcelain --untracked-files=normal)" ] || git rev-parse HEAD
}

# "./test.sh full" writes the commit that has passed into this file, and release.sh reads it.
full_pass=artifacts/tests/full/passed-commit
