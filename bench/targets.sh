#!/bin/bash
# Prints the ratios to check after a change of the transport or the storage: TLS to Apache and to its stub, sslQuorum
# to plain connections, a lone write to its stub, and the p99 during background work to that of a calm server.
#   bench/targets.sh [options of lib.sh]
set -euo pipefail
cd "$(dirname "$0")/.."
bench/applications.sh "$@" tls quorum
bench/pauses.sh "$@"
