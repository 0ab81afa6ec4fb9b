# shellcheck shell=bash
# The steps of which the tests of systems consist. Each ends the test if it fails.
patience=600
declare -A pids

fail() {
  echo "$*" >&2
  exit 1
}

# A test has the ten ports from "port" on. They lie below those that the system gives to clients.
choose_ports() {
  while :; do
    port=$((5000 + RANDOM % 250 * 16))
    ports_are_used "$port" $((port + 9)) || break
  done
  export QUOLL_SERVER=127.0.0.1:$port
}

# Usage: ports_are_used FIRST LAST
ports_are_used() { [ -n "$(ss --no-header --listening --tcp --numeric "sport >= $1 and sport <= $2")" ]; }

run() { timeout --kill-after=5 "$patience" "$@" 2>&1 | tr -d '\r'; }

# An emulator on a busy machine is slow.
quoll() { run "${program[@]}" --timeout 40s "$@"; }

# Usage: ends_with CODE PATTERN COMMAND...
ends_with() {
  local output status=0
  output=$("${@:3}") || status=$?
  [[ $status -eq $1 && $output =~ $2 ]] || fail "${*:3}: expected $1 and '$2', but got $status and: $output"
}

# Usage: prints PATTERN COMMAND...
prints() { ends_with 0 "$@"; }

eventually() {
  local end=$((SECONDS + patience))
  until "$@"; do
    [ "$SECONDS" -lt "$end" ] || fail "after $patience s, this still fails: $*"
    sleep 0.1
  done
}

# Usage: start NAME COMMAND...
start() {
  : > "$1.log"
  "${@:2}" >> "$1.log" 2>&1 &
  pids[$1]=$!
}

has_ended() { ! kill -0 "${pids[$1]}" 2> /dev/null; }

# Usage: has_said NAME TEXT
has_said() { grep -q "$2" "$1.log" || { has_ended "$1" && fail "$1 has ended without the words '$2'"; }; }

# Usage: await_end NAME CODE
await_end() {
  local status=0
  eventually has_ended "$1"
  wait "${pids[$1]}" || status=$?
  unset "pids[$1]"
  [ "$status" -eq "$2" ] || fail "$1 has ended with $status, not with $2"
}

stop() {
  kill "-$stop_signal" "${pids[$1]}"
  await_end "$1" 0
  prints 'stopped cleanly' cat "$1.log"
}

crash() {
  kill -KILL "${pids[$1]}"
  await_end "$1" 137
}

end_programs() {
  local pid
  for pid in "${pids[@]}"; do
    pkill -KILL --parent "$pid" || true
    kill -KILL "$pid" 2> /dev/null || true
  done
  wait
}

# Usage: configure [LINE...]
# Writes zoo.cfg for one server, with the line ends of Windows.
configure() {
  printf '%s\r\n' tickTime=2000 dataDir=data "clientPort=$port" clientPortAddress=127.0.0.1 preAllocSize=8192 \
    admin.serverAddress=127.0.0.1 "admin.serverPort=$((port + 1))" "$@" > zoo.cfg
}

# Usage: serve NAME [ARGUMENT...]
serve() {
  start "$1" "${program[@]}" serve zoo.cfg "${@:2}"
  eventually has_said "$1" 'listening for clients'
}

# Usage: has_mode PORT PATTERN
has_mode() { (exec 3<> "/dev/tcp/127.0.0.1/$1" && printf srvr >&3 && timeout "$patience" grep -qE "^Mode: ($2)" <&3); }

# Usage: create_many PREFIX COUNT
create_many() { seq --format "create $1%g" "$2" | prints "Created $1$2" quoll shell; }

make_certificates() {
  local name key=(-newkey rsa:2048 -nodes)
  openssl req -x509 "${key[@]}" -subj /CN=CA -keyout ca.key -out ca.pem
  for name in server alice; do
    openssl req -x509 "${key[@]}" -subj "/CN=$name" -CA ca.pem -CAkey ca.key -keyout "$name.pem" -out "$name.pem" \
      -addext subjectAltName=IP:127.0.0.1,DNS:localhost -addext basicConstraints=CA:false
  done
} 2> certificates.txt
