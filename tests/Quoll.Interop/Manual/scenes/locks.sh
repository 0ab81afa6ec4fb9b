# shellcheck shell=bash
scene_locks() {
  standalone
  for waiting in 0 1; do
    quoll lock /jobs/report --timeout 40s -- sleep infinity &
    eventually sh -c "quoll locks /jobs -o json | grep '\"waiting\": *$waiting'"
  done
  run 'quoll locks'
}
