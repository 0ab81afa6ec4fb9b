#!/bin/bash
# The probe of Bitnami's chart. It also tests liveness, so a server without a quorum passes.
ZOOCFGDIR=/opt/bitnami/zookeeper/conf
. /zookeeper/bin/zkEnv.sh

ask() {
  timeout --verbose "${ZOO_HC_TIMEOUT:-5}" quoll health "$@"
}

plain=$(value_of clientPort) secure=$(value_of secureClientPort)
ask --server "localhost:${plain:-${ZOO_PORT_NUMBER:-2181}}" && exit
[ -n "$secure" ] || exit 1

# A mounted zoo.cfg may have only the port for TLS. The probe shows the server's certificate, which names another host.
export QUOLL_CLIENT_FLAGS="$SERVER_JVMFLAGS $JVMFLAGS -Dzookeeper.client.secure=true"
QUOLL_CLIENT_FLAGS+=" -Dzookeeper.ssl.hostnameVerification=false -Dzookeeper.sasl.client=false"
ask --server "localhost:$secure" --client-configuration "$ZOOCFG" || exit 1
