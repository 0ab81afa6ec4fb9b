# shellcheck shell=bash
scene_clickhouse() {
  machines 1
  sample clickhouse clickHouseExtensions >> /etc/quoll/zoo.cfg
  systemctl start quoll
  run 'quoll stat'
}
