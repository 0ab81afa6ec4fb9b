# shellcheck shell=bash
# The tier bench: compares the work for a request with the last release's, and runs each benchmark briefly. The nightly
# tier includes it. Its arguments select steps: "release" is the comparison, and the others are the scripts in bench.
# QUOLL and QUOLL_RELEASED_PROGRAM can name the two native programs, which are otherwise built.
: "${logs:?}" "${last_release:?}"
. tests/tiers/packages.sh

# Each script that names its interpreter is a benchmark, so a new one runs without being listed here.
mapfile -t bench_steps < <(echo release; grep -l '^#!' bench/*.sh | xargs basename --suffix .sh)
for step in "$@"; do
  [[ " ${bench_steps[*]} " == *" $step "* ]] || refuse "the bench tier has no step '$step', only ${bench_steps[*]}"
done
[ $# -eq 0 ] || bench_steps=("$@")
bench_program=${QUOLL:-$logs/native/quoll}
bench_packages=(
  "${compilers[@]}" valgrind openssl libssl-dev curl iproute2 procps python3-kazoo
  zookeeper libslf4j-java default-jdk-headless libcurator-recipes-java libzookeeper-mt-dev libzookeeper-st2
  libcurator-discovery-java
)

compare_with_release() {
  build_last_release && QUOLL=$bench_program bench/count.sh --against "${released_program:?}"
}

# Usage: why_no_bench_step STEP
why_no_bench_step() {
  case $1 in
    release) has_last_release 2> /dev/null || echo "this checkout lacks the commit $last_release" ;;
    clickhouse) command -v npm > /dev/null || echo "this machine lacks npm" ;;
  esac
}

# Usage: run_bench_step STEP
run_bench_step() {
  local obstacle
  obstacle=$(why_no_bench_step "$1")
  if [ -n "$obstacle" ]; then
    leave_out "the step '$1' of the benchmarks" "  because $obstacle"
  elif [ "$1" = release ]; then
    run_part bench-release compare_with_release
  else
    run_part "bench-$1" env QUOLL="$bench_program" timeout --foreground --verbose 20m "bench/$1.sh" --quick
  fi
}

run_bench_tier() {
  local missing step
  [ -n "$(why_no_installation)" ] || install "${bench_packages[@]}"
  missing=$(missing_of "${bench_packages[@]}" | xargs)
  if [ -n "$missing" ]; then
    leave_out "the benchmarks" "  because this machine lacks $missing"
    return
  fi
  [ -n "${QUOLL:-}" ] || run_part bench-program publish_native . "$logs/native"
  for step in "${bench_steps[@]}"; do run_bench_step "$step"; done
}

run_bench_tier
