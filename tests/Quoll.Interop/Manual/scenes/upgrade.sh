# shellcheck shell=bash
# Both packages have today's program; the old one has a lower version.
scene_upgrade() {
  dpkg-deb --raw-extract "$(COMPRESSION=0 packaging/deb/build.sh new)" /tmp/old
  sed -i 's/^Version: .*/Version: 0.0.1/' /tmp/old/DEBIAN/control
  mkdir old
  dpkg-deb -Znone --build /tmp/old old
  dpkg --install old/*.deb
  systemctl stop quoll
  ensemble
  run quoll-backup
  run ./new/ | shows 'over (0.0.1)'
  run 'cp /usr/bin/quoll'
  run ./old/ | shows 'Setting up quoll (0.0.1)'
  run --can-stop
  have_kept zk1 zk2 zk3
  run 'quoll-new status'
}
