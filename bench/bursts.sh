# shellcheck shell=bash
# The loads that count.sh and pairs.sh send with zkpair, and their servers.
. bench/lib.sh
. bench/servers.sh
kinds=(quoll)
no_snapshots=snapCount=1000000000
all_loads=(get set create lock insert pipelined-get pipelined-set lone-get tls-get)

# Sets ${loads[@]}, and $baseline to the program that follows --against.
# shellcheck disable=SC2034 # The scripts that source this file read both.
parse_comparison() { # the script's arguments
  local others=()
  baseline=
  while [ $# -gt 0 ]; do
    if [ "$1" = --against ]; then
      [[ -f ${2:-} && -x $2 ]] || refuse "--against takes the path of a program"
      baseline=$(realpath "$2")
      shift
    else
      others+=("$1")
    fi
    shift
  done
  parse_arguments "${all_loads[*]}" "${others[@]}"
  mapfile -t loads < <(named_or_all "${all_loads[@]}")
}

prepare_bursts() {
  build_quoll
  mkdir "$work/bin"
  compile zkpair bench/zkpair.c -DWITH_TLS -lssl -lcrypto
  make_certificates
}

# Each load needs a new server, because the garbage of an earlier load would be collected during this one.
start_for() { # load server program [setting...]
  local quoll=$3
  configure "$2" "$no_snapshots" "${@:4}"
  if [[ $1 == tls-* ]]; then
    configure_tls "$2"
    echo ssl.clientAuth=none >> "$work/$2/zoo.cfg"
  fi
  launch "$2"
  await_mode "$2" standalone
}

target_for() { # load server: prints the server as an argument of zkpair
  if [[ $1 == tls-* ]]; then
    echo "${pid[$2]}@127.0.0.1:${secure_port[$2]}"
  else
    echo "${pid[$2]}@127.0.0.1:${port[$2]}"
  fi
}

send_bursts() { # load, then options and servers for zkpair
  local shape
  case $1 in
    pipelined-*) shape=(-c 50 -w 20 -n 3) ;;
    insert) shape=(-c 500 -n 2) ;;
    *lone-*) shape=(-c 1 -n 100) ;;
    tls-*) shape=(-c 20 -n 30 -T) ;;
    three-* | quorum-*) shape=(-c 30 -n 30) ;;
    secure-*) shape=(-c 99 -n 12 -C "$work/client.pem") ;;
    *) shape=(-c 500 -n 3) ;;
  esac
  timeout --foreground --verbose $((300 + rounds)) "$work/bin/zkpair" "${shape[@]}" -r "$rounds" "${1##*-}" "${@:2}"
}
