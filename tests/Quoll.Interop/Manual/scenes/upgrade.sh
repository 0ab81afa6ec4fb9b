# shellcheck shell=bash
# The test has put the package into the folder new. The old package has the same program, and a lower version.
scene_upgrade() {
  dpkg-deb --raw-extract new/*.deb /tmp/old
  sed -i 's/^Version: .*/Version: 0.0.1/' /tmp/old/DEBIAN/control
  mkdir old
  dpkg-deb -Znone --build /tmp/old old
  dpkg --install old/*.deb
  systemctl stop quoll
  keep_program_on_workstation
  init_ensemble
  paste_twice
  run quoll-backup
  run new/ | shows 'over (0.0.1)'
  run 'quoll doctor'
  roll zk{1,2,3}:2281
  run 'quoll status'
  run 'quoll init prod'
  run old/ | shows 'Setting up quoll (0.0.1)'
  roll zk{1,2,3}:2281
  run 'quoll status'

  # With two packages in a folder, scp fails. The package of last time is still on the machines, and must not be used.
  touch {new,old}/quoll_other.deb
  for folder in new/ old/; do fails . "$(borrow operate/upgrade $folder)"; done
}

# The workstation is also zk1, whose program a downgrade replaces.
keep_program_on_workstation() {
  dpkg-deb --extract new/*.deb /mnt/workstation
  PATH=/mnt/workstation/usr/bin:$PATH
}

# Usage: roll SERVER... Runs the loop of restarts.md.
roll() {
  run_from operate/restarts --can-stop
  have_kept "$@"
}
