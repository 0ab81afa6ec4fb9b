# shellcheck shell=bash
# The Helm chart on a real control plane. QUOLL_KUBERNETES_SCENARIOS can name some of the scenarios in
# tests/platforms/kubernetes/scenarios.py. The logs of commands and pods stay in artifacts/platforms/kubernetes-logs.

# Usage: try_kubernetes FILES RELEASED_FILES
try_kubernetes() {
  local needed=(python3-kazoo python3-yaml openssl) prefix=$PWD/artifacts/platforms/kubernetes missing scenarios
  install "${needed[@]}"
  missing=$(missing_of "${needed[@]}" | xargs)
  if [ -n "$missing" ]; then
    leave_out "the chart on Kubernetes" "  because this machine lacks $missing"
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
  run_part kubernetes env PATH="$prefix/bin:$PATH" tests/platforms/cage.sh \
    /usr/bin/python3 -Bu tests/platforms/kubernetes/trial.py "$1" "$2" "$prefix-logs" "${scenarios[@]}"
}
