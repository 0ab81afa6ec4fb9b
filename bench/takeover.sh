#!/bin/bash
# Breaks the hosts of samples/SearchCluster, and then its ensemble, under steady queries. The ensemble is that of
# "quoll init". Prints Markdown. Exits with 1 after a wrong answer.
#   bench/takeover.sh [options of lib.sh] [hosts] [ensemble]
# SEARCH_CLUSTER can name the built sample.
cd "$(dirname "$0")/.." || exit
. bench/lib.sh
kinds=(quoll)
rounds=5
parse_arguments "hosts ensemble" "$@"
default_to hosts ensemble

build_quoll
[ -n "${SEARCH_CLUSTER:-}" ] || dotnet build --configuration Release samples/SearchCluster --verbosity quiet > /dev/null
sample=${SEARCH_CLUSTER:-artifacts/bin/SearchCluster/release/SearchCluster}
for part in "${named[@]}"; do
  publish_output "takeover-$part" python3 bench/takeover.py "$part" "$quoll" "$sample" "$work/$part" "$rounds"
done
