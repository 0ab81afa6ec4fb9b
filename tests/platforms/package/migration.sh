# shellcheck shell=bash
# The scenarios in which the archive meets an unpacked Apache server. They are part of scenarios.sh.
scripts=/usr/share/quoll/bin

# The sandbox makes /usr read-only, so this place needs all of the manual's settings.
apache_home=/usr/local/zookeeper

# Usage: unpack_apache HOME. The server has a unit of its own.
unpack_apache() {
  local java='java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp /mnt/jars/*:/usr/share/java/zookeeper.jar'
  useradd --system zookeeper
  mkdir -p "$1"/{conf,data}
  printf '%s\n' "dataDir=$1/data" clientPort=2181 admin.enableServer=false preAllocSize=64 > "$1/conf/zoo.cfg"
  chown -R zookeeper: "$1"
  printf '%s\n' '[Service]' User=zookeeper SuccessExitStatus=143 \
    "ExecStart=$java org.apache.zookeeper.server.quorum.QuorumPeerMain $1/conf/zoo.cfg" \
    '[Install]' WantedBy=multi-user.target > /etc/systemd/system/zookeeper.service
  systemctl enable --now zookeeper
}

# Usage: edit_service SERVICE. This stands for "systemctl edit", with the lines on standard input.
edit_service() {
  install -D --mode=644 /dev/stdin "/etc/systemd/system/$1.service.d/override.conf"
  systemctl daemon-reload
}

# Exit code 2 keeps systemd from trying again.
refuses_to_start() {
  fails systemctl restart quoll
  has_property ActiveState failed
  has_property ExecMainStatus 2
}

has_marker() { [ -n "$(find /var/lib/quoll -name 'port-*')" ]; }

# Usage: install_as_written FOLDER. All calls repeat the same block of the manual.
install_as_written() {
  local archives=("$1"/*.tar.gz) installer=/mnt/installer
  [ -e $installer ] || mv "$(take install.sh)" $installer
  archive=${archives[0]} bash -e $installer
  [ "$(quoll --version | cut -d+ -f1)" = "$(dpkg-deb --field "$1"/*.deb Version)" ]
}

scenario_archive_migration() {
  touch /root/boots
  case $(wc -l < /root/boots) in
    0) install_beside_apache ;;
    1) migrate ;;
    2) use_migrated_server; go_back ;;
    3) leave_files_of_apache; return ;;
  esac
  echo >> /root/boots
  reboot_machine
}

install_beside_apache() {
  follow install migration
  sed -i "s#/opt/zookeeper#$apache_home#" /mnt/{waiting,samples}/*
  hide_package_manager
  unpack_apache $apache_home
  await_listener
  install_as_written new > /root/advice 2>&1
  shows 'another program listens on port 2181' < /root/advice
  fails grep 'enable --now' /root/advice
  fails has_marker
  quoll create /kept before --timeout 120s

  # The operator enables the service in spite of that advice.
  fails systemctl enable --now quoll
  systemctl stop zookeeper
  refuses_to_start
  eventually has_logged '^Quoll does not start' --priority=err
}

migrate() {
  has_property ExecMainStatus 2
  served_by java before
  start_writer localhost
  sudo -u zookeeper quoll doctor $apache_home/conf/zoo.cfg --replay --offline
  systemctl disable --now zookeeper
  run 'ln -s'
  sample migration ReadWritePaths | edit_service quoll
  sample migration ReadWritePaths | sed 2q | edit_service quoll-backup
  run 'enable --now quoll quoll-backup.timer'
  check_writer
  served_by quoll before
  quoll set /kept after
}

use_migrated_server() {
  served_by quoll after
  systemctl is-active quoll-backup.timer
  systemctl reload quoll
  back_up
  quoll backup verify /var/backups/quoll
  sudo -u zookeeper quoll history /kept | shows before

  systemctl stop quoll
  sudo -u zookeeper $scripts/zkServer.sh start
  served_by quoll after
  sudo -u zookeeper $scripts/zkServer.sh stop
  sudo -u zookeeper $scripts/zkCleanup.sh -n 3

  sha256sum $apache_home/conf/* > /root/sums
  for version in old new; do
    install_as_written $version
    systemctl restart quoll
    served_by quoll after
  done
}

go_back() {
  start_writer localhost
  quoll set /kept last
  run 'enable --now zookeeper'
  check_writer
  served_by java last
}

leave_files_of_apache() {
  served_by java last
  [ ! -e /var/lib/quoll/version-2 ]
  /usr/share/quoll/uninstall
  install_as_written new
  run 'systemctl revert'
  refuses_to_start

  quoll init /root/prod --servers zk1,127.0.0.2,127.0.0.3
  sh /root/prod/servers/zk1/install.sh --new
  [ "$(sha256sum $apache_home/conf/*)" = "$(< /root/sums)" ]
  quoll get /kept | shows last
}

# The manual of 0.2.1565 has these drop-in files in place of the link.
scenario_archive_with_drop_in_files() {
  local config=/opt/zookeeper/conf/zoo.cfg
  unpack_apache /opt/zookeeper
  install_archive old
  quoll create /kept yes --timeout 120s
  systemctl disable --now zookeeper
  drop_in quoll User=zookeeper ExecStart= "ExecStart=/usr/bin/quoll serve $config" \
    ExecReload= "ExecReload=/usr/bin/quoll reload $config"
  drop_in quoll-backup User=zookeeper Environment=CONFIG=$config
  chown zookeeper /var/backups/quoll
  systemctl enable --now quoll

  install_archive new
  systemctl restart quoll
  served_by quoll yes
  systemctl reload quoll
  back_up
  quoll get /kept --at 0x2 --data /var/backups/quoll | shows yes
}

stop_listener() {
  kill "$listener"
  wait "$listener"
}

await_listener() { eventually sh -c 'ss -Hltn sport 2181 | grep .'; }

# Usage: listen_on ADDRESS. Another program has port 2181 there, until the next call.
listen_on() {
  systemctl stop quoll
  [ -z "${listener:-}" ] || stop_listener
  quoll serve --set dataDir=/tmp/other --set admin.enableServer=false --set clientPortAddress="$1" &
  listener=$!
  await_listener
}

# Usage: configure_port PORT [ADDRESS]
configure_port() {
  printf '%s\n' dataDir=/var/lib/quoll "clientPort=$1" ${2:+"clientPortAddress=$2"} > /etc/quoll/zoo.cfg
}

# The server must start, and leaves no data for the next start.
starts() {
  systemctl restart quoll
  systemctl stop quoll
  rm -r /var/lib/quoll/version-2
}

scenario_archive_beside_a_listener() {
  install_archive new | shows 'enable --now quoll'
  listen_on 127.0.0.2
  install_archive new 2>&1 | fails grep listens
  starts
  fails has_marker

  # Each pair has the other program's address, and the server's.
  for addresses in '127.0.0.2,' 127.0.0.2,0.0.0.0 0.0.0.0,127.0.0.1 127.0.0.1,zk1 ::1,::1 '::1,[::1]'; do
    rm -f /var/lib/quoll/port-*
    listen_on "${addresses%,*}"
    configure_port 2181 "${addresses#*,}"
    refuses_to_start
    has_marker
  done

  stop_listener
  refuses_to_start

  # On other ports than the default, a first installation also accepts a listener on another address.
  quoll serve --set dataDir=/tmp/other --set admin.enableServer=false --set clientPortAddress=127.0.0.2 \
    --set clientPort=2183 &
  listener=$!
  quoll ls / --server 127.0.0.2:2183 --timeout 60s
  configure_port 2183 127.0.0.1
  /usr/share/quoll/serve --check
  configure_port 2183
  fails /usr/share/quoll/serve --check
  stop_listener

  configure_port 2182
  starts
  configure_port 2181
  touch /var/lib/quoll/start-empty
  systemctl restart quoll
  quoll create /own
  rm /var/lib/quoll/start-empty
  systemctl restart quoll
  quoll stat /own
}
