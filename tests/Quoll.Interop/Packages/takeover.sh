# shellcheck shell=bash
# Scenarios for packaging/deb/take-over. DebianPackageTests runs each in a copy of the machine.
[ -e /etc/disposable-copy ] ||
  { echo "This script changes /etc and /var, and must run in a copy of the machine." >&2; exit 2; }
set -eE -o pipefail
trap 'echo "line $LINENO: $BASH_COMMAND" >&2; journalctl --lines=25 >&2; cat /tmp/*.log >&2' ERR
conf=/etc/zookeeper/conf
dpkg --install artifacts/package/*.deb
rm -rf /var/lib/zookeeper/version-2

# Usage: refuses TEXT [OPTION...]
refuses() {
  if /usr/share/quoll/take-over "${@:2}" &> /tmp/refusal.log; then return 1; fi
  grep -F -- "$1" /tmp/refusal.log
}

purge_and_restart() {
  dpkg --purge --force-depends --no-triggers zookeeper
  rm -rf /etc/zookeeper /srv/old
  [ ! -e /var/lib/zookeeper ]
  systemctl restart quoll
  [ "$(ps -C quoll -o user=)" = quoll ]
  [ "$(quoll get /kept --timeout 60s "$@")" = yes ]
  systemctl start quoll-backup.service
  quoll backup verify /var/backups/quoll
}

# A member with a linked myid, a dynamic file, its own log directory, and authentication by flags and a private file.
prepare_apache() {
  install -d -o zookeeper -m 700 /srv/old
  echo 7 > $conf/myid
  echo 'server.7=127.0.0.1:2888:3888;2181' > $conf/zoo.cfg.dynamic.100000000
  printf '%s\r\n' 'dataDir = /var/lib/zookeeper/' dataLogDir:/srv/old/logs tickTime=2000 initLimit=10 syncLimit=5 \
    standaloneEnabled=false admin.enableServer=false preAllocSize=64 'sessionSecretFile=/var/lib/zookeeper/a secret' \
    authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider \
    dynamicConfigFile=/etc/zookeeper/conf_example/zoo.cfg.dynamic.100000000 > $conf/zoo.cfg
  echo 0123456789abcdef > '/var/lib/zookeeper/a secret'
  echo 'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_bob="hush"; };' > '/srv/old/a jaas'
  flags='"-Djava.security.auth.login.config=/srv/old/a jaas" -Dzookeeper.sessionRequireClientSASLAuth=true'
  local java='java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp /usr/share/java/zookeeper.jar'
  printf '%s\n' '[Service]' Type=simple User=zookeeper \
    "ExecStart=$java $flags org.apache.zookeeper.server.quorum.QuorumPeerMain $conf/zoo.cfg" \
    '[Install]' WantedBy=multi-user.target > /usr/lib/systemd/system/zookeeper.service
  systemctl enable --now zookeeper
}

from_apache() {
  local login=(--auth sasl:bob:hush)
  prepare_apache
  quoll create /kept yes --timeout 60s "${login[@]}"
  refuses 'would delete' --data-dir /var/lib/zookeeper/new

  # With this setting, stopping the service leaves the server running.
  install -D -m 644 <(printf '[Service]\nKillMode=none\n') /run/systemd/system/zookeeper.service.d/stay.conf
  systemctl daemon-reload
  local survivor
  survivor=$(systemctl show --value --property=MainPID zookeeper)
  systemctl stop zookeeper
  refuses 'still running'
  kill "$survivor"
  tail --pid="$survivor" --follow --sleep-interval=0.1 /dev/null
  refuses 'zookeeper.service sets -Djava.security.auth.login.config'
  rm -r /run/systemd/system/zookeeper.service.d
  systemctl daemon-reload
  systemctl start zookeeper
  quoll stat /kept --timeout 60s "${login[@]}"

  # Quoll rejects this key, so Apache's server must come back.
  echo ssl.context.supplier.class=Own >> $conf/zoo.cfg
  refuses 'was undone'
  grep 'did not start' /tmp/refusal.log
  [ -z "$(dpkg --verify quoll | grep /etc/)" ]
  systemctl is-enabled zookeeper
  quoll create /later --timeout 60s "${login[@]}"
  sed -i /supplier/d $conf/zoo.cfg

  /usr/share/quoll/take-over --data-log-dir /srv/new
  [ -z "$(pgrep -x java || true)" ]
  [ "$(systemctl is-enabled zookeeper quoll | xargs)" = 'disabled enabled' ]
  [ "$(stat --format='%G %a' '/etc/quoll/files/srv/old/a jaas')" = 'quoll 640' ]
  ls /srv/new/version-2/log.*
  systemctl stop quoll
  refuses 'exists already'
  refuses 'has its own data' --data-dir /srv/other
  purge_and_restart "${login[@]}"
  quoll stat /later "${login[@]}"
  if quoll get /kept --timeout 1s; then return 1; fi
}

# The manual of 0.2.1000 ran Quoll on the old package's files. That must survive an upgrade, and can be taken over.
from_drop_in_files() {
  printf 'dataDir=/var/lib/zookeeper\nclientPort=2181\n' > $conf/zoo.cfg
  mkdir -p /etc/systemd/system/quoll{,-backup}.service.d
  printf '%s\n' '[Service]' User=zookeeper ExecStart= "ExecStart=/usr/bin/quoll serve $conf/zoo.cfg" \
    ExecReload= "ExecReload=/usr/bin/quoll reload $conf/zoo.cfg" > /etc/systemd/system/quoll.service.d/override.conf
  printf '[Service]\nUser=zookeeper\n' > /etc/systemd/system/quoll-backup.service.d/user.conf
  echo CONFIG=$conf/zoo.cfg >> /etc/default/quoll-backup
  chown -R zookeeper: /var/backups/quoll
  systemctl daemon-reload
  systemctl start quoll
  quoll create /kept yes
  dpkg --install artifacts/package/*.deb
  systemctl restart quoll
  [ "$(quoll get /kept)" = yes ]
  systemctl start quoll-backup.service
  [ "$(quoll get /kept --at 0x2 --data /var/backups/quoll)" = yes ]

  /usr/share/quoll/take-over
  purge_and_restart
}
