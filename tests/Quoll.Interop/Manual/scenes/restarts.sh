# shellcheck shell=bash
scene_restarts() {
  ensemble
  quoll leader 3 --auth digest:super:PASSWORD
  run --can-stop
  have_kept zk1 zk2 zk3
  run 'quoll leader'
  quoll status --server zk2 | shows leader
  serves zk1 zk2 zk3
  run 'quoll balance'
}
