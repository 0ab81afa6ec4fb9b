# shellcheck shell=bash
# Podman's setup in the cage, and the steps that the scenarios share.

# Unlike Docker and Kubernetes, Podman by default mounts a writable /tmp and adds an unknown user to /etc/passwd.
restricted=(--read-only --read-only-tmpfs=false --passwd=false --cap-drop ALL --security-opt no-new-privileges)

set_up_podman() {
  umask 022
  # The mounts below hide the checkout if it is in /var/lib, as on some CI servers.
  cp --recursive --no-preserve=mode "$here"/{operators,../../../{packaging,docs/start/install.md}} /run
  cp "$archive" /run/image.tar
  [ -z "${RELEASED_FILES:-}" ] || cp "$RELEASED_FILES"/quoll_*.deb /run/released.deb
  cd /run
  # Podman writes caches there, whatever its configuration says.
  mount --types tmpfs tmpfs /var/lib
  mount --types tmpfs tmpfs /var/cache
  unset "${!QUOLL_@}" XDG_RUNTIME_DIR CONTAINER_HOST CONTAINER_CONNECTION
  export TMPDIR=/run CONTAINERS_CONF=/run/containers.conf CONTAINERS_STORAGE_CONF=/run/storage.conf
  # The cage has no systemd to schedule health checks. Scenarios run them by command.
  export DISABLE_HC_SYSTEMD=true
  cat > containers.conf <<END
[containers]
# With cgroup v2, the cage may have no controllers, so the containers must work without cgroups and limits.
cgroups = "disabled"
pids_limit = 0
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
}

# Sets image and version, and puts the image's program on the path as a client. Podman verifies the checksums.
load_image() {
  podman load --quiet --input /run/image.tar
  version=$(podman images --format '{{.Tag}}')
  image=quoll:$version
  install -D "$(podman image mount "$image")/usr/bin/quoll" /run/bin/quoll
  podman image unmount "$image" > /dev/null
  PATH=/run/bin:$PATH
}

# Usage: prints EXPECTED COMMAND...
prints() {
  local output
  output=$("${@:2}")
  [ "$output" = "$1" ] || { echo "${*:2}: expected '$1', got '$output'" >&2; return 1; }
}

fails() {
  if "$@"; then echo "$*: expected a failure" >&2; return 1; fi
}

eventually() {
  local deadline=$((SECONDS + 90))
  until "$@" &> /run/attempt; do
    ((SECONDS < deadline)) || { cat /run/attempt; echo "$*: no success in time" >&2; return 1; }
    sleep 0.2
  done
}

# Usage: launch ARGUMENT..., as for podman run. The container is called "server", and uses the cage's loopback.
launch() { podman run --detach --name server --network host "$@"; }

start() {
  launch "$@"
  eventually quoll health --ready
}

# Usage: inside SCRIPT [CONTAINER]
inside() { podman exec "${2:-server}" bash -ec "$1"; }

# Usage: stop [CONTAINER]
# After 30 seconds, Podman kills the server, whose exit code is then 137.
stop() {
  podman stop --time 30 "${1:-server}"
  prints 0 podman wait "${1:-server}"
  podman rm --volumes "${1:-server}"
}

# Usage: refuses MESSAGE ARGUMENT..., as for podman run
refuses() {
  local status=0
  podman run --rm --timeout 60 --network none "${@:2}" &> refusal || status=$?
  cat refusal
  ((status >= 1 && status <= 4))
  grep --quiet --extended-regexp -- "$1" refusal
}

# Usage: manual TEXT
# Runs the block of commands in docs/start/install.md that contains the text.
manual() {
  local block
  block=$(awk -v text="$1" '
    /^ *```/ { if (is_commands && index(block, text)) print block; is_commands = /```sh$/; block = ""; next }
    { block = block $0 "\n" }
  ' /run/install.md)
  [ -n "$block" ] || { echo "install.md has no block with '$1'" >&2; return 1; }
  (cd /run && image=/run/image.tar bash -ec "${block//VERSION/$version}")
}
