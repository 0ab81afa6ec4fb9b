#!/bin/bash
# Tries the image in Docker, on an emulated machine with cgroup v2: run.sh DEBIAN ARCHIVE [SCENARIO...]
# DEBIAN is the result of debian.sh, and the scenarios are in scenarios.py. The guest has no network card, and qemu
# runs in the cage. Exit code 77 means that this machine cannot provide the cage.
set -euo pipefail
here=$(dirname "$(realpath "$0")")
[ $# -ge 2 ] || { echo "Usage: run.sh DEBIAN ARCHIVE [SCENARIO...]" >&2; exit 2; }
work=$(mktemp --directory)
trap 'rm -rf "$work"' EXIT

mkdir "$work/files"
cp "$here"/{start.sh,*.py} "$work/files"
cp "$2" "$work/files/image.tar"
echo "${@:3}" > "$work/files/chosen"
mke2fs -q -t ext4 -d "$work/files" "$work/files.img" 8G > /dev/null

machine=(
  -accel tcg -cpu Westmere -m 4096 -nodefaults -display none -no-reboot
  # While the guest computes, its clock counts instructions. So a busy host does not make the server's timeouts expire.
  -icount shift=0
  # The kernel has NVMe and ext4 built in, so it needs no initrd.
  -kernel "$1/kernel" -device "nvme,drive=root,serial=root"
  -append "root=/dev/nvme0n1 rootwait rw init=/init console=ttyS0 quiet panic=-1 mitigations=off init_on_alloc=0 \
    no_timer_check apparmor=0 cryptomgr.notests"
  -drive "id=root,if=none,format=raw,snapshot=on,file=$1/root.img"
  -drive "if=virtio,format=raw,cache=unsafe,file=$work/files.img"
  -serial "file:$work/console" -serial stdio
)
"$here/../cage.sh" timeout --foreground --verbose 60m qemu-system-x86_64 "${machine[@]}" < /dev/null |
  sed --unbuffered 's/\r$//' | tee "$work/output"
if [ "$(tail -n 1 "$work/output")" != "exit code 0" ]; then
  tail -n 10 "$work/console"
  exit 1
fi
