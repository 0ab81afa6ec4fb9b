#!/bin/bash
# Runs a command apart from the machine: cage.sh COMMAND...
# The command gets its own network, which has only loopback, and its own mounts, processes, host name, /run and
# /dev/shm. It sees only new cgroups below the caller's, so the caller's limits still apply. When the command ends, all
# its processes are killed and the cgroups are removed. Exit code 77 means that this machine cannot provide that.
set -euo pipefail

unsupported() {
  echo "cage.sh: $1" >&2
  exit 77
}

has_only_cgroup_v2() { [ -f /sys/fs/cgroup/cgroup.controllers ]; }

# Usage: mount_point CONTROLLERS
# Prints where a hierarchy of /proc/self/cgroup is mounted. The hierarchy of cgroup v2 lists no controllers.
mount_point() {
  local filter=(--types cgroup2)
  [ -z "$1" ] || filter=(--types cgroup --options "$1")
  findmnt --noheadings --first-only --output TARGET "${filter[@]}"
}

create_cgroups() {
  local controllers path hierarchy group file
  while IFS=: read -r _ controllers path; do
    hierarchy=$(mount_point "$controllers") || continue
    group=$(mktemp --directory "$hierarchy${path%/}/cage-XXXXXX") || unsupported "cannot create a cgroup in $hierarchy"
    groups+=("$group")
    chmod 755 "$group"
    # A new cpuset of cgroup v1 accepts no process until it has processors and memory.
    [[ $controllers == *cpuset* ]] || continue
    for file in cpuset.{cpus,mems}; do cat "$group/../$file" > "$group/$file"; done
  done < /proc/self/cgroup
  [ ${#groups[@]} -gt 0 ] || unsupported "no cgroups are mounted"
}

clean_up() {
  local group deadline=$((SECONDS + 60))
  jobs -pr | xargs --no-run-if-empty kill -KILL
  for group in "${groups[@]}"; do
    # A cgroup is busy until the kernel has disposed of its last process.
    until find "$group" -depth -type d -exec rmdir {} + 2> /dev/null; do
      ((SECONDS < deadline)) || { echo "cage.sh: cannot remove the cgroup $group" >&2; exit 1; }
      sleep 0.1
    done
  done
}

enter() {
  local group
  for group in "${groups[@]}"; do echo "$BASHPID" > "$group/cgroup.procs"; done
  # Bash ignores these signals in a background job, and the command would inherit that.
  exec env --default-signal=INT,QUIT unshare "${namespaces[@]}" "$0" --inside "${groups[*]}" "$@"
}

mount_cgroups_v1() {
  local group name
  mount --mkdir --types tmpfs --options mode=755 tmpfs /run/cgroups
  for group in "${groups[@]}"; do
    name=$(cut --delimiter=/ --fields=5 <<< "$group")
    mount --mkdir --bind "$group" "/run/cgroups/$name"
  done
  # For example, cpu is often a link to cpu,cpuacct.
  find /sys/fs/cgroup -maxdepth 1 -type l -exec cp --no-dereference --target-directory=/run/cgroups {} +
}

# Only the controllers that the caller's cgroup delegates are available, which may be none.
mount_cgroups_v2() {
  mount --mkdir --bind "${groups[0]}" /run/cgroups
}

prepare_inside() {
  ip link set lo up
  mount --types tmpfs --options mode=755 tmpfs /run
  mount --types tmpfs tmpfs /dev/shm

  # With systemd-resolved, /etc/resolv.conf is a link into /run.
  local resolver
  resolver=$(realpath --canonicalize-missing /etc/resolv.conf)
  [[ $resolver != /run/* ]] || install -D --mode=644 /dev/null "$resolver"
  install --mode=644 <(echo nameserver 127.0.0.1) /run/resolv.conf
  mount --bind /run/resolv.conf "$resolver"

  if has_only_cgroup_v2; then mount_cgroups_v2; else mount_cgroups_v1; fi
  umount --recursive /sys/fs/cgroup
  mount --move /run/cgroups /sys/fs/cgroup
}

[ $# -gt 0 ] || { echo "Usage: cage.sh COMMAND..." >&2; exit 2; }
groups=()
if [[ $1 == --inside && $$ == 1 ]]; then
  read -r -a groups <<< "$2"
  prepare_inside
  # No exec: as process 1, this shell reaps the orphans.
  "${@:3}"
  exit
fi

namespaces=(--net --mount --cgroup --ipc --uts --pid --fork --kill-child --mount-proc)
unshare "${namespaces[@]}" true || unsupported "cannot create namespaces, which needs root rights"
command -v ip > /dev/null || unsupported "iproute2 is not installed"
trap clean_up EXIT
create_cgroups
# In the background, so that a signal to this script ends the command at once.
enter "$@" <&0 &
wait $!
