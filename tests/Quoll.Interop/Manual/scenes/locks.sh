# shellcheck shell=bash
scene_locks() {
  standalone
  quoll lock /jobs/report -- bash -e "$(take 'quoll locks')" | shows '/jobs/report: lock, held'
}
