#!/bin/sh
# Start the shell, or run one command, with the options of Apache's script.
. "$(dirname "$(readlink -f "$0")")/zkEnv.sh"

export QUOLL_CLIENT_FLAGS="${CLIENT_JVMFLAGS-} ${JVMFLAGS-}"
exec "$QUOLL" --zkcli "$@"
