#!/bin/sh
# Start the shell, or run one command, with the options of Apache's script.
. "$(dirname "$(readlink -f "$0")")/zkEnv.sh"

export QUOLL_CLIENT_FLAGS="${CLIENT_JVMFLAGS-} ${JVMFLAGS-}"
timeout=30000
while [ $# -gt 0 ]; do
  case $1 in
    -server) export QUOLL_SERVER="$2" && shift ;;
    -timeout) timeout=$2 && shift ;;
    -client-configuration) export QUOLL_CLIENT_CONFIGURATION="$2" && shift ;;
    # quoll always waits for a connection before it sends a request.
    -waitforconnection) ;;
    -r) echo "zkCli.sh: -r has no effect: quoll connects only to servers that accept changes." >&2 ;;
    -help | --help | -h) exec "$QUOLL" --help ;;
    *) break ;;
  esac
  shift
done
[ $# -gt 0 ] || set -- shell
exec "$QUOLL" --timeout "${timeout}ms" "$@"
