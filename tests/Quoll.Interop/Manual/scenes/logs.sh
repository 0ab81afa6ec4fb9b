# shellcheck shell=bash
scene_logs() {
  standalone
  eventually has_logged info:
  run journalctl | shows 'info: Quoll'
  run logLevel
  quoll ls /
  eventually has_logged 'session .* created' --priority=debug..debug
}
