# shellcheck shell=bash
# The beginning of the other scripts. All of them are part of their pod's specification, so an upgrade cannot change
# them under a running pod. Kubernetes replaces two dollar signs by one there.
set -euo pipefail

# Prints the size of the installed release. After a rollback to the chart 0.2.1000, there is only the list of servers.
installed_size() {
  if [ -e /chart/replicas ]; then cat /chart/replicas; else grep -c . /chart/servers; fi
}

# Usage: entry ID ROLE
entry() {
  echo "server.$1=$CHART_NAME-$(($1 - 1)).$CHART_DOMAIN:2888:3888:$2;$CHART_CLIENT_PORTS"
}

members() {
  quoll sync / > /dev/null && quoll config
}

reconfig() {
  quoll reconfig --auth "digest:super:$(< /secret/super-password)" "$@"
}

[ -s "$QUOLL_CLIENT_CONFIGURATION" ] || printenv CHART_CLIENT_CONFIG > "$QUOLL_CLIENT_CONFIGURATION"
