#!/bin/bash
# Prepare a container as the official image of ZooKeeper does, from the same variables, and run the command.
set -ef

# Only a server changes the owners, and runs as the user that its volumes are for.
changes_user=false
[ "$1" != zkServer.sh ] || [ "$(id -u)" != 0 ] || changes_user=true

# The other entry point sets up its own configuration.
case $1 in /entrypoint.sh | /opt/bitnami/scripts/zookeeper/entrypoint.sh) exec "$@" ;; esac

# Refuse a switch of Bitnami's image unless it has one of the values that protect nothing.
only() {
  local harmless="^($1)?$" name file value
  for name in "${@:2}"; do
    file=${name}_FILE value=${!name}
    if [[ ${!file} || ! ${value,,} =~ $harmless ]]; then
      echo "$name has no effect here. For Bitnami's variables, use the command: /entrypoint.sh /run.sh" >&2
      exit 2
    fi
  done
}
only 'no|false|off|0' ZOO_ENABLE_AUTH ZOO_ENABLE_QUORUM_AUTH ZOO_TLS_CLIENT_ENABLE ZOO_TLS_QUORUM_ENABLE
only 'yes|true|1' ALLOW_ANONYMOUS_LOGIN ALLOW_EMPTY_PASSWORD

if [ ! -f "$ZOO_CONF_DIR/zoo.cfg" ]; then
  {
    echo "dataDir=$ZOO_DATA_DIR"
    echo "dataLogDir=$ZOO_DATA_LOG_DIR"
    echo "tickTime=$ZOO_TICK_TIME"
    echo "initLimit=$ZOO_INIT_LIMIT"
    echo "syncLimit=$ZOO_SYNC_LIMIT"
    echo "autopurge.snapRetainCount=$ZOO_AUTOPURGE_SNAPRETAINCOUNT"
    echo "autopurge.purgeInterval=$ZOO_AUTOPURGE_PURGEINTERVAL"
    echo "maxClientCnxns=$ZOO_MAX_CLIENT_CNXNS"
    echo "standaloneEnabled=$ZOO_STANDALONE_ENABLED"
    echo "admin.enableServer=$ZOO_ADMINSERVER_ENABLED"
    [ -z "$ZOO_4LW_COMMANDS_WHITELIST" ] || echo "4lw.commands.whitelist=$ZOO_4LW_COMMANDS_WHITELIST"
    for line in ${ZOO_SERVERS:-server.${ZOO_MY_ID:-1}=localhost:2888:3888;2181} $ZOO_CFG_EXTRA; do
      echo "$line"
    done
  } > "$ZOO_CONF_DIR/zoo.cfg"
  if $changes_user; then chown zookeeper: "$ZOO_CONF_DIR/zoo.cfg" || true; fi
fi

if $changes_user; then
  # Some volumes refuse this, and are writable anyway. The server checks that.
  chown -R zookeeper: "$ZOO_DATA_DIR" "$ZOO_DATA_LOG_DIR" "$ZOO_LOG_DIR" || true
  exec setpriv --reuid=zookeeper --regid=zookeeper --init-groups "$0" "$@"
fi
[ -f "$ZOO_DATA_DIR/myid" ] || echo "${ZOO_MY_ID:-1}" > "$ZOO_DATA_DIR/myid"

exec "$@"
