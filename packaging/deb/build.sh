#!/bin/bash
# Make the Debian package from the published program: build.sh [DIRECTORY [PROGRAM]]. It prints the name of the package.
set -euo pipefail
here=$(dirname "$(readlink -f "$0")")
source=$(readlink -f "$here/../..")
target=${1:-$source/artifacts/package}
program=${2:-$source/artifacts/publish/Quoll.Cli/release/quoll}

# The program that needs .NET is a small file beside its libraries.
if [ "$(stat --format=%s "$program")" -lt 5000000 ]; then
  echo "$program is not the native program. With gcc installed, make it: dotnet publish -c Release src/Quoll.Cli" >&2
  exit 1
fi

version=$(sed -n 's:.*<Version>\(.*\)</Version>.*:\1:p' "$source/Directory.Build.props")
architecture=$(dpkg --print-architecture)
libc=$(grep -ao 'GLIBC_2\.[0-9]*' "$program" | sort -uV | tail -n 1)
root=$(mktemp --directory)
trap 'rm -rf "$root"' EXIT
chmod 755 "$root"

# Install files, each with the rights that it needs and no more.
put() {
  install -D --mode="$1" --target-directory="$root$2" "${@:3}"
}

put 755 /usr/bin "$program"
put 755 /usr/share/quoll/bin "$source"/packaging/bin/zk*.sh
put 644 /usr/share/quoll/monitoring "$source"/monitoring/*
put 644 /etc/quoll "$here/zoo.cfg"
put 644 /usr/lib/systemd/system "$here"/units/*
put 644 /usr/share/doc/quoll "$source"/docs/{operations,backups,security,migration,shell}.md "$source/CHANGELOG.md"
install -D --mode=644 "$source/LICENSE" "$root/usr/share/doc/quoll/copyright"
for shell in bash:bash-completion/completions/quoll zsh:zsh/vendor-completions/_quoll fish:fish/vendor_completions.d/quoll.fish; do
  file=$root/usr/share/${shell#*:}
  install -D --mode=644 /dev/null "$file"
  "$program" completion "${shell%%:*}" > "$file"
done
# zsh reads this file when it completes for the first time, and expects an answer at once.
echo '_quoll "$@"' >> "$root/usr/share/zsh/vendor-completions/_quoll"

put 755 /DEBIAN "$here"/control/*
echo /etc/quoll/zoo.cfg > "$root/DEBIAN/conffiles"
cat > "$root/DEBIAN/control" <<END
Package: quoll
Version: $version
Architecture: $architecture
Maintainer: The Quoll authors
Section: net
Priority: optional
Installed-Size: $(du --summarize --apparent-size --block-size=1024 "$root" | cut -f 1)
Depends: libc6 (>= ${libc#GLIBC_}), libssl3 | libssl3t64, adduser, init-system-helpers
Recommends: ca-certificates
Suggests: libgssapi-krb5-2
Description: ZooKeeper server, client and shell
 Quoll is Apache ZooKeeper in C#: the coordination service on which distributed
 programs build naming, configuration, leader election, locks and queues. All
 clients of ZooKeeper work with it, and so do its data directories and zoo.cfg.
END

# The same program gives the same package, byte for byte.
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(stat --format=%Y "$program")}
export SOURCE_DATE_EPOCH
mkdir -p "$target"
package=$target/quoll_${version}_$architecture.deb
dpkg-deb --root-owner-group -Zxz -z"${COMPRESSION:-6}" --build "$root" "$package" > /dev/null
echo "$package"
