# shellcheck shell=bash
# Both packages have today's program; the old one has a lower version.
scene_upgrade() {
  dpkg-deb --raw-extract "$(COMPRESSION=0 packaging/deb/build.sh new)" /tmp/old
  sed -i 's/^Version: .*/Version: 0.0.1/' /tmp/old/DEBIAN/control
  mkdir old
  dpkg-deb -Znone --build /tmp/old old
  dpkg --install old/*.deb
  quoll create /kept yes
  run ./new/ | shows 'over (0.0.1)'
  run ./old/ | shows 'Setting up quoll (0.0.1)'
  systemctl restart quoll
  have_kept localhost
}
