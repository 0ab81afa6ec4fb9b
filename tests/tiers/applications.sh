# shellcheck shell=bash
# The tier applications: Hadoop's elector, Flink and Spark, through failovers on three servers from "quoll init". The
# nightly tier includes it. QUOLL can name the native program, which is otherwise built.
: "${logs:?}"
. tests/tiers/packages.sh

application_jars=$PWD/artifacts/applications/jars
application_program=${QUOLL:-$logs/native/quoll}
application_packages=("${compilers[@]}" default-jdk-headless iproute2 python3)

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
  [ -n "${QUOLL:-}" ] || publish_native . "$logs/native"
}

why_no_applications() {
  local missing
  missing=$(missing_of "${application_packages[@]}" | xargs)
  if [ -n "$missing" ]; then
    echo "this machine lacks $missing"
  elif [ ! -d "$application_jars" ] && ! command -v micromamba > /dev/null; then
    echo "this machine lacks micromamba"
  elif ! unshare --net true 2> /dev/null; then
    echo "they need the right to create network namespaces"
  fi
}

run_applications_tier() {
  local obstacle part
  [ -n "$(why_no_installation)" ] || install "${application_packages[@]}"
  obstacle=$(why_no_applications)
  if [ -n "$obstacle" ]; then
    leave_out "the tests of Hadoop, Flink and Spark" "  because $obstacle"
    return
  fi
  run_part applications-jars fetch_applications
  run_part applications-program build_application_program

  # Otherwise, one of those two parts has recorded its failure.
  [[ -d $application_jars && -x $application_program ]] || return 0
  for part in hadoop hadoop-default-acl flink spark; do
    run_part "applications-$part" unshare --net tests/applications/run.py \
      "$application_program" "$application_jars" "$part" --logs artifacts/applications/logs
  done
}

run_applications_tier
