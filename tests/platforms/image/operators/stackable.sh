#!/bin/bash
# What the operator of Stackable needs: TLS between the servers, with stores that are mounted, a myid made by an init container, and a
# readiness probe over /dev/tcp.

if [ "$1" = ready ]; then
  exec 3<> /dev/tcp/127.0.0.1/2181
  printf srvr >&3
  grep '^Mode: ' <&3
  exit
fi

number=$((${HOSTNAME##*-} + 1))
echo "$number" > "$ZOO_DATA_DIR/myid"
stores=/stackable/quorum_tls
mkdir -p "$stores"
openssl req -newkey rsa:2048 -nodes -keyout "$stores/key" -subj "/CN=$HOSTNAME.zk" -out "$stores/request" 2> /dev/null
openssl x509 -req -in "$stores/request" -CA /mnt/ca.pem -CAkey /mnt/ca.key -days 2 -out "$stores/certificate" \
  -extfile <(echo "subjectAltName=DNS:$HOSTNAME,DNS:$HOSTNAME.zk,IP:$(hostname -i)") 2> /dev/null
openssl pkcs12 -export -in "$stores/certificate" -inkey "$stores/key" -passout pass:changeit -out "$stores/keystore.p12"
openssl pkcs12 -export -nokeys -in /mnt/ca.pem -passout pass:changeit -out "$stores/truststore.p12"
{
  printf '%s\n' "dataDir=$ZOO_DATA_DIR" clientPort=2181 tickTime=3000 initLimit=5 syncLimit=2 admin.serverPort=8080 \
    metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider metricsProvider.httpPort=7000 \
    authProvider.x509=org.apache.zookeeper.server.auth.X509AuthenticationProvider sslQuorum=true ssl.quorum.clientAuth=need \
    serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory ssl.quorum.hostnameVerification=true
  for store in keyStore:keystore trustStore:truststore; do
    echo "ssl.quorum.${store%:*}.location=$stores/${store#*:}.p12"
    echo "ssl.quorum.${store%:*}.password=changeit"
  done
  for i in 1 2 3; do
    echo "server.$i=zk-$((i - 1)).zk:2888:3888;2181"
  done
} > "$ZOO_CONF_DIR/zoo.cfg"
exec zkServer.sh start-foreground
