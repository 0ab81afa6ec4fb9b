# Functions for ensembles of three servers, and for servers with TLS. Source it after lib.sh.
servers=(1 2 3)
declare -A secure_port

# ---- One server ----

ask() { # server word
  { printf %s "$2" >&3 && timeout 5 cat <&3; } 3<> "/dev/tcp/127.0.0.1/${port[$1]}"
}

status_of() { # server name: a value from srvr, or nothing while the server does not serve
  ask "$1" srvr 2> /dev/null | sed -n "s/^$2: //p" || true
}

require_running() { kill -0 "${pid[$1]}" 2> /dev/null || give_up_on "$1" "has ended"; } # server

await_mode() { # server mode...: until it serves as one of these
  local deadline=$((SECONDS + 180))
  until [[ " ${*:2} " == *" $(status_of "$1" Mode) "* ]]; do
    require_running "$1"
    [ "$SECONDS" -lt "$deadline" ] || give_up_on "$1" "did not become ${*:2}"
    sleep 0.01
  done
}

start_stub() { # server option...
  local deadline=$((SECONDS + 180))
  configure "$1"
  launch "$@"
  until grep -qs ^listening "$work/$1/out"; do
    require_running "$1"
    [ "$SECONDS" -lt "$deadline" ] || give_up_on "$1" "did not start"
    sleep 0.05
  done
}

# ---- Ensembles. The first argument is a kind. ----

configure_all() { # kind [setting...]
  local i
  for i in "${servers[@]}"; do
    configure "$1-$i" initLimit=30 syncLimit=5 "${@:2}"
    mkdir -p "$work/$1-$i/data"
    echo "$i" > "$work/$1-$i/data/myid"
  done
  for i in "${servers[@]}"; do
    echo "server.$i=127.0.0.1:$((${port[$1-$i]} + 10)):$((${port[$1-$i]} + 20))"
  done | tee -a "$work/$1"-?/zoo.cfg > /dev/null
}

await_all() { local i; for i in "${servers[@]}"; do await_mode "$1-$i" leader follower observer; done; }

begin_all() { # kind [setting...]
  local i
  configure_all "$@"
  for i in "${servers[@]}"; do launch "$1-$i"; done
  await_all "$1"
}

end_all() { local i; for i in "${servers[@]}"; do end_one "$1-$i"; done; }

leader_of() { local i; for i in "${servers[@]}"; do [ "$(status_of "$1-$i" Mode)" != leader ] || echo "$i"; done; }

pids_of() { echo "${pid[$1]:-${pid[$1-1]},${pid[$1-2]},${pid[$1-3]}}"; } # also of a single server

ports_of() { echo "${port[$1-1]},${port[$1-2]},${port[$1-3]}"; }

addresses_of() { ports_of "$1" | sed 's/[0-9]\+/127.0.0.1:&/g'; }

# The first session goes to the leader, so that a lone session takes the same route in each ensemble.
leader_first() { # kind: prints the names of its servers
  local leader i
  leader=$(leader_of "$1")
  for i in 0 1 2; do echo "$1-$(((${leader:?no server leads} - 1 + i) % 3 + 1))"; done
}

load_all() { # kind, then the load
  local server addresses=
  for server in $(leader_first "$1"); do addresses+=,127.0.0.1:${port[$server]}; done
  "$work/bin/zkload" -h "${addresses#,}" -P "$(pids_of "$1")" "${@:2}"
}

warm_up_all() { # kind title
  [ "$1" != apache ] || warm_up "$2" "$(pids_of apache)" load_all apache "${general_load[@]}"
}

# ---- TLS ----

quorum_tls=(sslQuorum=true ssl.quorum.{"keyStore.location=$work/server.pem","trustStore.location=$work/ca.pem"})

# Writes ca.pem into $work, and server.pem and client.pem with a key and a certificate each.
make_certificates() {
  local name key=(-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes)
  openssl req -x509 "${key[@]}" -subj /CN=CA -days 2 -keyout "$work/ca.key" -out "$work/ca.pem"
  for name in server client; do
    openssl req "${key[@]}" -subj "/CN=$name" -addext subjectAltName=DNS:localhost,IP:127.0.0.1 \
      -keyout "$work/$name.pem" \
      | openssl x509 -req -CA "$work/ca.pem" -CAkey "$work/ca.key" -copy_extensions copy -days 2 >> "$work/$name.pem"
  done
} 2> /dev/null

configure_tls() { # a configured server: sets ${secure_port[..]}
  secure_port[$1]=$((${port[$1]} + 30))
  printf '%s\n' "secureClientPort=${secure_port[$1]}" secureClientPortAddress=127.0.0.1 ssl.enabledProtocols=TLSv1.3 \
    "ssl.keyStore.location=$work/server.pem" "ssl.trustStore.location=$work/ca.pem" \
    serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory >> "$work/$1/zoo.cfg"
  # Quoll has this suite without the key, and the key would make its handshakes slower.
  [[ $1 != apache* ]] || echo ssl.ciphersuites=TLS_AES_128_GCM_SHA256 >> "$work/$1/zoo.cfg"
}

start_with_tls() { # kind [setting...]
  configure "$@"
  configure_tls "$1"
  launch "$1"
  await_mode "$1" standalone
}

begin_all_with_tls() { # kind [setting...]
  local i
  configure_all "$@"
  for i in "${servers[@]}"; do
    configure_tls "$1-$i"
    launch "$1-$i"
  done
  await_all "$1"
}

# The ensemble has mutual TLS for clients and between the servers, like one from "quoll init".
begin_all_secure() { begin_all_with_tls "$@" ssl.{,quorum.}clientAuth=need "${quorum_tls[@]}"; } # kind [setting...]

secure_addresses_of() { # kind
  local server
  for server in $(leader_first "$1"); do echo "127.0.0.1:${secure_port[$server]}"; done | paste -sd,
}

load_all_secure() { # kind, then the load
  "$work/bin/zkload" -h "$(secure_addresses_of "$1")" -P "$(pids_of "$1")" -C "$work/client.pem" "${@:2}"
}
