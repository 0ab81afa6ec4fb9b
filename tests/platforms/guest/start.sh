#!/bin/bash
# Runs in the guest: starts Docker and an NFS server, loads the image, and runs the chosen scenarios.
set -euo pipefail
[[ $0 == /mnt/start.sh && $PPID == 1 ]] || { echo "Run this script with run.sh." >&2; exit 2; }

start_docker() {
  modprobe --all overlay bridge veth
  dockerd --iptables=false --group root &> /run/docker.log &
  until [ -S /var/run/docker.sock ] && docker version &> /dev/null; do
    kill -0 $! || { tail /run/docker.log; exit 1; }
    sleep 1
  done
}

# NFS 4.1 has no fallocate. The export is small, so that a scenario can fill it.
mount_nfs() {
  modprobe --all nfsd nfsv4
  mkdir -p /var/lib/nfs/v4recovery
  touch /var/lib/nfs/{etab,rmtab}
  mount --mkdir --types tmpfs --options size=100m tmpfs /export
  mount --types nfsd nfsd /proc/fs/nfsd
  exportfs -i -o rw,sync,no_root_squash,fsid=0 127.0.0.1:/export
  rpc.mountd --no-nfs-version 3
  rpc.nfsd --no-nfs-version 3 --grace-time 10 2
  mount --mkdir --types nfs4 --options vers=4.1 127.0.0.1:/ /nfs
}

mount --types cgroup2 cgroup2 /sys/fs/cgroup
ip link set lo up
ulimit -n 524288
# As on a large machine, whose limit for all sockets together does not protect a container.
echo 600000 700000 800000 > /proc/sys/net/ipv4/tcp_mem
echo 4194304 > /proc/sys/net/core/wmem_max
mount_nfs
start_docker
echo "Linux $(uname -r), $(docker --version)"
docker load --quiet --input /mnt/image.tar
read -r -a chosen < /mnt/chosen
python3 -u /mnt/scenarios.py "${chosen[@]}"
