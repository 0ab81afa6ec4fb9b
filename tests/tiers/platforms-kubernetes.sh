# shellcheck shell=bash
# The Helm chart on real nodes. QUOLL_KUBERNETES_SCENARIOS can name some of the scenarios in
# tests/platforms/kubernetes/trial.py. The logs of commands, pods and nodes stay in artifacts/platforms/kubernetes-logs.

why_no_nodes() {
  if [ -f /sys/fs/cgroup/cgroup.controllers ]; then
    echo "its nodes need cgroup v1: with only v2, the cage would have to change the machine's cgroups"
  elif ! unshare --user --map-root-user --net sh -c 'ip link add type veth && nft add table t' 2> "$logs/nodes"; then
    echo "a user namespace cannot have a network with nftables here: $(tail -n 1 "$logs/nodes")"
  fi
}

# Prints what a kubelet, kube-proxy or containerd would change if it could.
machine_settings() {
  find /proc/sys /sys/module/*/parameters /sys/kernel/mm -type f -perm -u+rw ! -name ns_last_pid -print0 | sort -z |
    xargs -0 grep --no-messages --with-filename ''
  ip -brief link
  nft --stateless list ruleset
  findmnt --raw --output TARGET
  ls -d /run/containerd /var/lib/{kubelet,containerd,cni} /var/log/pods /opt/containerd 2>&1 || true
}

# Usage: build_programs FOLDER
# The sample's pods get .NET from this folder, too.
build_programs() {
  local options=(--configuration Release --verbosity quiet -p:RunAnalyzers=false) dotnet
  dotnet=$(dirname "$(readlink -f "$(command -v dotnet)")")
  dotnet build tests/platforms/kubernetes/witnesses/witness.cs "${options[@]}" --output "$1/witness" &&
    dotnet publish samples/SearchCluster "${options[@]}" --output "$1/search" &&
    mkdir "$1/dotnet" && cp --recursive --dereference "$dotnet"/{dotnet,host,shared} \
    "$(gcc -print-file-name=libstdc++.so.6)" "$1/dotnet"
}

# Usage: try_nodes FILES RELEASED_FILES LOGS SCENARIO...
try_nodes() {
  local status=0
  machine_settings > "$logs/settings"
  tests/platforms/cage.sh /usr/bin/python3 -Bu tests/platforms/kubernetes/trial.py "$1" "$2" "$logs/programs" \
    "$logs/cluster" "${@:3}" || status=$?
  (cd "$logs/cluster" && cp --parents ./*.log node-?/*.log "$3")
  machine_settings | diff "$logs/settings" - || { echo "failed: the machine's settings have changed"; return 1; }
  return "$status"
}

# Usage: try_kubernetes FILES RELEASED_FILES
try_kubernetes() {
  local prefix=$PWD/artifacts/platforms/kubernetes obstacle scenarios
  local needed=(
    containerd runc containernetworking-plugins nftables openssl python3-kazoo python3-yaml default-jdk-headless
    libcurator-recipes-java libslf4j-java
  )
  install "${needed[@]}"
  obstacle=$(missing_of "${needed[@]}" | xargs --no-run-if-empty echo this machine lacks)
  [ -n "$obstacle" ] || obstacle=$(why_no_nodes)
  if [ -n "$obstacle" ]; then
    leave_out "the chart on Kubernetes" "  because $obstacle"
    return
  fi
  if [ ! -e "$prefix/complete" ]; then
    if ! micromamba create --yes --quiet --prefix "$prefix" --override-channels --channel conda-forge \
      kubernetes-{server,client}=1.34 kubernetes-helm etcd coredns > "$logs/kubernetes" 2>&1; then
      leave_out "the chart on Kubernetes" "  because micromamba failed: $(tail -n 1 "$logs/kubernetes")"
      return
    fi
    touch "$prefix/complete"
  fi
  rm -rf "$prefix-logs"
  read -r -a scenarios <<< "${QUOLL_KUBERNETES_SCENARIOS:-}"
  run_part kubernetes-programs build_programs "$logs/programs"
  PATH=$prefix/bin:$PATH run_part kubernetes try_nodes "$1" "$2" "$prefix-logs" "${scenarios[@]}"
}
