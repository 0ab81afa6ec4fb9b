# shellcheck shell=bash
# The scenarios in which Quoll replaces Debian's ZooKeeper. They are part of scenarios.sh.
take_over=/usr/share/quoll/take-over
old_folder=/etc/zookeeper/conf

install_apache() {
  dpkg --install /debs/zookeeper_*.deb
  sed -i 's#^dataDir=.*#dataDir=/var/lib/zookeeper#' $old_folder/zoo.cfg
  echo 1 > $old_folder/myid
  dpkg --install /debs/zookeeperd_*.deb
  systemctl start zookeeper
}

# Usage: application NAME RELATION SERVICE
application() {
  printf '%s\n' '[Unit]' {"$2",After}="$3.service" '[Service]' 'ExecStart=sleep infinity' \
    '[Install]' WantedBy=multi-user.target > "/etc/systemd/system/$1.service"
}

# Usage: served_by PROGRAM VALUE. Only that program runs, and /kept has that value.
served_by() {
  serves localhost
  [ "$(ps -C java,quoll -o comm=)" = "$1" ]
  [ "$(quoll get /kept)" = "$2" ]
}

states_of() { systemctl show --value --property=ActiveState "$@" | xargs; }

refuses_takeover() { fails $take_over "${@:2}" |& shows "$1"; }

discard_takeover() {
  systemctl disable --now quoll
  rm -r /var/lib/quoll/version-2
}

scenario_takeover() {
  follow install migration
  install_apache
  start_writer localhost
  run 'apt install' 2>&1 | shows 'The service is disabled'
  fails systemctl start quoll
  eventually has_logged '^Quoll does not start' --priority=err

  run take-over
  run 'quoll ls'
  fails pgrep -x java
  await_writes
  run before-quoll
  run 'start zookeeper'
  await_writes
  fails pgrep -x quoll

  rm -r /var/lib/quoll/version-2
  /usr/share/quoll/take-over
  await_writes
  apt-get purge zookeeper zookeeperd
  systemctl restart quoll
  systemctl start quoll-backup
  check_writer
}

scenario_takeover_dependents() {
  [ ! -e /root/rebooted ] || { dependents_after_reboot; return; }
  follow install migration
  install_apache
  dpkg --install new/*.deb
  application broker Requires zookeeper
  application consumer Requires broker
  application bound BindsTo zookeeper
  application idle Requires zookeeper
  systemctl enable --now broker consumer bound
  quoll create /kept before --timeout 120s

  # Quoll rejects this key, so the takeover is undone.
  echo ssl.context.supplier.class=Own >> $old_folder/zoo.cfg
  refuses_takeover 'was undone'
  sed -i /supplier/d $old_folder/zoo.cfg
  [ "$(states_of broker consumer bound idle)" = 'active active active inactive' ]
  fails systemctl is-enabled quoll
  served_by java before

  # The takeover calls sync after it has copied the data. An application starts at that moment.
  printf '#!/bin/sh\nsystemctl start broker\n' | install /dev/stdin /usr/sbin/sync
  refuses_takeover 'started the old server during the copy'
  rm /usr/sbin/sync

  $take_over |& shows 'warning: bound.service stopped'
  [ "$(states_of broker consumer bound idle)" = 'active active inactive inactive' ]
  quoll set /kept after
  reboot_machine
}

dependents_after_reboot() {
  [ "$(states_of broker consumer zookeeper)" = 'active active inactive' ]
  served_by quoll after
  systemctl stop quoll
  systemctl start idle
  /etc/init.d/zookeeper restart
  served_by quoll after

  # These commands of the manual are also those of the releases. They must start Apache's server, and not Quoll.
  run before-quoll
  run 'start zookeeper'
  systemctl restart broker
  served_by java after
  has_property ActiveState inactive

  discard_takeover
  $take_over
  dpkg --purge quoll
  [ -z "$(find /etc/systemd/system -name '*quoll*')" ]
  systemctl start zookeeper
  eventually pgrep -x java
}

# After a takeover by an earlier release, the old service may be disabled but not blocked.
scenario_takeover_by_release() {
  install_apache
  dpkg --install old/*.deb
  quoll create /kept before --timeout 120s
  $take_over
  rm -rf /etc/systemd/system/zookeeper.service.*
  quoll set /kept after
  dpkg --install new/*.deb
  sudo -u quoll quoll doctor /etc/quoll/zoo.cfg --offline | tee /tmp/before

  application broker Requires zookeeper
  systemctl disable --now quoll
  refuses_takeover 'is not enabled' --block-old-service
  systemctl enable quoll
  systemctl start broker
  refuses_takeover 'may have writes' --block-old-service
  systemctl stop zookeeper
  $take_over --block-old-service
  systemctl start broker
  served_by quoll after

  sudo -u quoll quoll doctor /etc/quoll/zoo.cfg --offline | tee /tmp/after
  fails grep take-over /tmp/after
  shows "$take_over --block-old-service" < /tmp/before
}

keeps_secret() {
  quoll get /secret --auth digest:ann:x | shows hush
  fails quoll get /secret
}

scenario_takeover_flags() {
  local open=-Dzookeeper.skipACL=yes digest script
  digest=$(printf 'the admin:x' | openssl sha1 -binary | base64)
  local superuser="-Dzookeeper.DigestAuthenticationProvider.superDigest='the admin:$digest'"
  drop_in zookeeper "Environment=\"JAVA_TOOL_OPTIONS=$superuser\""
  install_apache
  dpkg --install new/*.deb
  quoll create /secret hush auth::cdrwa --auth digest:ann:x --timeout 120s

  # The running server has the flag of the drop-in file, and none of these.
  echo "SERVER_JVMFLAGS=$open" | tee --append $old_folder/{java.env,zookeeper-env.sh,environment}
  $take_over | shows 'Did not copy java.env'
  keeps_secret
  quoll get /secret --auth 'digest:the admin:x' | shows hush
  discard_takeover

  # From here on, the old server is stopped.
  sed -i /skipACL/d $old_folder/environment
  for script in java.env zookeeper-env.sh; do
    refuses_takeover "$script sets -Dzookeeper.skipACL,"
    sed -i 's/^/# /' "$old_folder/$script"
  done
  refuses_takeover 'own.conf sets -Dzookeeper.DigestAuthenticationProvider.superDigest,'

  # Harmless flags, those of clients, and those that JAVA_OPTS repeats do not prevent the takeover.
  drop_in zookeeper Environment=JAVA_TOOL_OPTIONS=-Dzookeeper.admin.enableServer=false
  echo JAVA_OPTS=-Dzookeeper.admin.enableServer=false >> $old_folder/environment
  printf '%s\n' SERVER_JVMFLAGS=-Dzookeeper.extendedTypesEnabled=true \
    CLIENT_JVMFLAGS=-Dzookeeper.ssl.protocol=TLSv1.3 >> $old_folder/java.env
  $take_over
  keeps_secret
  quoll create -t 60000 /needs-extended-types
  discard_takeover

  # Quoll on the old files does read java.env.
  echo "SERVER_JVMFLAGS=$open" > $old_folder/java.env
  drop_in quoll User=zookeeper ExecStart= "ExecStart=/usr/bin/quoll serve $old_folder/zoo.cfg"
  application broker Requires quoll
  systemctl start broker
  quoll get /secret | shows hush
  $take_over
  quoll get /secret | shows hush
  systemctl is-active broker
}
