# shellcheck shell=bash
# The readiness probe. A server is ready when it serves and votes. Servers after the third begin as observers, and
# request their vote here as soon as they serve. A server that was removed never adds itself again.
id=$((${POD_NAME##*-} + 1))

admin() {
  curl --fail-with-body --silent --show-error --max-time 5 --noproxy '*' "http://127.0.0.1:8080/$1"
}

# Kubernetes shows the output of a probe that fails.
state=$(admin readyz) || { echo "$state"; exit 1; }
if [ "$id" -le 3 ] || [[ $(admin commands/voting_view) == *"\"$id\""* ]]; then
  exit 0
fi

# An observer without the chart's address [::] was made one by an operator, and is ready as it is.
if grep -s "^server\.$id=.*:observer" /data/version-2/quoll.members | grep -qvF '[::]'; then
  exit 0
fi

current=$(members)
case $(grep "^server\.$id=" <<< "$current") in
  *:observer*'[::]'*)
    echo "Server $id serves, and requests its vote."
    reconfig -v "$(sed -n 's/^version=//p' <<< "$current")" -add "$(entry "$id" participant)" > /dev/null
    ;;
  server.*) exit 0 ;;
  *) echo "Server $id is not a member. Run helm upgrade, without --no-hooks, to add it." ;;
esac
exit 1
