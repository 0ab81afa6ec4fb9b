#!/bin/bash
# What the manifests of the ClickHouse operator need: their own files in /conf, groups and weights, values that Apache's server tolerates,
# and a readiness probe without any tool but bash.

ask() {
  exec 3<> /dev/tcp/127.0.0.1/2181
  printf %s "$1" >&3
  cat <&3
}

if [ "$1" = ready ]; then
  state=$(ask mntr)
  case $state in
    *$'zk_server_state\tleader'*) grep -q $'zk_synced_followers\t2' <<< "$state" || exit 1 ;;
    *$'zk_server_state\tfollower'*) grep -q 'zk_peer_state.*following - broadcast' <<< "$state" || exit 1 ;;
    *) exit 1 ;;
  esac
  exec ./bin/zkCli.sh ls /
fi

number=$((${HOSTNAME##*-} + 1))
echo "$number" > "$ZOO_DATA_DIR/myid"
{
  printf '%s\n' "dataDir=$ZOO_DATA_DIR" "dataLogDir=$ZOO_DATA_LOG_DIR" clientPort=2181 tickTime=2000 initLimit=300 syncLimit=10 \
    maxClientCnxns=2000 maxSessionTimeout=60000000 autopurge.snapRetainCount=10 autopurge.purgeInterval=1 preAllocSize=131072 \
    snapCount=3000000 leaderServes=yes standaloneEnabled=false skipACL=true '4lw.commands.whitelist=*' \
    metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider metricsProvider.httpPort=7000
  for i in 1 2 3; do
    printf '%s\n' "server.$i=zk-$((i - 1)).zk:2888:3888" "weight.$i=1"
  done
  echo group.1=1:2:3
} > "$ZOO_CONF_DIR/zoo.cfg"
echo 'JVMFLAGS="-Xms128M -Xmx4G -Djute.maxbuffer=8388608"' > "$ZOO_CONF_DIR/java.env"
exec zkServer.sh start-foreground
