#!/bin/bash
# Usage: build.sh [DIRECTORY [PROGRAM [FILE...]]]
# Makes the archive from the published program, and prints its name. Further files go beside its installer.
# COMPRESSION is the level of gzip, from 1 to 9.
set -euo pipefail
umask 022
here=$(dirname "$(readlink -f "$0")")
. "$here/../program.sh"
. "$here/../service/layout.sh"
work=$(mktemp --directory)
trap 'rm -rf "$work"' EXIT
root=$work/files

# Unlike Debian's own folder for zsh, this one is on the path of all distributions.
lay_out_service /usr/local/share/zsh/site-functions
put 755 /usr/share/quoll "$here/uninstall"
put 644 "$docs" "$source/LICENSE"
sums=$(cd "$root" && find usr ! -type d -print0 | LC_ALL=C sort -z | xargs -0 sha256sum)
echo "$sums" > "$root/usr/share/quoll/installed-files"

install --mode=755 "$here/install.sh" "$work"
install --mode=644 "$source/LICENSE" "${@:3}" "$work"
[ ! -e "$root$docs/NOTICES.txt" ] || cp "$root$docs/NOTICES.txt" "$work"
ln "$root/usr/bin/quoll" "$work"

# The program comes before its hard link, so that "tar -xf ARCHIVE quoll" extracts it alone.
mapfile -t others < <(find "$work" -mindepth 1 -maxdepth 1 ! -name quoll -printf '%P\n' | LC_ALL=C sort)
mkdir -p "$target"
archive=$target/quoll-$version-linux-$architecture.tar.gz
tar --create --directory="$work" --sort=name --numeric-owner --owner=0 --group=0 --mtime="@$SOURCE_DATE_EPOCH" \
  quoll "${others[@]}" | gzip -n "-${COMPRESSION:-6}" > "$archive"
echo "$archive"
