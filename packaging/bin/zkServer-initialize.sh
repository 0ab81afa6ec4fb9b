#!/bin/sh
# Prepare the data directory of a new server: version-2, myid, and the mark without which db.autocreate=false refuses an empty directory.
. "$(dirname "$(readlink -f "$0")")/zkEnv.sh"

usage() {
  echo "Usage: $0 [--configfile=<file>] [--myid=<1-255>] [--force]    (--force deletes the data that is there)" >&2
  exit 1
}

refuse() {
  echo "$1"
  exit 1
}

id=
force=
while [ $# -gt 0 ]; do
  case $1 in
    --configfile=?*) ZOOCFG=${1#*=} ;;
    --myid=?*) id=${1#*=} ;;
    --configfile) ZOOCFG=${2:?} && shift ;;
    --myid) id=${2:?} && shift ;;
    --force) force=yes ;;
    *) usage ;;
  esac
  shift
done

[ -f "$ZOOCFG" ] || refuse "Unable to find config file at $ZOOCFG"
data=$(value_of dataDir)
logs=$(value_of dataLogDir)
[ -n "$data" ] || refuse "Unable to determine dataDir from $ZOOCFG"
: "${logs:=$data}"
case $id in *[!0-9]*) usage ;; esac

for directory in "$data" "$logs"; do
  if [ -d "$directory/version-2" ] && [ -z "$force" ]; then
    refuse "ZooKeeper data directory already exists at $directory (or use --force to force re-initialization)"
  fi
  # A running server holds this lock.
  if [ -e "$directory/quoll.lock" ] && ! flock --nonblock "$directory/quoll.lock" true; then
    refuse "A server is using $directory: stop it first."
  fi
  # Apache's server takes no lock, but keeps its log open.
  for link in $(find /proc/[0-9]*/fd -lname '*/log.*' 2> /dev/null); do
    if [ "$link" -ef "$directory/version-2/$(basename "$(readlink "$link")")" ]; then
      refuse "Process $(echo "$link" | cut -d / -f 3) is using $directory: stop it first."
    fi
  done
done

umask 027
for directory in "$data" "$logs"; do
  rm -rf "$directory/version-2" "$directory/myid"
  mkdir -p "$directory/version-2" || exit 1
done
if [ -n "$id" ]; then
  echo "Using myid of $id"
  echo "$id" > "$data/myid" || exit 1
else
  echo "No myid provided, be sure to specify it in $data/myid if using non-standalone"
fi
touch "$logs/initialize"
