# shellcheck shell=bash
scene_restarts() {
  ensemble
  quoll leader 3 --auth digest:super:PASSWORD
  serves zk1 zk2 zk3
  run QUOLL_SERVER
  run --can-stop
  have_kept zk1 zk2 zk3
  run 'quoll leader'
  quoll status --server zk2 | shows leader
  serves zk1 zk2 zk3
  run 'quoll balance'
}
