# shellcheck shell=bash
# The tier applications, on three servers from "quoll init": Hadoop's elector, Flink and Spark through failovers, and
# Patroni and a client behind stunnel through a renewal and a revocation. The nightly tier includes it. QUOLL can name
# the native program, which is otherwise built.
: "${logs:?}"
. tests/tiers/packages.sh

application_jars=$PWD/artifacts/applications/jars
application_program=${QUOLL:-$logs/native/quoll}
application_packages=(
  "${compilers[@]}" default-jdk-headless iproute2 python3
  # Patroni, PostgreSQL and stunnel have services, which stay stopped and disabled. zookeeper-bin has the C shell.
  patroni postgresql python3-kazoo stunnel4 zookeeper-bin
)

# Apache Spark comes with the jars of Hadoop's client. docs/program/other-clients.md names these versions.
fetch_applications() {
  local from=$logs/applications new=$application_jars.new
  [ ! -d "$application_jars" ] || return 0
  micromamba create --yes --quiet --prefix "$from" --channel conda-forge --no-deps \
    apache-flink-libraries=2.2.0 pyspark=4.1.2 || return
  mkdir -p "$new"/{pyflink,pyspark} &&
    cp -r "$(find "$from" -path '*/pyflink/lib')" "$new/pyflink" &&
    cp -r "$(find "$from" -path '*/pyspark/jars')" "$new/pyspark" &&
    mv "$new" "$application_jars"
}

build_application_program() {
  [ -n "${QUOLL:-}" ] || publish_native . "$logs/native" || return
  "$application_program" --version
}

why_no_applications() {
  local missing
  missing=$(missing_of "${application_packages[@]}" | xargs)
  if [ -n "$missing" ]; then
    echo "this machine lacks $missing"
  elif ! unshare --net --mount true 2> /dev/null; then
    echo "they need the right to create network and mount namespaces"
  fi
}

# Usage: run_applications PART...
run_applications() {
  local part
  for part; do
    run_part "applications-$part" unshare --net tests/applications/run.py \
      "$application_program" "$part" --jars "$application_jars" --logs artifacts/applications/logs
  done
}

run_applications_tier() {
  local obstacle
  [ -n "$(why_no_installation)" ] || install "${application_packages[@]}"
  obstacle=$(why_no_applications)
  if [ -n "$obstacle" ]; then
    leave_out "the tests of real applications" "  because $obstacle"
    return
  fi

  # If the program or the jars are missing afterwards, their part has recorded its failure.
  run_part applications-program build_application_program
  [ -x "$application_program" ] || return 0
  run_applications patroni stunnel
  if [ ! -d "$application_jars" ] && ! command -v micromamba > /dev/null; then
    leave_out "the tests of Hadoop, Flink and Spark" "  because this machine lacks micromamba"
    return
  fi
  run_part applications-jars fetch_applications
  [ ! -d "$application_jars" ] || run_applications hadoop hadoop-default-acl flink spark
}

run_applications_tier
