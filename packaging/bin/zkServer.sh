#!/bin/sh
# Start, stop and ask a server, with the commands, lines and exit codes of Apache's script.
. "$(dirname "$(readlink -f "$0")")/zkEnv.sh"

usage() {
  echo "Usage: $0 [--config <conf-dir>] {start|start-foreground|stop|version|restart|status|print-cmd} [<file>]" >&2
  exit 1
}

# Print the id of the server's process. After a reboot, the number in the file may be that of another program.
running_process() {
  pid=$(cat "$ZOOPIDFILE" 2> /dev/null) && kill -0 "$pid" 2> /dev/null || return 1
  [ ! -r "/proc/$pid/comm" ] || [ "$(cat "/proc/$pid/comm")" = "$(basename "$QUOLL")" ] || return 1
  echo "$pid"
}

start() {
  printf 'Starting zookeeper ... '
  if pid=$(running_process); then
    echo "already running as process $pid."
    exit 1
  fi
  mkdir -p "$ZOO_LOG_DIR" "$(dirname "$ZOOPIDFILE")" || exit 1
  : > "$log" || exit 1
  nohup "$QUOLL" serve "$ZOOCFG" > "$log" 2>&1 < /dev/null &
  if ! printf %s "$!" > "$ZOOPIDFILE"; then
    echo FAILED TO WRITE PID
    exit 1
  fi

  # On a busy machine, the program may need seconds until it prints its first line.
  for _ in $(seq 300); do
    if [ -s "$log" ] || ! kill -0 "$!" 2> /dev/null; then break; fi
    sleep 0.1
  done

  # A server that cannot start ends within this second, and its log says why.
  for _ in 1 2 3 4 5 6 7 8 9 10; do
    sleep 0.1
    if ! running_process > /dev/null; then
      echo FAILED TO START
      tail -n 5 "$log" >&2
      rm -f "$ZOOPIDFILE"
      exit 1
    fi
  done
  echo STARTED
}

stop() {
  printf 'Stopping zookeeper ... '
  if [ ! -f "$ZOOPIDFILE" ]; then
    echo "no zookeeper to stop (could not find file $ZOOPIDFILE)"
    return
  fi
  if pid=$(running_process); then
    kill "$pid"
    tries=600
    while kill -0 "$pid" 2> /dev/null; do
      tries=$((tries - 1))
      if [ "$tries" -eq 0 ]; then
        echo "process $pid is still running after a minute."
        exit 1
      fi
      sleep 0.1
    done
  fi
  rm -f "$ZOOPIDFILE"
  echo STOPPED
}

# Set port and address to those for clients: of clientPort, of this server's own line, or those for TLS.
find_port() {
  tls=false
  port=$(value_of clientPort)
  address=$(value_of clientPortAddress)
  if [ -z "$port" ]; then
    id=$(cat "$(value_of dataDir)/myid" 2> /dev/null)
    line=$(value_of "server\.$id")
    case $line in *\;*) ;; *) line=$(value_of "server\.$id" "$(value_of dynamicConfigFile)") ;; esac
    case $line in
      *\;\;*) tls=true line=${line##*;} ;;
      *\;*) line=${line#*;} line=${line%;*} ;;
      *) line= ;;
    esac
    port=${line##*:}
    case $line in *:*) address=${line%:*} ;; esac
  fi
  if [ -z "$port" ]; then
    tls=true
    port=$(value_of secureClientPort)
    address=$(value_of secureClientPortAddress)
  fi
  if [ -z "$port" ]; then
    echo "Unable to find either secure or unsecure client port in any configs. Terminating."
    exit 1
  fi
  : "${address:=localhost}"
}

ask() {
  "$QUOLL" status --server "$address:$port" -o json 2> /dev/null
}

# JVMFLAGS is for both sides. If its stores suit only the server, the caller tries again with the client's settings.
ask_with_common_flags() {
  [ "$tls" = true ] && [ -n "${JVMFLAGS-}" ] || return 1
  export QUOLL_CLIENT_FLAGS="${CLIENT_JVMFLAGS-} $JVMFLAGS -Dzookeeper.client.secure=true -Dzookeeper.sasl.client=false"
  ask
}

status() {
  find_port
  echo "Client port found: $port. Client address: $address. Client SSL: $tls."
  case $address in *:*:*) address="[$(echo "$address" | tr -d '[]')]" ;; esac
  if [ "$tls" = true ] && [ -n "${CLIENT_JVMFLAGS-}" ]; then
    export QUOLL_CLIENT_FLAGS="$CLIENT_JVMFLAGS -Dzookeeper.client.secure=true"
  fi
  if mode=$(ask_with_common_flags) || mode=$(ask); then
    echo "$mode" | sed -n 's/.*"mode": *"\([^"]*\)".*/Mode: \1/p'
    return
  fi
  [ "$tls" = false ] || echo "The port needs TLS: set CLIENT_JVMFLAGS, or name a file in QUOLL_CLIENT_CONFIGURATION." >&2
  echo "Error contacting service. It is probably not running."
  exit 1
}

# A file without a directory is in that of the configuration.
case ${2-} in
  '') ;;
  */*) ZOOCFG=$2 ;;
  *) ZOOCFG=$ZOOCFGDIR/$2 ;;
esac
log="$ZOO_LOG_DIR/zookeeper-${USER:-$(id -un 2> /dev/null)}-server-$(uname -n).out"

case ${1-} in
  version) exec "$QUOLL" toolkit version ;;
  start | start-foreground | stop | restart | status | print-cmd) echo "Using config: $ZOOCFG" >&2 ;;
  *) usage ;;
esac
: "${ZOOPIDFILE:=$(value_of dataDir)/zookeeper_server.pid}"
case $1 in
  *start*) [ -z "$quoll_admin_notice" ] || echo "$quoll_admin_notice unless you set admin.serverAddress." >&2 ;;
esac

case $1 in
  start | stop | status) "$1" ;;
  restart) stop && start ;;
  start-foreground)
    # With ZOO_NOEXEC, the caller needs this process to stay a shell.
    [ -n "${ZOO_NOEXEC-}" ] || exec "$QUOLL" serve "$ZOOCFG"
    "$QUOLL" serve "$ZOOCFG"
    ;;
  print-cmd) echo "\"$QUOLL\" serve \"$ZOOCFG\" > \"$log\" 2>&1 < /dev/null" ;;
esac
