# shellcheck shell=bash
scene_logs() {
  standalone
  run logLevel
  quoll ls /
  eventually grep 'session .* created' /tmp/quoll.service.log
}
