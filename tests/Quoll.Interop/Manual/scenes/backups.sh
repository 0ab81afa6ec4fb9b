# shellcheck shell=bash
scene_backups() {
  ensemble
  quoll create -p /app/config first
  quoll deleteall --yes /app
  confirm undelete
  quoll get /app/config | shows first

  run '--keep 30d'
  run 'backup verify'
  quoll delete /kept
  run 'systemctl stop'
  run '--to restored'
  run before-restore
  repeat_on zk2
  repeat_on zk3
  run 'systemctl start'
  have_kept zk1 zk2 zk3

  local before
  before=$(quoll set -s /app/config second | sed -n 's/^mZxid = //p')
  quoll deleteall --yes /app
  run 'quoll history' | shows "$before"
  MOMENT=$before confirm '--subtree /app'
  quoll get /app/config | shows second
}
