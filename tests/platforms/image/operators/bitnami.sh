#!/bin/bash
# What the chart of Bitnami needs: its own script computes the number from the host name, and calls the entry point of Bitnami's image.

if [ "$1" = ready ]; then
  ZOO_HC_TIMEOUT=2 /opt/bitnami/scripts/zookeeper/healthcheck.sh &&
    grep -x quorum.auth.serverRequireSasl=true /opt/bitnami/zookeeper/conf/zoo.cfg &&
    echo mntr | nc -w 2 localhost 2181 | grep -x $'zk_peer_connections_without_tls\t0' &&
    curl -s -L http://localhost:8080/commands/ruok | tr -d '\n' | grep 'ruok.*error.*null' &&
    curl -s http://localhost:9141/metrics | grep -q '^quorum_size 3'
  exit
fi

export ZOO_SERVER_ID=$((${HOSTNAME##*-} + 1)) ZOO_PORT_NUMBER=2181 ZOO_TICK_TIME=2000 ZOO_INIT_LIMIT=10 ZOO_SYNC_LIMIT=5 \
  ZOO_4LW_COMMANDS_WHITELIST="srvr, mntr, ruok" ZOO_LISTEN_ALLIPS_ENABLED=no ZOO_AUTOPURGE_INTERVAL=1 ZOO_HEAP_SIZE=1024 \
  ZOO_LOG_LEVEL=ERROR ALLOW_ANONYMOUS_LOGIN=yes ZOO_ENABLE_AUTH=no ZOO_CFG_electionPortBindRetry=0 \
  ZOO_SERVERS="zk-0.zk:2888:3888::1 zk-1.zk:2888:3888::2 zk-2.zk:2888:3888::3 " \
  ZOO_ENABLE_PROMETHEUS_METRICS=yes ZOO_PROMETHEUS_METRICS_PORT_NUMBER=9141

openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout /tmp/key -subj "/CN=$HOSTNAME.zk" \
  -addext "subjectAltName=DNS:$HOSTNAME.zk" -x509 -CA /mnt/ca.pem -CAkey /mnt/ca.key -out /tmp/certificate
cat /tmp/certificate >> /tmp/key
export ZOO_TLS_QUORUM_ENABLE=true ZOO_TLS_QUORUM_KEYSTORE_FILE=/tmp/key ZOO_TLS_QUORUM_TRUSTSTORE_FILE=/mnt/ca.pem \
  ZOO_ENABLE_QUORUM_AUTH=yes ZOO_QUORUM_{LEARNER_USER,SERVER_USERS}=zk \
  ZOO_QUORUM_{LEARNER_PASSWORD,SERVER_PASSWORDS}=hush
exec /entrypoint.sh /run.sh
