# shellcheck shell=bash
# Runs before the pods change. It removes the departing servers, and adds the missing ones as observers, so that TLS
# admits them. It fails if the update would cost the ensemble its quorum. Every step can be repeated.

# Usage: retry SECONDS COMMAND...
# All times exceed the 30 s for which DNS may return a restarted pod's old address.
retry() {
  local end=$((SECONDS + $1))
  until "${@:2}"; do
    [ "$SECONDS" -lt "$end" ] || return 1
    sleep 1
  done
}

# Kubernetes replaces the last pod first, and continues only when that pod is ready.
last_voter_can_stop() {
  local last
  last=$(members | sed -n 's/^server\.\([0-9]*\)=.*:participant.*/\1/p' | sort -n | tail -n 1) || return
  quoll status --can-stop "$last"
}

check_restarts() {
  if [ "$CHART_UPDATE_STRATEGY" = RollingUpdate ] && ! grep -qsx "$CHART_CHECKSUM" /chart/checksum; then
    retry 45 last_voter_can_stop
  fi
}

resize() {
  local current id
  current=$(members) || return
  for id in $(sed -n 's/^server\.\([0-9]*\)=.*/\1/p' <<< "$current" | sort -nr); do
    [ "$id" -le "$CHART_REPLICAS" ] || reconfig -remove "$id" || return
  done
  for id in $(seq "$CHART_REPLICAS"); do
    if ! grep -q "^server\.$id=" <<< "$current"; then
      reconfig -add "$(entry "$id" observer)" || return
    fi
    # The first three servers do not request their votes themselves.
    if [ "$id" -le 3 ] && ! grep -q "^server\.$id=.*:participant" <<< "$current"; then
      reconfig -add "$(entry "$id" participant)" || return
    fi
  done
}

if ! compgen -G '/chart/*' > /dev/null; then
  echo "The release is not installed yet."
elif [ "$(installed_size)" = "$CHART_REPLICAS" ] && ! retry 35 quoll status; then
  echo "No server serves, so there is no quorum to protect."
else
  check_restarts
  retry 180 resize
  # A smaller ensemble tolerates fewer failures.
  check_restarts
fi
