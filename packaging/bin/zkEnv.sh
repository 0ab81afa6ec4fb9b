# shellcheck shell=sh
# Settings that the scripts beside this file share. Their names are those of Apache's scripts, so that existing environments work.

# Print a key's value in a configuration file; the last line with the key counts.
value_of() {
  sed -n "s/^[[:space:]]*$1[[:space:]]*[=:][[:space:]]*//p" "${2:-$ZOOCFG}" 2> /dev/null | sed -n '$s/[[:space:]]*$//p'
}

# The operator's files are written for bash, in which Apache's scripts run.
if [ -n "${BASH_VERSION-}" ]; then
  set +o posix
elif command -v bash > /dev/null; then
  case $(readlink -f -- "$0") in */zk*.sh) exec bash "$0" "$@" ;; esac
fi

# The image names /conf, but its entry point for Bitnami's chart has another folder.
if [ "${ZOOCFGDIR-}" = /conf ] && [ -f /opt/bitnami/zookeeper/conf/zoo.cfg ] && [ ! -f /conf/zoo.cfg ]; then
  ZOOCFGDIR=/opt/bitnami/zookeeper/conf
fi
# If their own folder is read-only, the image's entry points write the configuration to shared memory.
case ${ZOOCFGDIR-} in
  /conf | /opt/bitnami/zookeeper/conf)
    [ -f "$ZOOCFGDIR/zoo.cfg" ] || [ ! -f /dev/shm/quoll-conf/zoo.cfg ] || ZOOCFGDIR=/dev/shm/quoll-conf
    ;;
esac
if [ "${1-}" = --config ] && [ $# -gt 1 ]; then
  ZOOCFGDIR=$2
  shift 2
fi

# In an unpacked ZooKeeper, conf is beside bin. The script there may be a link, or the target of one.
for quoll_file in "$0" "$(readlink -f -- "$0")"; do
  [ -z "${ZOOCFGDIR-}" ] || break
  quoll_home=$(readlink -f -- "$(dirname -- "$quoll_file")/..")
  [ -d "$quoll_home/conf" ] || continue
  [ -f "$quoll_home/conf/${ZOOCFG:-zoo.cfg}" ] || [ ! -d /etc/quoll ] || continue
  # A server that has stored data with /etc/quoll must not continue on other data.
  quoll_logs=$(value_of dataLogDir /etc/quoll/zoo.cfg)
  if ls "${quoll_logs:-$(value_of dataDir /etc/quoll/zoo.cfg)}"/version-2/log.* > /dev/null 2>&1; then
    echo "Using /etc/quoll, whose server has data, instead of $quoll_home/conf. Set ZOOCFGDIR to choose." >&2
    break
  fi
  ZOOCFGDIR=$quoll_home/conf
  : "${ZOO_LOG_DIR:=$quoll_home/logs}"
done
: "${ZOOCFGDIR:=/etc/quoll}"

replaces_server_flags() {
  [ -z "${SERVER_JVMFLAGS+set}" ] || return 0
  grep -Ehs '^[^#]*\bSERVER_JVMFLAGS=' "$ZOOCFGDIR/zookeeper-env.sh" | grep -Eqv '\$\{?SERVER_JVMFLAGS'
}

# The image opens the admin server to the network, except in containers with their own SERVER_JVMFLAGS: those can
# depend on it staying on loopback.
quoll_admin_notice=
if [ "${QUOLL_DEFAULT_FLAGS-}" = -Dzookeeper.admin.serverAddress=0.0.0.0 ] && replaces_server_flags; then
  unset QUOLL_DEFAULT_FLAGS
  quoll_admin_notice="SERVER_JVMFLAGS is set, so the admin server listens on loopback"
fi
export QUOLL_INHERITED_FLAGS="${SERVER_JVMFLAGS-} ${JVMFLAGS-}"
quoll_is_sourced=${BASH_VERSION-}
for quoll_file in zookeeper-env.sh ${BASH_VERSION:+java.env}; do
  quoll_file=$ZOOCFGDIR/$quoll_file
  [ -f "$quoll_file" ] || continue
  # If bash cannot read all of a file, the server checks the files itself, and refuses to lose a setting.
  bash -O extglob -n "$quoll_file" 2> /dev/null || quoll_is_sourced=
  . "$quoll_file"
done
[ -z "${ZOO_DATADIR_AUTOCREATE_DISABLE-}" ] || SERVER_JVMFLAGS="-Dzookeeper.datadir.autocreate=false ${SERVER_JVMFLAGS-}"
export SERVER_JVMFLAGS JVMFLAGS QUOLL_SOURCED="${quoll_is_sourced:+$ZOOCFGDIR}"
: "${ZOOCFG:=zoo.cfg}" "${ZOO_LOG_DIR:=/var/log/quoll}" "${QUOLL:=quoll}"
case $ZOOCFG in
  */*) ;;
  *) ZOOCFG=$ZOOCFGDIR/$ZOOCFG ;;
esac
