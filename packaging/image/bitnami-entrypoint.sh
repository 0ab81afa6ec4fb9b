#!/bin/bash
# Prepare a container as the image bitnami/zookeeper does, from the same variables, so that its chart works; then run the command.
set -ef
export ZOOCFGDIR=/opt/bitnami/zookeeper/conf
data=/bitnami/zookeeper/data

refuse() {
  echo "$1" >&2
  exit 2
}

# For each variable, another one can name a file with its value. Stores of certificates are not such files.
for name in $(compgen -e | grep '^ZOO_.*_FILE$' | grep -v 'STORE_FILE$'); do
  if [ -r "${!name}" ]; then export "${name%_FILE}=$(< "${!name}")"; fi
done

# Switches have the values true and false from here on.
for name in ZOO_ENABLE_AUTH ZOO_ENABLE_QUORUM_AUTH ZOO_TLS_CLIENT_ENABLE ZOO_TLS_QUORUM_ENABLE ALLOW_ANONYMOUS_LOGIN \
  ZOO_RECONFIG_ENABLED ZOO_LISTEN_ALLIPS_ENABLED ZOO_ENABLE_ADMIN_SERVER ZOO_ENABLE_PROMETHEUS_METRICS; do
  file=${name}_FILE value=${!name//[[:space:]]/}
  [ -z "${!file}" ] || [ -r "${!file}" ] || refuse "$file=${!file}: the file cannot be read."
  case ${value,,} in
    yes | true | 1) export "$name=true" ;;
    no | false | off | 0) export "$name=false" ;;
    '') unset "$name" ;;
    *) refuse "$name=${!name}: expected yes or no." ;;
  esac
done

# Refuse to start if a switch has the given value, unless a mounted zoo.cfg has one of the lines that close the same door.
needs() {
  local name=$1 value=$2 line
  shift 2
  [ "${!name}" = "$value" ] || return 0
  for line; do
    if grep -Eiqs "^\s*(zookeeper\.)?${line/=/\\s*[=: ]\\s*}" "$ZOOCFGDIR/zoo.cfg"; then return; fi
  done
  refuse "$name=$value is not supported. Mount a zoo.cfg with $1 and its other settings in $ZOOCFGDIR."
}
needs ZOO_ENABLE_AUTH true sessionRequireClientSASLAuth=true enforce.auth.enabled=true
needs ALLOW_ANONYMOUS_LOGIN false sessionRequireClientSASLAuth=true enforce.auth.enabled=true
needs ZOO_ENABLE_QUORUM_AUTH true quorum.auth.serverRequireSasl=true
needs ZOO_TLS_CLIENT_ENABLE true secureClientPort=
needs ZOO_TLS_QUORUM_ENABLE true sslQuorum=true

# Write key=value from a variable, or else from the default.
line() {
  local value=${!2:-$3}
  [ -z "$value" ] || echo "$1=$value"
}

write_configuration() {
  local server id=0 port=${ZOO_PORT_NUMBER:-2181}
  echo "dataDir=$data"
  line dataLogDir ZOO_DATA_LOG_DIR
  line clientPort ZOO_PORT_NUMBER 2181
  line tickTime ZOO_TICK_TIME 2000
  line initLimit ZOO_INIT_LIMIT 10
  line syncLimit ZOO_SYNC_LIMIT 5
  line preAllocSize ZOO_PRE_ALLOC_SIZE 65536
  line snapCount ZOO_SNAPCOUNT 100000
  line maxCnxns ZOO_MAX_CNXNS 0
  line maxClientCnxns ZOO_MAX_CLIENT_CNXNS 60
  line maxSessionTimeout ZOO_MAX_SESSION_TIMEOUT 40000
  line 4lw.commands.whitelist ZOO_4LW_COMMANDS_WHITELIST "srvr, mntr"
  line autopurge.purgeInterval ZOO_AUTOPURGE_INTERVAL 1
  line autopurge.snapRetainCount ZOO_AUTOPURGE_RETAIN_COUNT 3
  line reconfigEnabled ZOO_RECONFIG_ENABLED false
  line quorumListenOnAllIPs ZOO_LISTEN_ALLIPS_ENABLED false
  line peerType ZOO_PEER_TYPE
  line admin.enableServer ZOO_ENABLE_ADMIN_SERVER true
  line admin.serverPort ZOO_ADMIN_SERVER_PORT_NUMBER 8080
  if [ "$ZOO_ENABLE_PROMETHEUS_METRICS" = true ]; then
    echo metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
    line metricsProvider.httpPort ZOO_PROMETHEUS_METRICS_PORT_NUMBER 7000
  fi

  # host:2888:3888::number; without numbers, they count from 1.
  for server in ${ZOO_SERVERS//[;,]/ }; do
    number=$((number + 1))
    case $server in
      *::*) echo "server.${server##*::}=${server%%::*};$port" ;;
      *) echo "server.$number=$server;$port" ;;
    esac
  done
  [ -z "$ZOO_CFG_EXTRA" ] || echo "$ZOO_CFG_EXTRA"
}

# The server reads this variable too, and refuses to start if an existing zoo.cfg lacks a protective setting of it.
ZOO_CFG_EXTRA=$(
  for line in $ZOO_CFG_EXTRA; do echo "$line"; done
  for name in $(compgen -e | grep '^ZOO_CFG_' | grep -vx ZOO_CFG_EXTRA); do
    key=${name#ZOO_CFG_}
    echo "${key//_/.}=${!name}"
  done
)
export ZOO_CFG_EXTRA

mkdir -p "$data"
[ -f "$ZOOCFGDIR/zoo.cfg" ] || write_configuration > "$ZOOCFGDIR/zoo.cfg"
[ -f "$data/myid" ] || echo "${ZOO_SERVER_ID:-1}" > "$data/myid"
exec "$@"
