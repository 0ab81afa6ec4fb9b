# shellcheck shell=bash
scene_recovery() {
  reconfig=false ensemble
  quoll leader 3 --auth digest:super:PASSWORD # as on the page
  serves zk1 zk2 zk3
  systemctl stop quoll
  sed -i s/kept/kepT/ /var/lib/quoll/version-2/log.*
  fails systemctl start quoll
  eventually has_logged 'The file is corrupt, and may contain acknowledged writes' --priority=err
  eventually quoll leader --server zk2,zk3
  run 'quoll leader'
  run /corrupt
  run 'systemctl start'
  have_kept zk1 zk2 zk3
  eventually has_logged 'its disk was lost'
  run 'quoll status'

  run 'quoll rejoin'
  have_kept zk1

  ssh zk2 systemctl stop quoll
  ssh zk3 systemctl stop quoll
  run standaloneEnabled
  local shrink=$block
  run 'systemctl start'
  have_kept zk1
  run /recovered
  quoll set /kept alone
  run 'ssh zk2'
  run zoo.cfg.before
  serves zk1 zk2
  run 'ssh zk3'
  have_kept zk1 zk2 zk3
  quoll get /kept --server zk3 | shows alone

  # The same with reconfigEnabled=true, where quoll.members overrides zoo.cfg.
  sed -i s/reconfigEnabled=false/reconfigEnabled=true/ /machines/*/etc/quoll/zoo.cfg
  for verb in stop start; do
    for id in 1 2 3; do ssh "zk$id" systemctl "$verb" quoll; done
  done
  serves zk1 zk2 zk3
  for id in 2 3; do ssh "zk$id" systemctl stop quoll; done
  . "$shrink"
  systemctl start quoll
  have_kept zk1
  quoll set /kept again
  ssh zk2 systemctl start quoll
  quoll reconfig --auth digest:super:PASSWORD -add "$(lines_of 2)"
  have_kept zk2
}
