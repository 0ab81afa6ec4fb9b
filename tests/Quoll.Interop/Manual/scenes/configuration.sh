# shellcheck shell=bash
scene_configuration() {
  configure_by_hand
  init_ensemble
  paste_twice
  change_a_setting
  resolve_edits_on_servers
  move_the_log
}

move_the_log() {
  local pastes=1
  have_kept zk{1,2,3}:2281
  run 'dataLogDir'
  have_kept zk{1,2,3}:2281
  doctor_names
  ssh zk2 ls /srv/quoll-log/version-2 | shows log.
}

configure_by_hand() {
  machines 1
  cd /
  sample configuration dataDir= > /etc/quoll/zoo.cfg
  begin 'quoll serve'
  serves localhost
  printf '%s\n' maxCnxns=500 snapCount=50000 >> /etc/quoll/zoo.cfg
  run 'quoll reload'
  run 'java.env'
  end
  rm /etc/quoll/java.env
  cd /mnt/quoll || return
}

change_a_setting() {
  run '--set maxCnxns'
  doctor_names zk1 zk2 zk3
  run 'install.sh --update'
  doctor_names

  quoll init prod --set rateLimit.requestsPerSecond=500
  update_servers --update zk1 zk3 | shows 'rateLimit.requestsPerSecond: 0 -> 500'
  doctor_names zk2
  update_servers --update
  doctor_names

  quoll init prod --set snapCount=50000 --set maxCnxns=
  update_servers --update | shows 'needs a restart'
  doctor_names zk1 zk2 zk3
  roll zk{1,2,3}:2281
  doctor_names
}

# The edit on zk2 is kept, and that on zk3 is discarded.
resolve_edits_on_servers() {
  local host
  for host in zk2 zk3; do
    echo logLevel=Debug >> "/machines/$host/etc/quoll/zoo.cfg"
    fails ssh $host sh "$PWD/prod/servers/$host/install.sh" --update
    ssh $host grep -x logLevel=Debug /etc/quoll/zoo.cfg
  done
  cp /machines/zk2/etc/quoll/zoo.cfg prod/servers/zk2
  cp /machines/zk3/etc/quoll/zoo.cfg prod/servers/zk3/earlier
  quoll init prod --set maxCnxns=600
  update_servers --update
  ssh zk2 grep -x logLevel=Debug /etc/quoll/zoo.cfg
  fails ssh zk3 grep logLevel=Debug /etc/quoll/zoo.cfg
  doctor_names
}
