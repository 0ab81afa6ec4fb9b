# shellcheck shell=bash
# The scenarios of the Debian package. run.sh starts the one named $1 on the machine zk1, which has the package in
# ./new, and that of the last release in ./old.
set -e
. /mnt/quoll/tests/Quoll.Interop/Manual/steps.sh
. tests/Quoll.Interop/Manual/scenes/checklist.sh
. tests/Quoll.Interop/Manual/scenes/security.sh
. tests/Quoll.Interop/Manual/scenes/upgrade.sh
. tests/platforms/package/archive.sh
. tests/platforms/package/migration.sh
. tests/platforms/package/root.sh
. tests/platforms/package/takeover.sh
export DEBIAN_FRONTEND=noninteractive NEEDRESTART_MODE=a
reboot_code=133

# Usage: follow PAGE [PAGE]. From now on, "run" finds only the blocks of these pages.
follow() { find /mnt/waiting -type f ! -name "$1.md:*" ! -name "${2:-$1}.md:*" -delete; }

property() { systemctl show --value --property="$1" quoll; }

has_property() { [ "$(property "$1")" = "$2" ]; }

configure() { printf '%s\n' "$@" >> /etc/quoll/zoo.cfg; }

# By default, systemd allows only five starts in ten seconds.
back_up() { systemctl reset-failed; systemctl start quoll-backup; }

# Usage: drop_in SERVICE SETTING...
drop_in() {
  printf '%s\n' '[Service]' "${@:2}" | install -D --mode=644 /dev/stdin "/etc/systemd/system/$1.service.d/own.conf"
  systemctl daemon-reload
}

# The scenario starts again after the boot.
reboot_machine() {
  touch /root/rebooted
  trap - EXIT
  exit $reboot_code
}

start_writer() {
  touch /mnt/confirmed
  python3 tests/platforms/package/writer.py "$1" >> /mnt/confirmed &
  writer=$!
  await_writes
}

await_writes() { eventually awk "END { exit NR < $(wc -l < /mnt/confirmed) + 50 }" /mnt/confirmed; }

check_writer() {
  await_writes
  kill "$writer"
  wait "$writer"
}

scenario_installation() {
  [ ! -e /root/rebooted ] || { after_reboot; return; }
  follow install
  run 'apt install'
  run 'quoll health'
  run 'enable --now quoll-backup.timer'
  [ "$(quoll --version | cut -d+ -f1)" = "$(dpkg-query --show --showformat='${Version}' quoll)" ]
  systemd-analyze security --offline=true --threshold=25 quoll.service | tail -n 1
  grep -P '^Seccomp:\t2' "/proc/$(property MainPID)/status"
  quoll create /kept yes
  reboot_machine
}

after_reboot() {
  quoll get /kept | shows yes
  systemctl is-active quoll-backup.timer

  apt-get remove quoll
  fails systemctl is-active quoll quoll-backup.timer
  apt-get install ./new/*.deb
  quoll get /kept | shows yes
  systemctl is-active quoll-backup.timer
  systemctl start quoll-backup

  # An upgrade starts nothing that was stopped, and a reinstallation nothing that was disabled.
  systemctl stop quoll quoll-backup.timer
  dpkg --install new/*.deb
  fails systemctl is-active quoll quoll-backup.timer
  systemctl disable quoll quoll-backup.timer
  dpkg --remove quoll
  dpkg --install new/*.deb
  fails systemctl is-active quoll quoll-backup.timer

  quoll backup verify /var/backups/quoll
  apt-get purge quoll
  for path in /var/log/quoll /etc/quoll /etc/needrestart/conf.d/quoll.conf; do [ ! -e $path ]; done
  ls /var/lib/quoll/version-2/snapshot.*
  [ -n "$(ls /var/backups/quoll)" ]
}

scenario_supervision() {
  dpkg --install new/*.deb
  eventually sh -c 'systemctl status quoll | grep "Status:.*standalone"'
  configure noSuchKey=1 maxClientCnxns=7
  systemctl reload quoll
  configure tickTime=soon
  fails systemctl reload quoll
  fails systemctl restart quoll
  has_property ActiveState failed
  has_property ExecMainStatus 2
  eventually has_logged '^quoll: .*tickTime=soon' --priority=err
  eventually has_logged '^warn: .*noSuchKey' --priority=warning..warning
  fails has_logged info: --priority=notice
  journalctl --identifier=serve | shows noSuchKey

  # A log file keeps its times, although the server inherits the journal's variable.
  systemd-run --quiet sh -c 'quoll serve /etc/quoll/zoo.cfg > /tmp/own.log'
  eventually grep '^[0-9-]* [0-9:.]*Z warn: ' /tmp/own.log

  sed -i /soon/d /etc/quoll/zoo.cfg
  drop_in quoll WatchdogSec=5 TimeoutAbortSec=1 LimitCORE=0
  systemctl restart quoll
  kill -STOP "$(property MainPID)"
  eventually has_property NRestarts 1
  serves localhost
}

scenario_late_names() {
  dpkg --install new/*.deb
  echo 1 > /var/lib/quoll/myid
  for setting in {clientPortAddress,metricsProvider.httpHost}=late 'server.1=zk1:2888:3888;late:2181'; do
    echo 127.0.0.1 localhost zk1 > /etc/hosts
    grep -v 127.0.0.1 packaging/service/zoo.cfg > /etc/quoll/zoo.cfg
    configure "$setting"
    fails systemctl restart quoll
    echo 127.0.0.1 late >> /etc/hosts
    serves late
  done

  # Outside that unit, the server waits for a while, and then ends as for any invalid setting.
  systemctl stop quoll
  quoll serve --set clientPortAddress=later 2> /tmp/errors &
  eventually grep 'the DNS lookup of later got no answer' /tmp/errors
  echo 127.0.0.1 later >> /etc/hosts
  serves later
  NOTIFY_SOCKET=/tmp/notify quoll serve --set clientPortAddress=never || status=$?
  [ "$status" = 2 ]
}

scenario_backup_by_root() {
  dpkg --install old/*.deb
  quoll create -s /a
  quoll backup /var/backups/quoll --data /etc/quoll/zoo.cfg
  dpkg --install new/*.deb
  install -d --group=quoll --mode=770 /srv/shared
  for target in /var/backups/quoll /srv/shared /srv/new/folder/; do
    echo "TARGET=$target" > /etc/default/quoll-backup
    [ $target != /srv/shared ] || back_up
    quoll create -s /a
    quoll backup $target --data /etc/quoll/zoo.cfg --keep 30d
    quoll create -s /a
    back_up
    sudo -u quoll quoll backup verify $target
  done
  for owner in root nobody; do
    install -d --owner=$owner /srv/$owner
    quoll backup /srv/$owner --data /etc/quoll/zoo.cfg
    [ "$(stat --format='%U %a' /srv/$owner/* | sort -u)" = 'root 600' ]
  done

  echo TARGET=/srv/root > /etc/default/quoll-backup
  fails back_up
  eventually has_logged /srv/root --priority=err
}

# The sandbox must allow what worked with the last release's units.
scenario_own_settings() {
  dpkg --install old/*.deb
  local targets=(/home/backups /tmp/backups /usr/local/backups)
  install -d --owner=quoll --mode=700 /tmp/data /dev/shm/logs /opt/keys /srv/audit "${targets[@]}"
  sudo -u quoll openssl req -x509 -newkey rsa -nodes -subj /CN=zk1 -addext subjectAltName=DNS:zk1 \
    -keyout /opt/keys/zk1.pem -out /opt/keys/zk1.pem
  printf '%s\n' ssl.{key,trust}Store.location=/opt/keys/zk1.pem | tee /etc/quoll/zoo.cfg > client.cfg
  echo client.secure=true >> client.cfg
  configure dataDir=/tmp/data dataLogDir=/dev/shm/logs clientPort=81 secureClientPort=443 \
    audit.enable=true audit.file=/srv/audit/log
  drop_in quoll AmbientCapabilities=CAP_NET_BIND_SERVICE
  for version in old new; do
    dpkg --install $version/*.deb
    use_own_settings $version
  done
  for unit in quoll quoll-backup; do drop_in $unit User=root; done
  use_own_settings root

  mkdir /srv/disk
  drop_in quoll-backup User=root 'ExecStartPre=mount -t tmpfs tmpfs /srv/disk'
  echo TARGET=/srv/disk > /etc/default/quoll-backup
  back_up
  mountpoint /srv/disk
  quoll backup verify /srv/disk
}

use_own_settings() {
  systemctl restart quoll
  systemctl reload quoll
  quoll create "/$1" yes --server zk1:443 --client-configuration client.cfg
  eventually grep "znode=/$1" /srv/audit/log
  for target in "${targets[@]}"; do
    echo "TARGET=$target" > /etc/default/quoll-backup
    back_up
    sudo -u quoll quoll backup verify "$target"
  done
}

scenario_s3() {
  dpkg --install new/*.deb
  mkdir -p /srv/minio/bucket
  MINIO_ROOT_USER=quoll MINIO_ROOT_PASSWORD=password MINIO_UPDATE=off MINIO_BROWSER=off MINIO_CI_CD=on \
    /mnt/minio server --quiet --address 127.0.0.1:9000 /srv/minio &
  eventually curl --fail http://127.0.0.1:9000/minio/health/cluster
  local settings=(TARGET=s3://bucket/quoll AWS_ENDPOINT_URL=http://localhost:9000 AWS_REGION=us-east-1
    AWS_ACCESS_KEY_ID=quoll AWS_SECRET_ACCESS_KEY=password AWS_EC2_METADATA_DISABLED=true)
  printf '%s\n' "${settings[@]}" | install --mode=600 /dev/stdin /etc/default/quoll-backup
  quoll create /kept yes
  systemctl start quoll-backup
  env "${settings[@]}" quoll get /kept --at 0x2 --data s3://bucket/quoll | shows yes
}

# Usage: share_package FOLDER. Installs the package for all machines, and starts none of its servers.
share_package() {
  dpkg --install "$1"/*.deb
  systemctl stop quoll
  prepare_network
  mkdir /machines
}

# Usage: ensemble_runs FOLDER
ensemble_runs() {
  local version
  version=$(dpkg-deb --field "$1"/*.deb Version)
  have_kept zk1 zk2 zk3
  for id in 1 2 3; do ssh "zk$id" curl --silent localhost:7000/metrics | grep "^quoll_info.*$version"; done
}

# The machines share the installed files, but dpkg tells only the systemd of zk1.
reload_units() { for host in zk2 zk3; do ssh $host systemctl daemon-reload; done; }

scenario_upgrade() {
  follow upgrade
  share_package old
  ensemble
  keep_program_on_workstation
  export QUOLL_SERVER=zk1:2181,zk2:2181,zk3:2181
  start_writer zk1,zk2,zk3
  local process
  process=$(property MainPID)
  run quoll-backup
  run new/ | shows 'still runs the version before'
  needrestart -l -r a 2>&1 | grep -A 5 'being deferred' | shows quoll.service
  has_property MainPID "$process"
  reload_units
  roll zk1 zk2 zk3
  ensemble_runs new
  await_writes
  systemctl start quoll-backup
  quoll backup verify /var/backups/quoll

  run old/
  reload_units
  roll zk1 zk2 zk3
  ensemble_runs old
  quoll status --all
  check_writer
}

# The production checklist, and then Kerberos for clients and between the servers.
scenario_secure_ensemble() {
  follow checklist
  share_package new
  scene_checklist
  start_realm
  sed s/127.0.0.1/zk1/ krb5.conf > /etc/krb5.conf
  # All keys come first: ktadd replaces the key of addprinc, for which a restarted server might already hold a ticket.
  for host in zk1 zk2 zk3; do
    kadmin.local addprinc -randkey "zookeeper/$host.example.com"
    kadmin.local ktadd -k "/machines/$host/etc/quoll/zookeeper.keytab" "zookeeper/$host.example.com"
  done
  for host in zk1 zk2 zk3; do
    local folder=/machines/$host/etc/quoll
    chown quoll "$folder/zookeeper.keytab"
    for section in Server QuorumServer QuorumLearner; do
      sample security zookeeper.keytab | sed "s/^Server/$section/; s/zk1/$host/"
    done > "$folder/jaas.conf"
    printf '%s\n' java.security.auth.login.config=/etc/quoll/jaas.conf \
      authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider \
      quorum.auth.{enable,learnerRequire,serverRequire}Sasl=true kerberos.canonicalizeHostNames=true \
      quorum.auth.kerberos.servicePrincipal=zookeeper/_HOST >> "$folder/zoo.cfg"
    ssh $host systemctl restart quoll
  done
  serves zk{1,2,3}:2281
  kinit alice <<< secret
  for host in zk1 zk2 zk3; do
    quoll whoami --server $host:2281 --auth kerberos | shows alice@EXAMPLE.COM
    quoll create /$host --server $host:2281
  done
}

"scenario_$1"
