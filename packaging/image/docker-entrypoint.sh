#!/bin/bash
# Prepare a container as the official image of ZooKeeper does, from the same variables, and run the command.
set -ef

# Only a server changes the owners, and runs as the user that its volumes are for.
changes_user=false
as_server=(setpriv --reuid=zookeeper --regid=zookeeper --init-groups)
if [[ $1 == zkServer.sh && $(id -u) == 0 ]]; then
  if "${as_server[@]}" true 2> /dev/null; then
    changes_user=true
  else
    echo "The server runs as root, because the container is not allowed to change its user." \
      "If the volumes have data of another user, run the container as that user, for example with --user 1000." >&2
  fi
fi

# The other entry point sets up its own configuration.
case $1 in /entrypoint.sh | /opt/bitnami/scripts/zookeeper/entrypoint.sh) exec "$@" ;; esac

# The rule of zkEnv.sh, for a server that starts without that script.
if [[ "${1##*/} $2" == 'quoll serve' && -v SERVER_JVMFLAGS ]]; then
  QUOLL_DEFAULT_FLAGS=${QUOLL_DEFAULT_FLAGS#-Dzookeeper.admin.serverAddress=0.0.0.0}
  echo "SERVER_JVMFLAGS is set, so the admin server listens on loopback unless you set admin.serverAddress." >&2
fi

# A variable such as ALLOW_ANONYMOUS_LOGIN proves nothing: files for the official image have it too, and their data
# must not move out of their volume at /data.
bitnami_data=/bitnami/zookeeper/data
is_for_bitnami() {
  [[ ! -f $ZOO_CONF_DIR/zoo.cfg && ! -d $ZOO_DATA_DIR/version-2 && $ZOO_DATA_DIR != /bitnami* ]] || return 1
  # A folder that this user cannot enter may hide Bitnami's files. The other entry point then reports that.
  [[ ! -d /opt/bitnami/zookeeper/conf || -x /opt/bitnami/zookeeper/conf ]] || return 0
  [[ ! -d $bitnami_data/version-2 && ! -f /opt/bitnami/zookeeper/conf/zoo.cfg ]] || return 0
  [[ -z $ZOO_MY_ID && $ZOO_SERVERS != *=* ]] || return 1
  [[ $ZOO_SERVERS == *:* ]] || grep -q ' /bitnami[ /]' /proc/mounts
}

if is_for_bitnami; then
  echo "Using the variables of Bitnami's image, and the data in $bitnami_data." >&2
  $changes_user || exec /entrypoint.sh "$@"
  mkdir -p "$bitnami_data" "${ZOO_DATA_LOG_DIR:-$bitnami_data}"
  # Some volumes refuse this, and are writable anyway. The server checks that.
  chown -R 1001 "$bitnami_data" "${ZOO_DATA_LOG_DIR:-$bitnami_data}" || true
  exec setpriv --reuid=1001 --regid=0 --clear-groups /entrypoint.sh "$@"
fi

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

# Root leaves this to the server's user, who runs this script again.
if [[ ! -f $ZOO_CONF_DIR/zoo.cfg && ! -w $ZOO_CONF_DIR ]] && ! $changes_user; then
  . /usr/share/quoll/read-only-conf.sh "$ZOO_CONF_DIR"
fi

if [[ ! -f $ZOO_CONF_DIR/zoo.cfg && -w $ZOO_CONF_DIR ]]; then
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
  # A mounted configuration keeps its owner, except for the files that the server could not read.
  "${as_server[@]}" find "$ZOO_CONF_DIR/" \( ! -readable -o -type d ! -executable \) -prune -print0 |
    xargs --null --no-run-if-empty chown -R zookeeper: || true
  exec "${as_server[@]}" "$0" "$@"
fi

advice="For Bitnami's data and variables, use the command: /entrypoint.sh /run.sh"
if [ -d "$bitnami_data/version-2" ] && ! grep -Fq "$bitnami_data" "$ZOO_CONF_DIR/zoo.cfg"; then
  echo "Warning: the data in $bitnami_data is not used, since $ZOO_CONF_DIR or $ZOO_DATA_DIR is in use. $advice" >&2
fi
for name in ZOO_{SERVER_ID,PORT_NUMBER,ENABLE_ADMIN_SERVER,ENABLE_PROMETHEUS_METRICS}; do
  [ -z "${!name}" ] || echo "Warning: $name has no effect here. $advice" >&2
done
[ -f "$ZOO_DATA_DIR/myid" ] || echo "${ZOO_MY_ID:-1}" > "$ZOO_DATA_DIR/myid" || {
  echo "User $UID cannot write to $ZOO_DATA_DIR. Mount a volume there that this user can write to." >&2
  exit 1
}

exec "$@"
