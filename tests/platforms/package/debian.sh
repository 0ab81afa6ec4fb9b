#!/bin/bash
# Makes the minimal Debian for the package's scenarios: debian.sh DIRECTORY. It uses this machine's release and mirror.
# The packages zookeeper and zookeeperd are left in its /debs, and only their dependencies are installed.
set -euo pipefail
umask 022
root=$1.new
cage=$(dirname "$0")/../cage.sh
packages=(
  adduser sudo procps iproute2 curl openssl systemd-container needrestart zookeeperd python3-kazoo
  krb5-kdc krb5-admin-server krb5-user
)
suite=$(. /etc/os-release && echo "$VERSION_CODENAME")
# shellcheck disable=SC2016
mirror() { apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' "Codename: $suite" | sed -n 1p; }

download() {
  apt-get install --yes --quiet --download-only --no-install-recommends -o Debug::NoLocking=1 \
    -o "Dir::State::status=$root/var/lib/dpkg/status" -o "Dir::Cache=$root/debs" -o Dir::Cache::Archives=. \
    "${packages[@]}"
}

[ -n "$(mirror)" ] || apt-get update --quiet
[ -n "$(mirror)" ] || { echo "apt has no mirror of Debian $suite." >&2; exit 1; }
rm -rf "$root"
mkdir -p "$root"
unshare --mount debootstrap --variant=minbase --include=systemd,systemd-sysv "$suite" "$root" "$(mirror)"
mkdir -p "$root/debs/partial"
# The lists of packages may be too old to find the files that they name.
download || { apt-get update --quiet && download; }

rm -f "$root"/etc/apt/sources.list "$root"/var/lib/apt/lists/*_* "$root"/var/cache/apt/archives/*.deb
echo 'APT::Get::Assume-Yes "true";' > "$root/etc/apt/apt.conf.d/yes"
echo force-unsafe-io > "$root/etc/dpkg/dpkg.cfg.d/disposable"
printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$root/usr/sbin/policy-rc.d"
"$cage" systemd-nspawn --quiet --register=no --keep-unit --resolv-conf=off --link-journal=no --console=pipe \
  --machine=debian --directory="$root" env DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 bash -O extglob -ec \
  'apt-get install --quiet /debs/!(zookeeper*).deb; rm -r /debs/!(zookeeper*)' < /dev/null
mv "$root" "$1"
