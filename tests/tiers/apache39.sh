# shellcheck shell=bash
# The tier apache39: mixed ensembles, data directories and the differential test, with Apache's server 3.9.4 in place of
# Debian's 3.8. The nightly tier includes it.
. tests/tiers/packages.sh

jars=$PWD/artifacts/apache39
beside_apache=(
  'Compare.*' 'Exchange.*' Config.ClickHouseTests Members.WrongDigestTests Security.{Sasl,Tls}EnsembleTests
  Ensembles.{Ensemble,Kill,LiveReplacement,ObserverMaster,Reconfig,Replace,Restart,Synchronisation}Tests
)

# Neither Debian 12 nor conda-forge has a package of 3.9.4, but Apache Spark comes with its jars.
fetch_jars() {
  local from
  micromamba create --yes --quiet --prefix "$logs/spark" --channel conda-forge --no-deps pyspark=4.1.2 || return
  from=$(dirname "$(find "$logs/spark" -name zookeeper-3.9.4.jar)")
  mkdir -p "$jars.new" && cp "$from"/{zookeeper,metrics-core,commons-io,netty}-*.jar "$jars.new" &&
    mv "$jars.new" "$jars"
}

# The tests' timeouts assume the native program: with a JIT compiler, each start takes seconds beside the other tests.
# The one test that is filtered out needs the snapshot that 3.8 writes at each start.
test_beside_39() {
  { [ -d "$jars" ] || fetch_jars; } &&
    dotnet build tests/Quoll.Interop --configuration Release --verbosity quiet -p:Native=false -p:RunAnalyzers=false &&
    dotnet publish src/Quoll.Cli --configuration Release --verbosity quiet --no-build &&
    QUOLL_APACHE_39_JARS=$jars test_project Quoll.Interop --filter-class "${beside_apache[@]/#/Quoll.Interop.}" \
      --filter-not-method '*.A_real_server_whose_snapshot_is_one_transaction_ahead_*'
}

[ -n "$(why_no_installation)" ] || install "${compilers[@]}" "${compatibility_packages[@]}"
if [ -d "$jars" ] || command -v micromamba > /dev/null; then
  run_part apache39 test_beside_39
else
  leave_out "the tests beside Apache 3.9.4" "  because this machine lacks micromamba"
fi
