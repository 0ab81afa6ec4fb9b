# shellcheck shell=bash
scene_README() {
  install -D "$program" artifacts/bin/Quoll.Cli/release/quoll
  "$program" serve &
  eventually "$program" health --ready
  run 'quoll put'
  kill $!
  wait $!
}
