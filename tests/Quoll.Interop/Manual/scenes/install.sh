# shellcheck shell=bash
scene_install() {
  COMPRESSION=0 run 'apt install' | shows standalone
  systemctl stop quoll
  printf 'dataDir=/var/lib/zookeeper\nclientPort=2182\n' > /etc/zookeeper/conf/zoo.cfg
  run User=zookeeper
  systemctl start quoll
  serves zk1:2182
}
