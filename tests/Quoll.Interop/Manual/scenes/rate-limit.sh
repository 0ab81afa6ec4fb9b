# shellcheck shell=bash
scene_rate_limit() {
  standalone
  run rateLimit | shows '0 -> 500'
}
