# shellcheck shell=bash
# Loads and runs the image: podman.sh ARCHIVE NAME PROGRAM. Podman gets its own network, mounts and processes, and
# keeps its files in memory. If the machine does not allow the namespaces, the exit code is 90.
unified=/sys/fs/cgroup/unified
if [ $$ != 1 ]; then
  isolated=(unshare --net --mount --ipc --uts --pid --fork --kill-child --mount-proc)
  "${isolated[@]}" true || exit 90
  # Beside cgroup v1, crun needs a v2 hierarchy without controllers. The test gets a new group below its own.
  export OWN_CGROUP=
  if [ -d $unified ]; then
    OWN_CGROUP=$(mktemp --directory "$unified$(sed -n 's/^0:://p' /proc/self/cgroup)/quoll-test.XXXXXX") || exit 90
    trap 'rmdir "$OWN_CGROUP"' EXIT
  fi
  "${isolated[@]}" bash "$0" "$@"
  exit
fi
set -eE -o pipefail
image=$2
[ -z "$OWN_CGROUP" ] || mount --bind "$OWN_CGROUP" $unified
ip link set lo up
mount -t tmpfs tmpfs /run
cd /run
cp "$1" image.tar
cp "$3" quoll
for folder in /dev/shm /var/lib /var/cache; do mount -t tmpfs tmpfs "$folder"; done
unset "${!QUOLL_@}" XDG_RUNTIME_DIR
export TMPDIR=/run CONTAINERS_CONF=/run/containers.conf CONTAINERS_STORAGE_CONF=/run/storage.conf
cat > containers.conf <<END
[containers]
cgroups = "disabled"
default_ulimits = ["nofile=1024:1024", "nproc=4096:4096"]
default_sysctls = []
log_driver = "k8s-file"
http_proxy = false
[engine]
runtime = "crun"
cgroup_manager = "cgroupfs"
events_logger = "file"
pull_policy = "never"
[network]
network_backend = "netavark"
network_config_dir = "/run/networks"
END
printf '[storage]\ndriver = "overlay"\ngraphroot = "/run/images"\nrunroot = "/run/storage"\n' > storage.conf
trap 'echo "line $LINENO: $BASH_COMMAND" >&2; podman logs server >&2' ERR

start() {
  podman run --detach --name server --network host --cgroups disabled "$@"
  ./quoll ls / --timeout 60s
}

stop() {
  podman stop server
  [ "$(podman inspect --format '{{.State.ExitCode}}' server)" = 0 ]
  podman rm --volumes server
}

podman load --input image.tar
mkdir data datalog bitnami derived

# One of Bitnami's variables does not move the data out of the official image's volumes.
official=(--volume /run/data:/data --volume /run/datalog:/datalog --env ALLOW_ANONYMOUS_LOGIN=yes)
start "${official[@]}" "$image"
./quoll create /origin official
[ "$(podman exec server quoll get /origin)" = official ]
stop

# A volume at /bitnami receives the data, and the next container finds it there.
bitnami=(--volume /run/bitnami:/bitnami --env ALLOW_ANONYMOUS_LOGIN=yes)
start "${bitnami[@]}" "$image"
./quoll create /origin bitnami
stop
[ "$(stat --format=%u bitnami/zookeeper/data/version-2/log.1)" = 1001 ]
start "${bitnami[@]}" --user 1001 "$image"
[ "$(./quoll get /origin)" = bitnami ]
stop

# With data in both places, the server stays on /data and warns.
start "${official[@]}" "${bitnami[@]}" "$image"
[ "$(./quoll get /origin)" = official ]
podman logs server |& grep 'Warning: the data in /bitnami'
stop

# A derived image, with a configuration that only root can read.
mkdir -p derived/conf/private
printf '%s\n' dataDir=/data clientPort=2181 sessionSecretFile=/conf/private/secret > derived/conf/zoo.cfg
echo 0123456789abcdef > derived/conf/private/secret
chmod -R go= derived/conf
printf '%s\n' "FROM $image" 'ENV ZOO_MY_ID=5' 'COPY conf /conf' > derived/Containerfile
podman build --pull-never --tag derived derived
start derived
[ "$(podman exec server cat /data/myid)" = 5 ]
stop
