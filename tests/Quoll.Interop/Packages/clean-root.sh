#!/bin/bash
# Runs a command in a copy of this machine's files, with its own processes: clean-root.sh DIRECTORY FILES COMMAND...
# The copy is mounted in DIRECTORY and vanishes with the command, which finds the directory FILES at /mnt. If the
# machine does not allow the mounts, the exit code is 77.
unshare --mount --pid --fork true || exit 77
exec unshare --mount --propagation private --uts --pid --fork --kill-child bash -c '
  point=$1 root=$1/root
  mount -t tmpfs tmpfs "$point" &&
    mkdir "$point/changes" "$point/work" "$root" &&
    mount -t overlay overlay -o "lowerdir=/,upperdir=$point/changes,workdir=$point/work" "$root" &&
    mkdir -p "$root/mnt" &&
    mount --bind "$2" "$root/mnt" &&
    mount --bind /dev "$root/dev" &&
    mount -t proc proc "$root/proc" &&
    ip link set lo up || exit 77

  # In a container, these two files are mounts, which the copy lacks. They are copied, so that no command can change
  # the originals. Without ::1, localhost has one address on every machine.
  rm -f "$root/etc/resolv.conf" "$root/etc/hosts"
  [ ! -e /etc/resolv.conf ] || cp /etc/resolv.conf "$root/etc" || exit
  sed "/^::1[[:space:]]/d" /etc/hosts > "$root/etc/hosts" || exit
  exec chroot "$root" "${@:3}"
' clean-root "$@"
