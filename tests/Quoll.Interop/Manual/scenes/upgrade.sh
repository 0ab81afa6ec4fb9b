# shellcheck shell=bash
# The test has put the package into the folder new. The old package has the same program, and a lower version.
scene_upgrade() {
  dpkg-deb --raw-extract new/*.deb /tmp/old
  sed -i 's/^Version: .*/Version: 0.0.1/' /tmp/old/DEBIAN/control
  mkdir old
  dpkg-deb -Znone --build /tmp/old old
  dpkg --install old/*.deb
  systemctl stop quoll
  ensemble
  run quoll-backup
  run ./new/ | shows 'over (0.0.1)'
  serves zk1 zk2 zk3
  run 'quoll status'
  run 'cp /usr/bin/quoll'
  run ./old/ | shows 'Setting up quoll (0.0.1)'
  restart_with_newer_program
  have_kept zk1 zk2 zk3
  run 'quoll-new status'
}

# Runs the loop of restarts.md, changed as the steps of a downgrade say.
restart_with_newer_program() {
  local loop
  loop=$(sed -n '/^ *for id in/,/^ *done$/p' docs/operate/restarts.md)
  [[ $loop == *'until quoll status --can-stop'* ]]
  QUOLL_SERVER=zk1:2181,zk2:2181,zk3:2181 bash -ec "${loop/until quoll/until ./quoll-new}"
}
