#!/bin/bash
# Deletes the znodes of a replicated ClickHouse table, restores them, and checks that both replicas get all later rows.
# With a block counter that has gone back, ClickHouse would confirm these inserts and discard them.
#   unshare --net tests/clickhouse/undo.sh PROGRAM
set -euo pipefail
quoll=$(realpath "$1")
work=$(mktemp -d)
cd "$work"
ip link set lo up
PATH=$PATH:/usr/sbin
export QUOLL_SERVER=127.0.0.1:2181
replicas=()

finish() {
  [ $? -eq 0 ] || tail -n 10 ./*.log
  jobs -pr | xargs --no-run-if-empty kill -KILL
  wait 2> /dev/null
  rm -rf "$work"
}
trap finish EXIT

wait_until() {
  local deadline=$((SECONDS + 120))
  until "$@" > attempt.log 2>&1; do
    [ "$SECONDS" -lt "$deadline" ] || { echo "failed to see within two minutes: $*"; return 1; }
    sleep 0.2
  done
}

# Usage: query REPLICA SQL
query() {
  curl --silent --show-error --fail-with-body --noproxy '*' --max-time 120 --data-binary "$2" "http://127.0.0.1:812$1/"
}

# Usage: expect SQL RESULT
expect() {
  local results
  results="$(query 1 "$1") $(query 2 "$1")"
  echo "$1: $results"
  [ "$results" = "$2 $2" ]
}

insert() {
  for row in "$@"; do
    query $((row % 2 + 1)) "INSERT INTO events VALUES ($row)"
  done
}

configure_replica() {
  mkdir "replica$1"
  cat > "replica$1/config.xml" << END
<yandex>
  <logger><level>warning</level><console>1</console></logger>
  <path>$work/replica$1/</path>
  <listen_host>127.0.0.1</listen_host>
  <http_port>812$1</http_port>
  <tcp_port>900$1</tcp_port>
  <interserver_http_host>127.0.0.1</interserver_http_host>
  <interserver_http_port>901$1</interserver_http_port>
  <mark_cache_size>5368709120</mark_cache_size>
  <timezone>UTC</timezone>
  <zookeeper><node><host>127.0.0.1</host><port>2181</port></node></zookeeper>
  <profiles><default/></profiles>
  <quotas><default/></quotas>
  <users><default>
    <password/><profile>default</profile><quota>default</quota><networks><ip>127.0.0.1</ip></networks>
  </default></users>
</yandex>
END
}

start_replicas() {
  for replica in 1 2; do
    clickhouse-server --config-file "$work/replica$replica/config.xml" >> "replica$replica.log" 2>&1 &
    replicas[replica]=$!
  done
  wait_until expect "SELECT 1" 1
}

printf '%s\n' "dataDir=$work/data" clientPort=2181 admin.enableServer=false > zoo.cfg
"$quoll" serve zoo.cfg > quoll.log 2>&1 &
wait_until "$quoll" ls /
configure_replica 1
configure_replica 2
start_replicas
for replica in 1 2; do
  query $replica "CREATE TABLE events (id UInt32) ENGINE = ReplicatedMergeTree('/events', 'r$replica') ORDER BY id"
done
wait_until expect "SELECT is_readonly FROM system.replicas" 0
insert {1..20}
wait_until expect "SELECT count() FROM events" 20

# A merged part covers the numbers of all blocks so far.
merge() {
  query 1 "OPTIMIZE TABLE events" && expect "SELECT count() FROM system.parts WHERE active AND table = 'events'" 1
}
wait_until merge
wait_until expect "SELECT queue_size FROM system.replicas" 0

"$quoll" deleteall /events --yes
kill "${replicas[@]}"
wait "${replicas[@]}"
"$quoll" undelete /events --data zoo.cfg --yes
start_replicas
wait_until expect "SELECT is_readonly FROM system.replicas" 0
insert {21..30}
wait_until expect "SELECT arraySort(groupArray(id)) FROM events" "[$(seq -s , 30)]"
echo "Both replicas have all 30 rows."
