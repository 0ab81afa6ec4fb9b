# shellcheck shell=bash
# The scenarios of the archive, which is in ./new. That of the last release is in ./old.

# Root's umask is strict, as on many hardened machines.
install_archive() (
  umask 077
  mkdir -p "/root/$1"
  tar --extract --no-same-permissions --file "$1"/*.tar.gz --directory "/root/$1"
  sh "/root/$1/install.sh"
)

hide_package_manager() { mv /usr/bin/{apt,apt-get,dpkg,dpkg-query,deb-systemd-*} /usr/sbin/adduser /root; }

# Usage: serves_version FOLDER
serves_version() {
  curl --silent localhost:7000/metrics | grep "^quoll_info.*$(dpkg-deb --field "$1"/*.deb Version)"
}

scenario_archive() {
  [ ! -e /root/rebooted ] || { archive_after_reboot; return; }
  hide_package_manager
  install_archive old | shows 'To start the server'
  fails systemctl is-enabled quoll
  systemctl enable --now quoll quoll-backup.timer
  [ "$(stat --format='%U %a' /var/lib/quoll)" = 'quoll 750' ]
  grep -P '^Seccomp:\t2' "/proc/$(property MainPID)/status"
  configure maxClientCnxns=7
  start_writer localhost

  local process
  process=$(property MainPID)
  install_archive new 2> /root/errors | shows 'keeps its version until you restart it'
  [ ! -s /root/errors ]
  has_property MainPID "$process"
  serves_version old
  systemctl restart quoll
  serves_version new
  check_writer
  grep -x maxClientCnxns=7 /etc/quoll/zoo.cfg
  sudo -u nobody /usr/share/quoll/bin/zkServer.sh status | shows standalone
  sudo -u nobody bash -ec '. /usr/share/bash-completion/completions/quoll; complete -p quoll'
  quoll create /kept yes
  reboot_machine
}

archive_after_reboot() {
  quoll get /kept | shows yes
  systemctl is-active quoll-backup.timer
  systemctl start quoll-backup

  # Each installer removes a file that only the version before it has installed.
  for version in old new; do
    (cd / && touch usr/share/quoll/obsolete && sha256sum usr/share/quoll/obsolete >> usr/share/quoll/installed-files)
    install_archive $version
    [ ! -e /usr/share/quoll/obsolete ]
  done

  /usr/share/quoll/uninstall
  fails pgrep --exact quoll
  [ -z "$(find /usr /etc/systemd -name '*quoll*')" ]
  install_archive new
  systemctl start quoll
  quoll get /kept | shows yes
  grep -x maxClientCnxns=7 /etc/quoll/zoo.cfg
  quoll backup verify /var/backups/quoll
}

# Usage: is_refused TEXT. The installed files must stay as they are.
is_refused() {
  local before
  before=$(find /usr /etc -ipath '*quoll*' -type f -printf '%p %i\n')
  if sh /root/new/install.sh 2> /root/refusal; then return 1; fi
  shows "$1" < /root/refusal
  [ "$(find /usr /etc -ipath '*quoll*' -type f -printf '%p %i\n')" = "$before" ]
}

scenario_archive_refusals() {
  install_archive new
  mount --types tmpfs --options size=64k tmpfs /usr/share/quoll/monitoring
  fails cp /dev/zero /usr/share/quoll/monitoring
  is_refused 'Cannot write'
  umount /usr/share/quoll/monitoring

  # This makes it a program for arm64.
  printf '\xb7' | dd of=/root/new/quoll bs=1 seek=18 conv=notrunc
  is_refused 'incomplete or corrupt'
  (cd /root/new/files && sha256sum usr/bin/quoll > usr/share/quoll/installed-files)
  is_refused 'does not run on this machine'

  configure maxClientCnxns=7
  { dpkg --install new/*.deb 2>&1 || true; } | shows 'First run /usr/share/quoll/uninstall'

  # Packages up to 0.2.1459 do not look for the archive's list of files, so they install over the archive.
  mv /usr/share/quoll/installed-files /root
  dpkg --install --force-confold old/*.deb
  mv /root/installed-files /usr/share/quoll
  grep -x maxClientCnxns=7 /etc/quoll/zoo.cfg
  fails /usr/share/quoll/uninstall
  is_refused "Quoll's Debian package"
  dpkg --remove quoll
  is_refused 'remaining configuration'
  dpkg --purge quoll
  install_archive new
  systemctl start quoll
}

scenario_archive_checklist() {
  follow checklist
  hide_package_manager
  install_archive new
  prepare_network
  mkdir /machines
  scene_checklist
}
