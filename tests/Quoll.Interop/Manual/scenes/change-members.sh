# shellcheck shell=bash
scene_change_members() {
  ensemble
  run 'quoll status'
  member 4
  member 5
  run 'quoll reconfig'
  have_kept zk1 zk4 zk5
  [ "$(quoll config | grep -oP '^server\.\K.' | xargs)" = '1 4 5' ]
}
