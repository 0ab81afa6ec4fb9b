# shellcheck shell=bash
scene_ensembles() {
  machines 1 2 3
  for id in 1 2 3; do ssh "zk$id" systemctl start quoll; done
  run myid
  for id in 2 3; do
    sed -i "s/^echo . /echo $id /" "$block"
    repeat_on "zk$id"
  done
  serves zk1 zk2 zk3
  run 'quoll status'
  quoll create /kept yes
  have_kept zk2 zk3
}
