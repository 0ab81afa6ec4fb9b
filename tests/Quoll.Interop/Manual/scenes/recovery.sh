# shellcheck shell=bash
scene_recovery() {
  ensemble
  run /damaged
  have_kept zk1 zk2 zk3
  run 'quoll rejoin'
  have_kept zk1
  ssh zk2 systemctl stop quoll
  ssh zk3 systemctl stop quoll
  run standaloneEnabled
  have_kept zk1
  quoll set /kept alone
}
