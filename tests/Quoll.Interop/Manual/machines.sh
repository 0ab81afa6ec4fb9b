# shellcheck shell=bash
# The machines zk1 to zk5 of the manual. Each has its own systemd, network, configuration and data, and they share all
# other files. A scene runs on zk1, and the others are containers in it. Scripts stand for sudo, ssh and scp.
. tests/platforms/nspawn.sh
own_folders="/etc/quoll /var/lib/quoll /var/lib/zookeeper /srv /tmp"
program=artifacts/publish/Quoll.Cli/release/quoll

prepare_machines() {
  mkdir -p "${program%/*}"
  mv /mnt/program "$program"
  rm -f /usr/bin/sudo /etc/zookeeper/conf/zoo.cfg
  cat > /usr/bin/sudo <<'END'
#!/bin/bash
unset QUOLL_SERVER QUOLL_CLIENT_CONFIGURATION
[ "$1" != -u ] || exec setpriv --reuid "$2" --regid "$2" --init-groups -- "${@:3}"
exec "$@"
END
  chmod +x /usr/bin/sudo
  echo 'APT::Get::Assume-Yes "true";' > /etc/apt/apt.conf.d/yes
  rm -rf /var/lib/apt/lists/*_* /var/lib/man-db/auto-update # they only slow apt down
  prepare_network
}

prepare_network() {
  # After SIGTERM to its process group, nsenter must still wait for the command to end.
  install /dev/stdin /usr/bin/ssh <<'END'
#!/bin/bash
trap '' TERM
[ "$1" != -t ] || shift
exec nsenter --target="$(< "/machines/$1/pid")" --all --wdns="${remote_home:-$PWD}" \
  env --default-signal=TERM "${@:2}"
END
  # It copies only from this machine's /mnt, which all machines share.
  install /dev/stdin /usr/bin/scp <<'END'
#!/bin/bash -e
[ "$1" != -r ] || { recursive=-r; shift; }
[ $# = 2 ]
exec ssh "${2%%:*}" cp $recursive "$(realpath "$1")" "./${2#*:}"
END
  # After an upgrade of the shared files, the needrestart of zk1 would reboot the other machines.
  install -D --mode=644 /dev/stdin /etc/needrestart/conf.d/machines.conf <<'END'
$nrconf{blacklist_rc} = [qr(^zk)];
END
  echo 127.0.0.1 localhost > /etc/hosts
  for id in 1 2 3 4 5; do echo "10.0.0.$id zk$id.example.com zk$id"; done >> /etc/hosts
  ip link add lan address 02:00:00:00:00:01 up type bridge
  ip address add 10.0.0.1/24 dev lan
}

# The files of the Debian package, without the time that its build and its installation take.
install_files() {
  install "$program" /usr/bin
  install -D packaging/service/serve /usr/share/quoll/serve
  cp packaging/service/units/* /usr/lib/systemd/system
  getent passwd quoll || useradd --system --user-group quoll
  install -d -o quoll -g quoll -m 750 /var/backups/quoll
}

# Usage: boot ID
# The machine boots only as far as basic.target, or it would start the services that were enabled on another.
boot() {
  local name=zk$1 folder binds=(--bind=/mnt)
  for folder in $own_folders; do binds+=("--bind=/machines/$name$folder:$folder"); done
  mount --mkdir --bind --make-private / "/run/$name"
  systemd-run --quiet --unit="$name" --property=Delegate=yes --property=StandardOutput=null \
    --property=StandardError=journal "${nspawn[@]}" --directory="/run/$name" "${binds[@]}" \
    --network-bridge=lan systemd.unit=basic.target
  await_boot "$(systemctl show --value --property=MainPID "$name")" > "/machines/$name/pid"
  ssh "$name" ip address add "10.0.0.$1/24" dev host0
  ssh "$name" ip link set host0 up
}

# Usage: has_logged PATTERN [OPTION OF JOURNALCTL...]
has_logged() { journalctl --identifier={serve,quoll} --output=cat "${@:2}" | grep -- "$1"; }

print_journals() {
  local home
  journalctl --lines=25 --no-pager
  for home in /machines/zk[2-5]; do ssh "${home##*/}" journalctl --lines=15 --no-pager; done
}

# Usage: machines ID...
machines() {
  local id home folder
  [ -d /machines ] || install_files
  for id; do
    home=/machines/zk$id
    for folder in $own_folders; do mkdir -p "$folder" "$home$folder"; done
    install -d -o quoll -g quoll -m 750 "$home/var/lib/quoll"
    install -m 644 packaging/service/zoo.cfg "$home/etc/quoll"
    chmod 1777 "$home/tmp"
    if [ "$id" = 1 ]; then
      echo 1 > "$home/pid"
      for folder in $own_folders; do mount --bind "$home$folder" "$folder"; done
    elif [ ! -e "$home/pid" ]; then
      boot "$id"
    fi
  done
}

# Usage: erase ID... Stops the servers, and leaves their machines without configuration and data.
erase() {
  local id
  for id; do
    ssh "zk$id" sh -ec 'systemctl stop quoll; systemctl reset-failed; rm -r /etc/quoll/* /var/lib/quoll/*'
  done
}

standalone() {
  machines 1
  systemctl start quoll
}

lines_of() {
  local id
  for id in $(printf '%s\n' "$@" | sort -u); do echo "server.$id=zk$id:2888:3888;2181"; done
}

# Starts a server that knows itself and the servers 1 to 3. The password of its superuser is PASSWORD.
member() {
  [ -e "/machines/zk$1/pid" ] || machines "$1"
  echo "$1" > "/machines/zk$1/var/lib/quoll/myid"
  {
    grep -v ^clientPortAddress packaging/service/zoo.cfg
    lines_of 1 2 3 "$1"
    echo reconfigEnabled=true
    echo "DigestAuthenticationProvider.superDigest=super:$(printf super:PASSWORD | openssl sha1 -binary | base64)"
  } > "/machines/zk$1/etc/quoll/zoo.cfg"
  ssh "zk$1" systemctl start quoll
}

# Starts three servers without TLS that have the znode /kept.
ensemble() {
  for id in 1 2 3; do member "$id"; done
  serves zk1 zk2 zk3
  quoll create /kept yes
}

# Usage: have_kept MACHINE...
have_kept() {
  local server
  serves "$@"
  for server; do eventually quoll stat /kept --server "$server"; done
}
