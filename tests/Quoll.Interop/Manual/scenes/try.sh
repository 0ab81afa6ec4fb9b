# shellcheck shell=bash
scene_try() {
  machines 1
  printf '%s\n' dataDir=/var/lib/zookeeper clientPort=2181 admin.enableServer=false 4lw.commands.whitelist=cons \
    > /etc/zookeeper/conf/zoo.cfg
  cd /tmp || return
  java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp /usr/share/java/zookeeper.jar \
    org.apache.zookeeper.server.quorum.QuorumPeerMain /etc/zookeeper/conf/zoo.cfg &> apache.log &
  serves zk1
  quoll create -p /app/config first
  quoll set /app/config second
  run 'quoll doctor' | shows ', 0 differ'
  run 'quoll history'
  run 'quoll backup'
  quoll lock /jobs/report -- bash -e "$(take 'quoll locks')" | shows '/jobs/report: lock, held'
  run 'quoll restore'
  begin 'quoll serve'
  serves localhost:2182
  quoll get /app/config --server localhost:2182 | shows second
  end
  [ "$(cd /var/lib/zookeeper && echo * version-2/*)" = 'quoll.backup version-2 version-2/log.1 version-2/snapshot.0' ]
}
