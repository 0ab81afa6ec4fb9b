# shellcheck shell=bash
# The installation and the build that the tests of real servers need.
. tests/tiers/packages.sh

# The jobs in the background that the interop tests need: the installation, and the native compiler.
preparations=()

# Usage: as_batch NICENESS COMMAND...
# In a batch job, a thread that wakes does not interrupt one that runs. That saves time when many servers share few
# processors. Both settings are hints: a system that refuses them runs the same tests.
as_batch() (
  local self
  self=$(exec sh -c 'echo $PPID')
  { chrt --batch --pid 0 "$self" || true; renice -n "$1" -p "$self" || true; } > /dev/null 2>&1
  "${@:2}"
)

# The build looks for these two compilers.
can_link() {
  echo 'int main(void) { return 0; }' > "$logs/empty.c"
  { /usr/bin/gcc -o "$logs/empty" "$logs/empty.c" || /usr/bin/clang -o "$logs/empty" "$logs/empty.c"; } 2> /dev/null
}

# Usage: begin_installation PACKAGE...
# Only the compilers are needed at once. The other packages are installed during the build.
begin_installation() {
  local missing obstacle
  missing=$(missing_of "${compilers[@]}" "$@" | xargs)
  [ -n "$missing" ] || return 0
  obstacle=$(why_no_installation)
  if [ -z "$obstacle" ]; then
    echo "Installing $missing"
    install "${compilers[@]}"
    install "$@" &
    preparations+=($!)
  else
    leave_out "the installation of $missing" "  because $obstacle"
  fi
}

# Usage: begin_build PROJECT [OPTION...]
# The native compiler leaves a quarter of the processors' time unused, so it continues in the background.
begin_build() {
  local start=$SECONDS publish=(dotnet publish src/Quoll.Cli --configuration Release --no-build -maxcpucount:1)

  # The compiler's process stays for the tests that build programs, and keeps this priority.
  as_batch 5 dotnet build "$@" --configuration Release -p:Native=false
  report "$1 is built"
  record_time "the build" $((SECONDS - start)) build

  [ "$(uname)" = Linux ] || return 0
  if ! can_link; then
    publish+=(-p:Native=false)
    leave_out "the native program" "  because no C compiler can link it; the tests run the program on .NET"
  fi
  run_part native "${publish[@]}" &
  preparations+=($!)
}

# Usage: await_jobs PID...
# A part records its own failure, unless its job ends before it can, for example because it is killed.
await_jobs() {
  local job
  for job; do
    wait "$job" || record_failure "a job in the background ended with exit code $?, so a part may be incomplete"
  done
}
