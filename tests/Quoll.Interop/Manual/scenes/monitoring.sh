# shellcheck shell=bash
scene_monitoring() {
  ensemble
  run 'quoll status'
  run 'quoll top'
  sample monitoring metricsProvider >> /etc/quoll/zoo.cfg
  systemctl restart quoll
  eventually curl --fail http://zk1:7000/metrics
}
