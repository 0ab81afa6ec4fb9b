# shellcheck shell=bash
scene_restarts() {
  init_ensemble
  quoll leader 3
  serve_securely
  run 'quoll leader'
  run --can-stop
  have_kept zk{1,2,3}:2281
  run 'quoll leader 2'
  quoll status --server zk2:2281 | shows leader
  serve_securely
  run 'quoll balance'
}
