# shellcheck shell=bash
scene_monitoring() {
  init_ensemble
  have_kept zk1:2281
  run 'quoll status'
  run 'quoll top'
  read_the_log
  turn_on_the_audit_log
  find_a_lock_holder
  curl --fail --silent http://zk1:7000/metrics > /dev/null
  sed -i /^metricsProvider/d /etc/quoll/zoo.cfg
  sample monitoring metricsProvider >> /etc/quoll/zoo.cfg
  systemctl restart quoll
  eventually curl --fail http://zk1:7000/metrics
}

read_the_log() {
  eventually has_logged info:
  run journalctl | shows 'info: Quoll'
  quoll init prod --set logLevel=Debug
  update_servers --update
  quoll ls / --server zk1:2281
  eventually has_logged 'session .* created' --priority=debug..debug
}

turn_on_the_audit_log() {
  quoll init prod --set audit.enable=true
  update_servers --update
  roll zk{1,2,3}:2281
  as_client app quoll create /app/audited --server zk1:2281
  eventually grep 'CN=app.*znode=/app/audited' /var/lib/quoll/audit.log
}

find_a_lock_holder() {
  local waiting
  for waiting in 0 1; do
    quoll lock /jobs/report --timeout 40s -- sleep infinity &
    eventually sh -c "quoll locks /jobs -o json | grep '\"waiting\": *$waiting'"
  done
  run 'quoll locks'
}
