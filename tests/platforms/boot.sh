#!/bin/bash
# Boots systemd on a copy of a root directory, and runs a command there: cage.sh boot.sh ROOT FILES COMMAND...
# The command starts in /mnt, which shows the directory FILES. If it exits with 133, the machine reboots and runs it
# again. The copy is in memory, and vanishes at the end. Exit code 77 means that this machine cannot make the copy.
set -euo pipefail
shopt -s extglob
umask 022
[ $PPID = 1 ] || { echo "Run this script with cage.sh." >&2; exit 2; }
# shellcheck source=tests/platforms/nspawn.sh
. "$(dirname "$0")/nspawn.sh"
root=/run/copy/root

mkdir -p /run/copy/{changes,work,root}
mount --types overlay --options "lowerdir=$1,upperdir=/run/copy/changes,workdir=/run/copy/work" overlay $root || exit 77

# Of the original's services, only the journal starts.
rm -rf $root/etc/systemd/system/* $root/etc/rc?.d/* $root/var/log/journal $root/usr/sbin/policy-rc.d \
  $root/usr/lib/systemd/system/*.wants/!(systemd-journald*) $root/etc/{fstab,hostname,hosts,machine-id,resolv.conf} \
  $root/usr/lib/systemd/system-generators/!(systemd-sysv-generator)
echo 127.0.0.1 localhost zk1 > $root/etc/hosts
touch $root/etc/{machine-id,disposable-copy}

while true; do
  "${nspawn[@]}" --directory=$root --machine=zk1 --private-network --bind="$2:/mnt" systemd.unit=multi-user.target \
    < /dev/null &> /run/console &
  manager=$(await_boot $!) || { cat /run/console >&2; exit 1; }
  status=0
  nsenter --target="$manager" --all --wdns=/mnt env --ignore-environment PATH=/usr/sbin:/usr/bin HOME=/root \
    LANG=C.UTF-8 systemd-run --quiet --scope "${@:3}" || status=$?
  [ $status = 133 ] || exit $status
  nsenter --target="$manager" --all systemctl start --no-block poweroff.target
  wait $!
done
