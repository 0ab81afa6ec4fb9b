# shellcheck shell=bash
# The machines zk1 to zk5 of the manual. Each has its own network namespace, configuration and data. A scene runs on
# zk1. Scripts stand for sudo, ssh and systemd.
own_folders="/etc/quoll /var/lib/quoll /var/lib/zookeeper /run /tmp"
program=artifacts/publish/Quoll.Cli/release/quoll

prepare_machines() {
  unset http_proxy https_proxy HTTP_PROXY HTTPS_PROXY
  export PATH=/usr/sbin:/usr/bin
  mkdir -p "${program%/*}" /run/systemd/system
  mv /mnt/program "$program"
  mv /usr/bin/systemctl /usr/bin/systemctl.real
  install tests/Quoll.Interop/Packages/systemctl.py /usr/bin/systemctl
  rm -f /usr/sbin/policy-rc.d /usr/bin/{sudo,ssh} /etc/{hosts,resolv.conf} /etc/zookeeper/conf/zoo.cfg
  cat > /usr/bin/sudo <<'END'
#!/bin/bash
unset QUOLL_SERVER QUOLL_CLIENT_CONFIGURATION
[ "$1" != -u ] || exec setpriv --reuid "$2" --regid "$2" --init-groups -- "${@:3}"
exec "$@"
END
  cat > /usr/bin/ssh <<END
#!/bin/bash
exec nsenter --net="/machines/\$1/net" unshare --mount --uts bash -ec \\
  'hostname "\$0"
  for folder in $own_folders; do mount --bind "/machines/\$0\$folder" "\$folder"; done; exec "\$@"' "\$@"
END
  chmod +x /usr/bin/{sudo,ssh}
  echo 'APT::Get::Assume-Yes "true";' > /etc/apt/apt.conf.d/yes
  rm -rf /var/lib/apt/lists/*_* /var/lib/man-db/auto-update # they only slow apt down
  mount -t devpts devpts /dev/pts
  hostname zk1
  echo 127.0.0.1 localhost > /etc/hosts
  for id in 1 2 3 4 5; do echo "10.0.0.$id zk$id.example.com zk$id"; done >> /etc/hosts
  ip link add lan address 02:00:00:00:00:01 up type bridge
  ip address add 10.0.0.1/24 dev lan
}

# The files of the Debian package, without the time that its build and its installation take.
install_files() {
  install "$program" /usr/bin
  install -D packaging/deb/serve /usr/share/quoll/serve
  cp packaging/deb/units/* /usr/lib/systemd/system
  getent passwd quoll || useradd --system --user-group quoll
  install -d -o quoll -g quoll -m 750 /var/backups/quoll
}

# Usage: machines ID...
machines() {
  local id home folder
  [ -d /machines ] || install_files
  for id; do
    home=/machines/zk$id
    for folder in $own_folders; do mkdir -p "$folder" "$home$folder"; done
    install -d -o quoll -g quoll -m 750 "$home/var/lib/quoll"
    install -m 644 packaging/deb/zoo.cfg "$home/etc/quoll"
    chmod 1777 "$home/tmp"
    touch "$home/net"
    if [ "$id" = 1 ]; then
      mount --bind /proc/1/ns/net "$home/net"
      for folder in $own_folders; do mount --bind "$home$folder" "$folder"; done
    else
      unshare --net="$home/net" sh -ec "ip link set lo up; ip link add eth0 type veth peer name zk$id netns 1
        ip address add 10.0.0.$id/24 dev eth0; ip link set eth0 up"
      ip link set "zk$id" master lan up
    fi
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
  machines "$1"
  echo "$1" > "/machines/zk$1/var/lib/quoll/myid"
  {
    grep -v ^clientPortAddress packaging/deb/zoo.cfg
    lines_of 1 2 3 "$1"
    echo "reconfigEnabled=${reconfig:-true}"
    echo "DigestAuthenticationProvider.superDigest=super:$(printf super:PASSWORD | openssl sha1 -binary | base64)"
  } > "/machines/zk$1/etc/quoll/zoo.cfg"
  ssh "zk$1" systemctl start quoll
}

# Starts three servers that have the znode /kept. With reconfig=false, their files decide who the members are.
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
