#!/bin/bash
# Make the Debian package from the published program: build.sh [DIRECTORY [PROGRAM]]. It prints the name of the package.
set -euo pipefail
here=$(dirname "$(readlink -f "$0")")
source=$(readlink -f "$here/../..")
target=${1:-$source/artifacts/package}
program=${2:-$source/artifacts/publish/Quoll.Cli/release/quoll}

# The program that needs .NET is a small file beside its libraries.
if [ "$(stat --dereference --format=%s "$program")" -lt 5000000 ]; then
  echo "$program is not the native program. With gcc installed, make it: dotnet publish -c Release src/Quoll.Cli" >&2
  exit 1
fi

version=$("$program" --version | cut --delimiter=+ --fields=1)
architecture=$(dpkg --print-architecture)
libc=$(grep -ao 'GLIBC_2\.[0-9]*' "$program" | sort -uV | tail -n 1)
# Debian's format demands an address, and the project has none.
maintainer="${DEBFULLNAME:-The Quoll authors} <${DEBEMAIL:-nobody@quoll.invalid}>"
root=$(mktemp --directory)
trap 'rm -rf "$root"' EXIT
chmod 755 "$root"
umask 022

# The same program gives the same package, byte for byte.
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(stat --dereference --format=%Y "$program")}
export SOURCE_DATE_EPOCH

# Install files, each with the rights that it needs and no more.
put() {
  install -D --mode="$1" --target-directory="$root$2" "${@:3}"
}

install -D --mode=755 "$program" "$root/usr/bin/quoll"
put 755 /usr/share/quoll/bin "$source"/packaging/bin/zk*.sh
put 644 /usr/share/quoll/monitoring "$source"/monitoring/*
# Change not even a comment in it: at an upgrade, dpkg would ask each operator whether to replace their own file.
put 644 /etc/quoll "$here/zoo.cfg"
put 644 /usr/lib/systemd/system "$here"/units/*
put 755 /usr/share/quoll "$here"/{serve,take-over}
install -D --mode=644 "$here/needrestart.conf" "$root/etc/needrestart/conf.d/quoll.conf"
install -D --mode=644 "$here/lintian-overrides" "$root/usr/share/lintian/overrides/quoll"

docs=/usr/share/doc/quoll
put 644 "$docs" "$source"/{CHANGELOG,RELEASING,SECURITY}.md "$here/copyright"
cp --recursive --no-preserve=mode "$source"/docs/* "$root$docs"

# Here the pages of the repository's root lie beside the manual's index. Links to the sources become plain text.
sources='(bench|build|monitoring|packaging|samples|src|tests)[/)]|README|CONTRIBUTING|LICENSE|[a-z]*\.sh|\.github'
# Usage: mend_links PAGE PATTERN, which matches the way from the page's place in the repository to the root.
mend_links() {
  perl -0pi -e "s#\[([^][]*)\]\($2(?=$sources)[^)]*\)#\$1#g;" \
    -e 's#\]\(docs/#](#g; s#\]\(\.\./((\.\./)*(CHANGELOG|RELEASING|SECURITY))#]($1#g' "$root$docs/$1"
}
for page in {CHANGELOG,RELEASING,SECURITY}.md; do
  mend_links "$page" ''
done
find "$source/docs" -name '*.md' -printf '%d %P\n' | while read -r depth page; do
  mend_links "$page" "(\.\./){$depth}"
done

# The comments in zoo.cfg name these two pages. The index says where their subjects are.
ln --symbolic README.md "$root$docs/operations.md"
ln --symbolic README.md "$root$docs/security.md"

gzip -9n > "$root$docs/changelog.gz" <<END
quoll ($version) unstable; urgency=medium

  * The changes are in $docs/CHANGELOG.md.

 -- $maintainer  $(date --utc --rfc-email --date="@$SOURCE_DATE_EPOCH")
END

for shell in bash:bash-completion/completions/quoll zsh:zsh/vendor-completions/_quoll fish:fish/vendor_completions.d/quoll.fish; do
  file=$root/usr/share/${shell#*:}
  install -D --mode=644 /dev/null "$file"
  "$program" completion "${shell%%:*}" > "$file"
done
# zsh reads this file when it completes for the first time, and expects an answer at once.
echo '_quoll "$@"' >> "$root/usr/share/zsh/vendor-completions/_quoll"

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
Depends: libc6 (>= ${libc#GLIBC_}), libssl3 | libssl3t64, adduser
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
