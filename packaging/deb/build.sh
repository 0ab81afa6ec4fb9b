#!/bin/bash
# Make the Debian package from the published program: build.sh [DIRECTORY [PROGRAM]]. It prints the name of the package.
set -euo pipefail
here=$(dirname "$(readlink -f "$0")")
. "$here/../program.sh"
. "$here/../service/layout.sh"

libc=$(grep -ao 'GLIBC_2\.[0-9]*' "$program" | sort -uV | tail -n 1)
# Debian's format demands an address, and the project has none.
maintainer="${DEBFULLNAME:-The Quoll authors} <${DEBEMAIL:-nobody@quoll.invalid}>"
root=$(mktemp --directory)
trap 'rm -rf "$root"' EXIT
chmod 755 "$root"
umask 022

lay_out_service /usr/share/zsh/vendor-completions
put 755 /usr/share/quoll "$here/take-over"
install -D --mode=644 "$here/lintian-overrides" "$root/usr/share/lintian/overrides/quoll"

gzip -9n > "$root$docs/changelog.gz" <<END
quoll ($version) unstable; urgency=medium

  * The changes are in $docs/CHANGELOG.md.

 -- $maintainer  $(date --utc --rfc-email --date="@$SOURCE_DATE_EPOCH")
END

put 755 /DEBIAN "$here"/control/*
(cd "$root" && find usr -type f -print0 | LC_ALL=C sort -z | xargs -0 md5sum) > "$root/DEBIAN/md5sums"
printf '%s\n' /etc/quoll/zoo.cfg /etc/needrestart/conf.d/quoll.conf > "$root/DEBIAN/conffiles"
cat > "$root/DEBIAN/control" <<END
Package: quoll
Version: $version
Architecture: $architecture
Maintainer: $maintainer
Section: net
Priority: optional
Installed-Size: $(du --summarize --apparent-size --block-size=1024 "$root" | cut -f 1)
Depends: libc6 (>= ${libc#GLIBC_}), libssl3 | libssl3t64 | libssl1.1, adduser
Recommends: ca-certificates
Suggests: libgssapi-krb5-2
Description: ZooKeeper server, client and shell
 Quoll is Apache ZooKeeper in C#: the coordination service on which distributed
 programs build naming, configuration, leader election, locks and queues. All
 clients of ZooKeeper work with it, and so do its data directories and zoo.cfg.
END

mkdir -p "$target"
package=$target/quoll_${version}_$architecture.deb
dpkg-deb --root-owner-group -Zxz -z"${COMPRESSION:-6}" --build "$root" "$package" > /dev/null
echo "$package"
