#!/bin/bash
# Takes the pictures of the console for the docs: starts three servers named zk1 to zk3 with some clients, and opens the page. Needs root,
# for the names, and npm ci in this directory. Usage: pictures.sh [PROGRAM]
set -euo pipefail
here=$(dirname "$(readlink -f "$0")")
program=$(readlink -f "${1:-$here/../../artifacts/publish/Quoll.Cli/release/quoll}")
if [ -z "${IN_PICTURE:-}" ]; then
  IN_PICTURE=1 exec unshare --mount --uts --net "$0" "$program"
fi

# These mounts exist only for this script.
home=/srv
mount --types tmpfs tmpfs "$home"
trap 'kill $(jobs -p) 2> /dev/null || true; wait' EXIT
ip link set lo up
printf '127.0.0.1 localhost\n127.0.0.1 zk1\n127.0.0.2 zk2\n127.0.0.3 zk3\n' > "$home/hosts"
mount --bind "$home/hosts" /etc/hosts
for id in 1 2 3; do
  mkdir "$home/$id"
  echo "$id" > "$home/$id/myid"
  cat > "$home/$id.cfg" << END
dataDir=$home/$id
admin.serverAddress=127.0.0.$id
admin.console=write
tickTime=2000
initLimit=10
syncLimit=5
server.1=zk1:2888:3888:participant;zk1:2181
server.2=zk2:2888:3888:participant;zk2:2181
server.3=zk3:2888:3888:participant;zk3:2181
END
  [ "$id" -eq 3 ] || echo maxClientCnxns=0 >> "$home/$id.cfg"
  "$program" serve "$home/$id.cfg" > "$home/$id.log" 2>&1 &
done
export QUOLL_SERVER=zk1:2181,zk2:2181,zk3:2181
until "$program" health --ready --server zk1:2181 > /dev/null 2>&1; do sleep 0.2; done

# Programs that hold, lead or wait. The shell's locks are named after the machine.
as() {
  hostname "$1"
  "$program" "${@:2}" > /dev/null &
  sleep 2
}
"$program" create -p /app/checkout/config '{"currency":"EUR","timeout":30,"retries":3}' > /dev/null
"$program" create -p /app/search/index hello > /dev/null
"$program" create /ops '' auth::cdrwa --auth digest:ops:secret > /dev/null
as report-7 lock /locks/report --server zk2:2181 -- sleep 600
as report-3 lock /locks/report --server zk1:2181 -- sleep 600
as report-9 lock /locks/report --server zk3:2181 -- sleep 600
as report-4 lock /locks/report --server zk2:2181 -- sleep 600
as deploy-1 lock /locks/migrations --server zk3:2181 -- sleep 600
as billing-1 elect /leaders/billing --server zk1:2181 -- sleep 600
as billing-2 elect /leaders/billing --server zk3:2181 -- sleep 600
"$program" bench mixed --sessions 6 --rate 400 --seconds 300 > /dev/null 2>&1 &
"$program" set /app/checkout/config '{"currency":"EUR","timeout":30,"retries":5}' > /dev/null
"$program" create /app/checkout/flags $'new-basket=on\nexpress=off' > /dev/null
"$program" deleteall /app/search --yes > /dev/null
node "$here/picture.mjs" http://127.0.0.1:8080 "$here/../../docs/pictures"
