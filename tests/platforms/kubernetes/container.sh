#!/bin/bash
# Runs a pod's command on a read-only image: container.sh IMAGE NAME [SOURCE:PATH:MODE]... -- COMMAND...
# kubelet.py starts it in the pod's folder, as process 1 of new namespaces.
set -euo pipefail
mkdir -p root changes work
mount --types overlay --options "lowerdir=$1,upperdir=changes,workdir=work" overlay root
hostname "$2"
cp hosts resolv.conf root/etc
mount --bind /dev root/dev
mount --types proc proc root/proc
shift 2
while [ "$1" != -- ]; do
  IFS=: read -r source path mode <<< "$1"
  mount --mkdir --bind --options "$mode" "$source" "root$path"
  shift
done
mount --options remount,bind,ro root
touch mounted
exec chroot root "${@:2}"
