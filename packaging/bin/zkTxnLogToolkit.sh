#!/bin/sh
# List, cut or repair a transaction log, with the options of Apache's script.
. "$(dirname "$(readlink -f "$0")")/zkEnv.sh"

usage() {
  cat >&2 <<END
Usage: $0 [-d] <log>          list the transactions
       $0 -c -z <zxid> <log>  copy those up to a zxid to <log>.chopped<zxid>
       $0 -r <log>            copy those before the first corrupt record to <log>.fixed
END
  exit "$1"
}

file=
zxid=
cut=
repair=
while [ $# -gt 0 ]; do
  case $1 in
    -h | --help) usage 0 ;;
    -z | --zxid) zxid=${2-} && shift ;;
    -c | --chop) cut=yes ;;
    # Questions (-y answers them) and long output (-v) belong to new check sums over damaged data, which are never written.
    -r | --recover | -ry | -yr | -rv | -rvy) repair=--repair ;;
    -d | --dump | -v | --verbose | -y | --yes) ;;
    -*) usage 1 ;;
    *) file=$1 ;;
  esac
  shift
done
[ -n "$file" ] || usage 1
[ -r "$file" ] || { echo "File doesn't exist or not readable: $file" >&2 && exit 1; }
if [ -n "$cut" ] && [ -n "$zxid" ]; then
  set -- --until "$zxid"
else
  set -- $repair
fi
"$QUOLL" toolkit log "$file" "$@" || exit 1
