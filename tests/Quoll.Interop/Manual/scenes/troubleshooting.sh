# shellcheck shell=bash
scene_troubleshooting() {
  ensemble
  run 'sudo quoll doctor'
  run 'quoll doctor --server'
}
