# shellcheck shell=bash
# Usage: exchange TEXT COMMAND... Runs a block with quoll replace, and the command on each machine that it names.
exchange() {
  local step host output
  output=$(mktemp)
  begin "$1" 2> >(tee "$output")
  for step in 1 2 3; do
    eventually grep "^$step of 3: stop" "$output"
    host=$(grep -oP "^$step of 3: stop \Kzk." "$output")
    kill -- "-${group_of[$host]}"
    eventually grep "^$host.* does not answer; waiting" "$output"
    wait "${group_of[$host]}" || [ $? = 143 ] # Java's exit code after SIGTERM
    launch "$host" "${@:2}"
  done
  wait "$begun"
  have_kept zk1 zk2 zk3
}

launch() {
  setsid ssh "$@" &>> "/machines/$1/tmp/server.log" &
  group_of[$1]=$!
}

# Runs the check and the tools beside a standalone server of Apache's, and then removes that server.
try_without_migrating() {
  printf '%s\n' dataDir=/var/lib/zookeeper clientPort=2181 admin.enableServer=false 4lw.commands.whitelist=cons \
    > /etc/zookeeper/conf/zoo.cfg
  chown zookeeper /var/lib/zookeeper
  cd /
  launch zk1 "${apache[@]}"
  serves zk1
  cd /tmp
  quoll create -p /app/config first
  quoll set /app/config second
  as_shown "$doctor" . "$doctor" | shows ', 0 differ'
  run 'quoll history'
  run 'quoll backup'
  quoll lock /jobs/report --server 127.0.0.1 -- bash -e "$(take 'quoll locks')" | shows '/jobs/report: lock, held'
  run 'quoll restore'
  begin dataDir=copy
  serves localhost:2182
  quoll get /app/config --server localhost:2182 | shows second
  end
  [ "$(cd /var/lib/zookeeper && echo * version-2/*)" = 'quoll.backup version-2 version-2/log.1 version-2/snapshot.0' ]
  kill -- "-${group_of[zk1]}"
  wait "${group_of[zk1]}" || [ $? = 143 ]
  rm -r /var/lib/zookeeper/{quoll.backup,version-2}
}

scene_migration() {
  local -A group_of
  local apache=(sudo -u zookeeper java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp /usr/share/java/zookeeper.jar
    org.apache.zookeeper.server.quorum.QuorumPeerMain /etc/zookeeper/conf/zoo.cfg)
  local doctor
  doctor=$(take 'quoll doctor')
  machines 1 2 3
  try_without_migrating

  printf '%s\n' dataDir=/var/lib/zookeeper tickTime=2000 initLimit=10 syncLimit=5 admin.enableServer=false \
    snapshotSizeFactor=-1 "$(lines_of 1 2 3)" > /etc/zookeeper/conf/zoo.cfg
  cd /
  for id in 1 2 3; do
    ssh "zk$id" sh -ec "echo $id > /var/lib/zookeeper/myid; chown zookeeper /var/lib/zookeeper"
    launch "zk$id" "${apache[@]}"
  done
  serves zk1 zk2 zk3
  quoll create /kept yes
  . "$doctor" | shows 'quoll serve would start with /etc/zookeeper/conf/zoo.cfg, once the running server has stopped'
  exchange 'replace --server' bash -ec "trap : TERM; . $(take 'quoll serve')"
  exchange '--to apache' "${apache[@]}"
}
