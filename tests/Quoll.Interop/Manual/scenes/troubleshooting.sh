# shellcheck shell=bash
scene_troubleshooting() {
  ensemble
  run 'quoll doctor'
}
