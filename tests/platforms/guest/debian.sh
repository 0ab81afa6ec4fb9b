#!/bin/bash
# Makes the guest's kernel and root disk from this machine's release and mirror of Debian: debian.sh DIRECTORY
# The packages are only unpacked, which is much faster than installing them.
set -euo pipefail
umask 022
work=$(realpath --canonicalize-missing "$1.new")
root=$work/root
packages=(
  base-files base-passwd usr-is-merged libc-bin bash dash coreutils util-linux mount kmod iproute2 e2fsprogs
  linux-image-cloud-amd64 docker.io nfs-kernel-server python3
)

# With an empty list of installed packages, apt-get fetches all dependencies.
download() {
  apt-get install --yes --quiet=2 --download-only --no-install-recommends -o Debug::NoLocking=1 \
    -o "Dir::State::status=$work/debs/status" -o "Dir::Cache=$work/debs" -o Dir::Cache::Archives=. \
    -o APT::Sandbox::User=root "${packages[@]}"
}

rm -rf "$work"
mkdir -p "$work/debs/partial" "$root"/{mnt,usr/{bin,sbin,lib,lib64}}
touch "$work/debs/status"
# The lists of packages may be too old to find the files that they name.
download || { apt-get update --quiet && download; }

ln -s usr/{bin,sbin,lib,lib64} "$root"
for package in "$work"/debs/*.deb; do
  dpkg-deb --fsys-tarfile "$package" |
    tar --extract --directory="$root" --keep-directory-symlink --exclude=./usr/share/{man,locale,doc}
done
for file in passwd group; do cp "$root/usr/share/base-passwd/$file.master" "$root/etc/$file"; done
echo 127.0.0.1 localhost > "$root/etc/hosts"
touch "$root/etc/resolv.conf"
chroot "$root" ldconfig
chroot "$root" depmod "$(basename "$root"/usr/lib/modules/*)"
chroot "$root" python3 -c 'import asyncio, pathlib' # compiles these modules, which is slow in the emulator

# The second disk has the trial, so that a change of the trial needs no new root disk.
install /dev/stdin "$root/init" <<'END'
#!/bin/sh
export PATH=/usr/sbin:/usr/bin
mount -t proc proc /proc && mount -t sysfs sysfs /sys && mount -t devtmpfs devtmpfs /dev &&
  modprobe -a virtio_pci virtio_blk && mount /dev/vda /mnt && /mnt/start.sh > /dev/ttyS1 2>&1
echo "exit code $?" > /dev/ttyS1
echo b > /proc/sysrq-trigger
END

mv "$root"/boot/vmlinuz-* "$work/kernel"
mke2fs -q -t ext4 -d "$root" "$work/root.img" 4G
rm -r "$root" "$work/debs"
mv "$work" "$1"
