# shellcheck shell=bash
# A scene for each page with commands. It does what the page's sentences tell the reader to do, and runs each block,
# which it names by a part of its text. stage.sh and machines.sh have the functions.

trial() {
  begin 'serve --ensemble 3'
  serves 127.0.0.1:{2181,2182,2183}
  run 'quoll create' | shows 'Created /greeting'
}

scene_README() {
  install_files
  trial
  end
}

scene_tour() {
  run 'export PATH'
  trial
  PATH=$PATH:/usr/share/zookeeper/bin run zkCli.sh
  python3 "$(take kazoo)" | shows from-java
  end
}

scene_install() {
  COMPRESSION=0 run 'apt install' | shows standalone
  systemctl stop quoll
  printf 'dataDir=/var/lib/zookeeper\nclientPort=2182\n' > /etc/zookeeper/conf/zoo.cfg
  run User=zookeeper
  systemctl start quoll
  serves zk1:2182
}

# Usage: exchange TEXT COMMAND... Runs a block with quoll replace, and the command on each machine that it names.
exchange() {
  local step host output
  output=$(mktemp)
  begin "$1" 2> >(tee "$output")
  for step in 1 2 3; do
    eventually grep "^$step of 3: stop" "$output"
    host=$(grep -oP "^$step of 3: stop \Kzk." "$output")
    kill -- "-${group_of[$host]}"
    eventually grep "^$host.* has stopped" "$output"
    wait "${group_of[$host]}" || [ $? = 143 ] # Java's exit code after SIGTERM
    launch "$host" "${@:2}"
  done
  wait "$begun"
  have_kept zk1 zk2 zk3
}

launch() {
  setsid ssh "$@" &>> "/machines/$1/tmp/server.log" &
  group_of[$1]=$!
}

scene_migration() {
  local -A group_of
  local apache=(sudo -u zookeeper java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp /usr/share/java/zookeeper.jar
    org.apache.zookeeper.server.quorum.QuorumPeerMain /etc/zookeeper/conf/zoo.cfg)
  machines 1 2 3
  printf '%s\n' dataDir=/var/lib/zookeeper tickTime=2000 initLimit=10 syncLimit=5 admin.enableServer=false \
    "$(lines_of 1 2 3)" > /etc/zookeeper/conf/zoo.cfg
  cd /
  for id in 1 2 3; do
    ssh "zk$id" sh -ec "echo $id > /var/lib/zookeeper/myid; chown zookeeper /var/lib/zookeeper"
    launch "zk$id" "${apache[@]}"
  done
  serves zk1 zk2 zk3
  quoll create /kept yes
  exchange 'replace --server' bash -ec "trap : TERM; . $(take 'quoll serve')"
  exchange '--to apache' "${apache[@]}"
}

scene_backups() {
  ensemble
  quoll create -p /app/config first
  run 'backup /backups'
  run 'backup verify'
  quoll delete /kept
  run '--to restored'
  run before-restore
  repeat_on zk2
  repeat_on zk3
  for id in 1 2 3; do ssh "zk$id" systemctl start quoll; done
  have_kept zk1 zk2 zk3

  local before
  before=$(quoll set -s /app/config second | sed -n 's/^mZxid = //p')
  quoll deleteall --yes /app
  run 'quoll history' | shows "$before"
  MOMENT=$before confirm '--subtree /app'
  quoll get /app/config | shows second
}

scene_change_members() {
  ensemble
  run 'quoll status'
  member 4
  member 5
  run 'quoll reconfig'
  have_kept zk1 zk4 zk5
  [ "$(quoll config | grep -oP '^server\.\K.' | xargs)" = '1 4 5' ]
}

scene_clickhouse() {
  machines 1
  sample clickhouse clickHouseExtensions >> /etc/quoll/zoo.cfg
  systemctl start quoll
  run 'quoll stat'
}

scene_configuration() {
  machines 1
  cd /
  begin 'quoll serve'
  serves localhost
  echo maxCnxns=50 >> /etc/quoll/zoo.cfg
  run 'quoll reload' | shows '1 changed'
  end
}

scene_ensembles() {
  machines 1 2 3
  for id in 1 2 3; do ssh "zk$id" systemctl start quoll; done
  run myid
  for id in 2 3; do
    sed -i "s/^echo . /echo $id /" "$block"
    repeat_on "zk$id"
  done
  serves zk1 zk2 zk3
  quoll create /kept yes
  have_kept zk2 zk3
}

scene_locks() {
  standalone
  quoll lock /jobs/report -- bash -e "$(take 'quoll locks')" | shows '/jobs/report: lock, held'
}

scene_logs() {
  standalone
  run logLevel
  quoll ls /
  eventually grep 'session .* created' /tmp/quoll.service.log
}

scene_memory() {
  standalone
  eventually curl http://127.0.0.1:8080
  run tree_size | shows tree_size_limit_bytes
}

scene_monitoring() {
  machines 1
  sample monitoring metricsProvider >> /etc/quoll/zoo.cfg
  systemctl start quoll
  run 'quoll top'
  eventually curl --fail http://zk1:7000/metrics
}

scene_rate_limit() {
  standalone
  run rateLimit | shows '0 -> 500'
}

scene_recovery() {
  ensemble
  run /damaged
  have_kept zk1 zk2 zk3
  run 'quoll rejoin'
  have_kept zk1
  ssh zk2 systemctl stop quoll
  ssh zk3 systemctl stop quoll
  run standaloneEnabled
  have_kept zk1
  quoll set /kept alone
}

scene_restarts() {
  ensemble
  quoll leader 3 --auth digest:super:PASSWORD
  run --can-stop
  have_kept zk1 zk2 zk3
  run 'quoll leader'
  quoll status --server zk2 | shows leader
  serves zk1 zk2 zk3
  run 'quoll balance'
}

start_realm() {
  export KRB5_CONFIG=$PWD/krb5.conf KRB5_KDC_PROFILE=$PWD/krb5.conf
  printf '%s\n' '[libdefaults]' 'default_realm = EXAMPLE.COM' 'dns_lookup_kdc = false' '[realms]' 'EXAMPLE.COM = {' \
    'kdc = 127.0.0.1' 'database_name = /tmp/principals' 'key_stash_file = /tmp/stash' '}' > krb5.conf
  kdb5_util create -s -P test
  mkdir -p /etc/app
  kadmin.local addprinc -pw secret alice
  kadmin.local addprinc -randkey app
  kadmin.local ktadd -k /etc/app/app.keytab app
  krb5kdc
}

scene_security() {
  standalone
  run superDigest
  quoll create /closed secret ip:10.0.0.9:r
  quoll get /closed --auth digest:super:PASSWORD
  systemctl stop quoll

  begin session-secret
  serves localhost
  end

  sample security user_bob > jaas.conf
  begin jaas.conf
  serves localhost
  run sasl:bob | shows 'sasl: bob'
  end

  start_realm
  run addprinc
  mv zookeeper.keytab /etc/quoll
  sample security zookeeper.keytab > jaas.conf
  sample security app.keytab > client.jaas
  quoll serve --set java.security.auth.login.config=jaas.conf --set clientPortAddress=zk1 \
    --set authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider &
  serves zk1
  kinit alice <<< secret
  run '--auth kerberos' | shows alice@EXAMPLE.COM
  run client.jaas | shows app@EXAMPLE.COM
}

scene_tls() {
  install_files
  begin 'issue server'
  serves localhost
  run whoami | shows 'x509: CN=alice'
  end
}

scene_troubleshooting() {
  ensemble
  run 'quoll doctor'
}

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

# The blocks of all pages that follow <!-- nightly -->. They share one build, and the machine's network.
scene_nightly() {
  unset DOTNET_TC_CallCounting
  while grep -qxF 'dotnet publish -c Release src/Quoll.Cli' /mnt/waiting/*; do
    . "$(take 'dotnet publish -c Release src/Quoll.Cli' --line-regexp)"
  done
  install "$program" /usr/bin
  run packaging/image/build.sh
  tar --list --file "$image" | shows index.json
  (run quoll-feed; sample tour DistributedLock > Program.cs)

  # Servers get a network of their own, where nothing can be downloaded.
  dotnet restore src/Quoll.Cli -p:Configuration=Release
  unshare --net bash -e -o pipefail -c "$(declare -f); ip link set lo up; hold_a_lock"

  run 'dotnet tool install'
  ~/.dotnet/tools/quoll --version
  run --self-contained
  run x86-64-v3
  "$program" --version
}

hold_a_lock() {
  begin '-- serve'
  until quoll health --ready &> /dev/null; do
    kill -0 "$begun"
    sleep 1
  done
  cd ../hold-a-lock
  run 'dotnet run' | shows 'is ours'
}
