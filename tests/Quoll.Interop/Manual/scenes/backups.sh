# shellcheck shell=bash
scene_backups() {
  init_ensemble
  quoll create /app/config first
  quoll deleteall --yes /app --server zk1:2281 # zk1's log must have the deletion
  confirm undelete
  as_client app quoll get /app/config --server zk1:2281 | shows first

  run '--keep 30d'
  run 'backup verify'
  quoll delete /kept
  run 'systemctl stop'
  run '--to restored'
  run 'tar -cf'
  run before-restore
  run 'systemctl start'
  have_kept zk{1,2,3}:2281

  local before
  before=$(quoll set -s /app/config second | sed -n 's/^mZxid = //p')
  quoll deleteall --yes /app --server zk1:2281
  run 'quoll history' | shows "$before"
  MOMENT=$before confirm '--subtree /app'
  quoll get /app/config --server zk1:2281 | shows second

  # The same from the backups.
  systemctl start quoll-backup
  quoll deleteall --yes /app
  MOMENT=$before bash -ec "$(sed 's#/etc/quoll/zoo.cfg#/var/backups/quoll --server zk1:2281 --yes#' "$block")"
  as_client app quoll get /app/config --server zk1:2281 | shows second
  [ ! -e /tmp/admin ]
}
