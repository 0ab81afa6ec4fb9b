# shellcheck shell=bash
scene_monitoring() {
  machines 1
  sample monitoring metricsProvider >> /etc/quoll/zoo.cfg
  systemctl start quoll
  run 'quoll top'
  eventually curl --fail http://zk1:7000/metrics
}
