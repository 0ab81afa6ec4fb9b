#!/bin/bash
# Make the lines in $SERVERS the ensemble's voters, one reconfig at a time: members.sh before|after.
# Before the pods change, it removes the other servers, and adds the new ones as observers, so that TLS admits them.
# Afterwards it gives them votes. Both steps can be repeated.
set -euo pipefail

members() {
  quoll sync / > /dev/null && quoll config | grep '^server\.'
}

reconfig() {
  quoll reconfig --auth "digest:super:$(< /secret/super-password)" "$@"
}

before() {
  local current line
  current=$(members) || return
  for line in $(sort --reverse <<< "$current"); do
    line=${line%%=*}
    grep -q "^$line=" <<< "$SERVERS" || reconfig -remove "${line#server.}" || return
  done
  for line in $SERVERS; do
    grep -q "^${line%%=*}=" <<< "$current" || reconfig -add "${line/:participant/:observer}" || return
  done
}

after() {
  local current line
  current=$(members) || return
  for line in $SERVERS; do
    grep -q "^${line%%=*}=.*:participant" <<< "$current" || reconfig -add "$line" || return
  done
}

# Pods may be starting or restarting. The job's deadline ends the attempts.
until "$1"; do
  sleep 1
done
