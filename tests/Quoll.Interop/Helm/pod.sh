#!/bin/bash
# Runs a command as process 1 on a read-only copy of an image:
# pod.sh ROOT DIRECTORY USER [SOURCE:PATH:MODE]... -- COMMAND...
# The copy is mounted in DIRECTORY. If the machine does not allow the mounts, the exit code is 90.
unshare --mount --pid --fork true || exit 90
exec unshare --mount --propagation private --pid --fork --kill-child bash -ec '
  point=$2 root=$2/root user=$3
  mount -t tmpfs tmpfs "$point" &&
    mkdir "$point/changes" "$point/work" "$root" &&
    mount -t overlay overlay -o "lowerdir=$1,upperdir=$point/changes,workdir=$point/work" "$root" &&
    mount --bind /dev "$root/dev" &&
    mount -t proc proc "$root/proc" || exit 90
  shift 3
  while [ "$1" != -- ]; do
    IFS=: read -r source path mode <<< "$1"
    [ -e "$root$path" ] || mkdir -p "$root$path"
    mount --bind -o "$mode" "$source" "$root$path"
    shift
  done
  mount -o remount,bind,ro "$root"
  exec chroot "$root" setpriv --reuid="$user" --regid="$user" --clear-groups --no-new-privs --pdeathsig=KILL "$@"
' pod "$@"
