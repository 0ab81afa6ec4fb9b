# shellcheck shell=bash
# The scenario in which root runs a server on the service's files. It is part of scenarios.sh.

# Usage: write_as_root ZNODE [COMMAND...]. The command starts the script, with fewer rights.
write_as_root() {
  "${@:2}" /usr/share/quoll/bin/zkServer.sh start
  quoll create "$1"
  /usr/share/quoll/bin/zkServer.sh stop
}

scenario_archive_started_by_root() {
  local data=/var/lib/quoll output=/var/log/quoll/zookeeper-root-server-zk1.out repair
  install_archive new
  configure dataLogDir=$data/own/logs audit.enable=true audit.file=/var/log/quoll/audit.log
  (umask 077 && write_as_root /first)
  [ -z "$(find $data /var/log/quoll/audit.log ! -user quoll)" ]
  systemctl start quoll
  quoll stat /first
  systemctl stop quoll

  # The system refuses to change owners, as some network file systems do.
  write_as_root /second systemd-run --quiet --service-type=oneshot --remain-after-exit \
    --property=SystemCall{Filter=~@chown,ErrorNumber=EPERM}
  [ "$(grep -c 'cannot give' $output)" = 1 ]
  fails systemctl start quoll
  eventually has_logged 'belongs to root.* sudo chown -R'

  # Root's next server only warns of the existing file, and so does the doctor.
  write_as_root /third
  grep 'belongs to root' $output
  repair=$(quoll doctor /etc/quoll/zoo.cfg --offline | grep -o 'sudo chown .*')
  bash -ec "$repair"
  quoll doctor /etc/quoll/zoo.cfg --offline | fails grep chown
  systemctl start quoll
  for znode in /second /third; do quoll stat $znode; done
  systemctl stop quoll

  # Without these capabilities, root could not use the folders that it has given away.
  install -d --owner=quoll --mode=1777 /srv/data
  printf '%s\n' dataDir=/srv/data clientPort=2181 > /etc/quoll/zoo.cfg
  ZOO_LOG_DIR=/tmp write_as_root /restricted setpriv --bounding-set=-dac_override,-fowner
}
