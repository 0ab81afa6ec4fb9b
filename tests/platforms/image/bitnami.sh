# shellcheck shell=bash
# One server, used like Bitnami's image.
bitnami_probe=/opt/bitnami/scripts/zookeeper/healthcheck.sh

# Creates certificates and stores in the current folder, with the image's own keytool.
make_stores() {
  podman run --rm --network none --volume "$PWD:/mnt" --workdir /mnt --entrypoint bash "$image" -ec '
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=zk -keyout key -out ca \
      -addext subjectAltName=DNS:localhost
    openssl pkcs12 -export -in ca -inkey key -passout pass:first -out first
    keytool -importkeystore -srckeystore first -srcstorepass first -destkeystore keys -deststorepass "a\b cd"
    keytool -import -noprompt -file ca -keystore trust -storepass trusted
    cat ca >> key
    chmod a+r key keys trust'
}

scenario_layouts() {
  local official=(--volume "$PWD/data:/data" --volume "$PWD/datalog:/datalog" --env ALLOW_ANONYMOUS_LOGIN=yes)
  local bitnami=(--volume "$PWD/bitnami:/bitnami" --env ALLOW_ANONYMOUS_LOGIN=yes)
  mkdir data datalog bitnami

  # One of Bitnami's variables does not move the data out of the official image's volumes.
  start "${official[@]}" "$image"
  quoll create /origin official
  stop

  # A volume at /bitnami receives the data, and the next container finds it there.
  start "${bitnami[@]}" "$image"
  quoll create /origin bitnami
  stop
  prints 1001 stat --format=%u bitnami/zookeeper/data/version-2/log.1
  start "${bitnami[@]}" --user 1001 "$image"
  prints bitnami quoll get /origin
  stop

  # With data in both places, the server stays on /data and warns.
  start "${official[@]}" "${bitnami[@]}" "$image"
  prints official quoll get /origin
  podman logs server |& grep 'Warning: the data in /bitnami'
  stop
}

# Usage: check_logins OPTION..., as for podman run
# Clients need their password, and at the port for TLS also a certificate.
check_logins() {
  launch "$@" --volume "$PWD:/mnt:ro" --env-file variables "$image" /entrypoint.sh /run.sh
  eventually inside "$bitnami_probe; zkServer.sh status"
  prints $'in\nin\nout\nout\nin\nout' inside '
    try() { if "$@" >&2; then echo in; else echo out; fi; }
    try zkCli.sh ls /
    try quoll ls / --auth sasl:bob@shop:hush
    try quoll ls / --auth sasl:bob@shop:wrong --timeout 1s
    try quoll ls / --timeout 1s
    export JVMFLAGS="-Dzookeeper.client.secure=true -Dzookeeper.ssl.trustStore.location=/mnt/ca"
    CLIENT_JVMFLAGS=-Dzookeeper.ssl.keyStore.location=/mnt/key try zkCli.sh -server localhost:3181 ls /
    try zkCli.sh -server localhost:3181 -timeout 1000 ls /'
  stop
}

scenario_logins() {
  make_stores
  printf '%s\n' '"\$*,hush' > passwords
  printf '%s\n' ZOO_ENABLE_AUTH=Yes ZOO_SERVER_{USERS='ann,bob@shop',PASSWORDS_FILE=/mnt/passwords} \
    ZOO_CLIENT_{USER=ann,PASSWORD='"\$*'} ZOO_TLS_CLIENT_ENABLE=true \
    ZOO_TLS_CLIENT_KEYSTORE_{FILE=/mnt/keys,PASSWORD='a\b cd'} \
    ZOO_TLS_CLIENT_TRUSTSTORE_{FILE=/mnt/trust,PASSWORD=trusted} > variables
  check_logins --user 1001:1001
  check_logins --user 4242:4242 "${restricted[@]}" --volume /bitnami/zookeeper
}

scenario_only_tls() {
  local flags='-Dzookeeper.ssl.keyStore.location=/mnt/key -Dzookeeper.ssl.trustStore.location=/mnt/ca'
  make_stores
  printf '%s\n' dataDir=/data secureClientPort=3181 ssl.{keyStore.location=/mnt/key,trustStore.location=/mnt/ca} > cfg
  # The server starts only if the probe fails without it.
  launch --volume "$PWD:/mnt" --volume "$PWD/cfg:/opt/bitnami/zookeeper/conf/zoo.cfg" --entrypoint bash "$image" \
    -c "$bitnami_probe || exec /entrypoint.sh /run.sh"
  eventually inside "$bitnami_probe"
  eventually inside "JVMFLAGS='$flags' zkServer.sh status | grep -x 'Mode: standalone'"
  inside "CLIENT_JVMFLAGS='$flags' JVMFLAGS=-Dzookeeper.ssl.keyStore.location=/none zkServer.sh status"
}
