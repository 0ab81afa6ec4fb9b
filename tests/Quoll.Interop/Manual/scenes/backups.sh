# shellcheck shell=bash
scene_backups() {
  init_ensemble
  paste_twice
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
  ssh zk2 mkdir -p /var/lib/quoll/before-restore/earlier # an earlier restore has left it
  run before-restore
  run 'systemctl start'
  have_kept zk{1,2,3}:2281
  ssh zk2 test -d /var/lib/quoll/before-restore.~1~/earlier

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

  restore_a_job
}

# The restored record is from before the job's first run, and before its pause.
restore_a_job() {
  local job=/app/jobs/cleanup instance before restored
  start_instance
  eventually test -e runs
  before=$(quoll stat $job/record | sed -n 's/^cZxid = //p')
  quoll cron $job --pause
  stop_instance
  rm runs
  quoll sync / --server zk1:2281
  quoll restore /etc/quoll/zoo.cfg --at "$before" --subtree /app --overwrite --yes
  quoll get $job/record | shows '"quoll-job/1"'

  run --pause
  restored=$(quoll get $job/record)
  start_instance
  eventually has_skipped_a_time
  stop_instance
  [ ! -e runs ]

  quoll delete $job/record
  start_instance
  eventually test -e runs
  stop_instance
}

start_instance() {
  quoll cron "$job" --schedule @every_second -- touch runs &
  instance=$!
}

stop_instance() {
  kill "$instance"
  wait "$instance"
}

has_skipped_a_time() {
  local record
  record=$(quoll get "$job/record") && [ "$record" != "$restored" ]
}
