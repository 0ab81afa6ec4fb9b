#!/bin/bash
# A Kubernetes cluster of four nodes on one machine, with kubelets, containerd, kube-proxy and CoreDNS:
#   ../cage.sh nodes.sh FOLDER IMAGE.oci.tar...
# It prints "ready", and runs until it is ended. KUBECONFIG is FOLDER/config, and works only inside the cage.
#   power off, power on:   rm FOLDER/node-2/on              touch FOLDER/node-2/on
#   partition, heal:       ip link set node-2 nomaster      ip link set node-2 master lan
# The nodes have the images as registry.example.com/quoll. NetworkPolicies are not enforced.
set -euo pipefail
self=$(readlink -f "$0")
nodes=(1 2 3 4)
mapfile -t volumes < <(seq 48)

wait_for() {
  for _ in {1..600}; do
    "$@" &> /dev/null && return
    sleep 0.5
  done
  echo "timed out: $*" >&2
  exit 1
}

proxy() { kube-proxy --config "$work/proxy.yaml" --hostname-override "$1" &>> proxy.log; }

# A node is a cage within the cage. Its user namespace lets the kubelet accept that it cannot tune the kernel.
# Descriptor 7 is the cluster's network.
boot() {
  local node map
  unshare --user --net --mount --uts \
    sh -c 'until [ -e /run/wired ]; do sleep 0.1; done; exec "$@"' - "$self" --node "$1" &
  node=$!
  wait_for test ! "/proc/$node/ns/user" -ef /proc/self/ns/user
  for map in uid_map gid_map; do echo 0 0 65536 > "/proc/$node/$map"; done
  nsenter --net=/proc/self/fd/7 \
    ip link add "node-$1" up master lan type veth peer eth0 address "02:00:00:00:00:1$1" netns "$node"
  touch /run/wired
  while [ -e on ] && kill -0 "$node"; do sleep 0.5; done
  # The cable goes first, because a machine without power closes no connections.
  exec nsenter --net=/proc/self/fd/7 ip link delete "node-$1"
}

# Only the settings of the node's own network stay writable.
protect_machine() {
  local path
  mount --bind /proc/sys/net /proc/sys/net
  mount --rbind /proc/sys /proc/sys
  for path in /proc/sys /sys; do mount --options remount,bind,ro "$path"; done
  [ ! -w /proc/sys/vm/overcommit_memory ]
  mount --bind /dev/null /dev/kmsg
  for path in lib log; do mount --bind "$path" "/var/$path"; done
}

import_images() {
  local image ctr=(ctr --namespace k8s.io images)
  for image in "$work"/images/*; do "${ctr[@]}" import "$image"; done
  for image in $("${ctr[@]}" list --quiet | grep '^docker.io/library/quoll:'); do
    "${ctr[@]}" tag "$image" "registry.example.com/${image##*/}"
  done
}

run_node() {
  local other
  mkdir -p log cni "${volumes[@]/#/lib/volumes/}"
  protect_machine
  hostname "node-$1"
  ip link set lo up
  ip link set eth0 up
  ip address add "10.77.0.1$1/24" dev eth0
  ip route add default via 10.77.0.1
  for other in "${nodes[@]}"; do [ "$other" = "$1" ] || ip route add "10.244.$other.0/24" via "10.77.0.1$other"; done
  cat > cni/pods.conf <<END
{"cniVersion": "0.4.0", "name": "pods", "type": "ptp",
  "ipam": {"type": "host-local", "subnet": "10.244.$1.0/24", "routes": [{"dst": "0.0.0.0/0"}]}}
END
  cat > containerd.toml <<END
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:1"
restrict_oom_score_adj = true
disable_apparmor = true
cni = {bin_dir = "/usr/lib/cni", conf_dir = "$PWD/cni"}
END
  containerd --config containerd.toml &>> containerd.log &
  wait_for ctr version
  [ -e imported ] || import_images > imported
  proxy "node-$1" &
  exec kubelet --config "$work/kubelet.yaml" --kubeconfig "$work/config" --node-ip "10.77.0.1$1" &>> kubelet.log
}

start_api() {
  local token
  token=$(openssl rand -hex 16)
  openssl ecparam -name prime256v1 -genkey -noout -out key
  openssl req -x509 -key key -subj /CN=api -addext subjectAltName=IP:10.77.0.1 -out crt
  echo "$token,admin,1,system:masters" > tokens
  install --mode=600 /dev/stdin config <<END
current-context: c
clusters: [{name: c, cluster: {server: "https://10.77.0.1:6443", certificate-authority: $PWD/crt}}]
users: [{name: u, user: {token: "$token"}}]
contexts: [{name: c, context: {cluster: c, user: u}}]
END
  etcd --data-dir etcd --unsafe-no-fsync &> etcd.log &
  kube-apiserver --etcd-servers=http://127.0.0.1:2379 --{bind,advertise}-address=10.77.0.1 --tls-cert-file=crt \
    --tls-private-key-file=key --token-auth-file=tokens --service-account-{,signing-}key-file=key \
    --service-account-issuer=https://10.77.0.1 --service-cluster-ip-range=10.96.0.0/24 \
    --kubelet-preferred-address-types=InternalIP --enable-priority-and-fairness=false &> api.log &
}

# The image that holds a pod's namespaces.
build_pause_image() {
  echo 'int pause(void); int main(void) { for (;;) pause(); }' | gcc -static -x c -o pause -
  tar --create --mode=755 --file layer.tar pause
  cat > pause.json <<END
{"architecture": "$(dpkg --print-architecture)", "os": "linux", "config": {"Entrypoint": ["/pause"]},
  "rootfs": {"type": "layers", "diff_ids": ["sha256:$(sha256sum < layer.tar | head -c 64)"]}}
END
  echo '[{"Config": "pause.json", "RepoTags": ["localhost/pause:1"], "Layers": ["layer.tar"]}]' > manifest.json
  tar --create --file images/pause.tar pause.json layer.tar manifest.json
}

# The nodes share the machine's disk and memory, so they evict no pods and delete no images. A container that fails is
# restarted within seconds, so that a scenario need not wait for minutes.
configure_nodes() {
  cat > kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
featureGates: {KubeletInUserNamespace: true, KubeletCrashLoopBackOffMax: true}
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
clusterDNS: [10.77.0.1]
clusterDomain: cluster.local
crashLoopBackOff: {maxContainerRestartPeriod: 10s}
failCgroupV1: false
failSwapOn: false
evictionHard: {memory.available: 0%, nodefs.available: 0%, imagefs.available: 0%}
imageGCHighThresholdPercent: 100
localStorageCapacityIsolation: false
makeIPTablesUtilChains: false
volumePluginDir: /var/lib/kubelet/flex
END
  cat > proxy.yaml <<END
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
clientConnection: {kubeconfig: $PWD/config}
mode: nftables
conntrack: {maxPerCore: 0, tcpEstablishedTimeout: 0s, tcpCloseWaitTimeout: 0s}
oomScoreAdj: 0
END
}

keep_booting() (
  mkdir "node-$1" && cd "node-$1" && touch on
  exec 7< /proc/self/ns/net &> boot.log
  while sleep 1; do [ ! -e on ] || "${self%/*/*}/cage.sh" "$self" --boot "$1" || rm -f on; done
)

describe_volumes() {
  local node volume
  echo '---
{apiVersion: storage.k8s.io/v1, kind: StorageClass, provisioner: kubernetes.io/no-provisioner,
  metadata: {name: local, annotations: {storageclass.kubernetes.io/is-default-class: "true"}},
  volumeBindingMode: WaitForFirstConsumer, allowVolumeExpansion: true}'
  for node in "${nodes[@]}"; do
    for volume in "${volumes[@]}"; do
      echo "---
{apiVersion: v1, kind: PersistentVolume, metadata: {name: node-$node-$volume}, spec: {storageClassName: local,
  capacity: {storage: 8Gi}, accessModes: [ReadWriteOnce], local: {path: /var/lib/volumes/$volume},
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [
    {key: kubernetes.io/hostname, operator: In, values: [node-$node]}]}]}}}}"
    done
  done
}

run_cluster() {
  local node common=(--kubeconfig=config --leader-elect=false --secure-port=0)
  mkdir "$1" "$1/images"
  ln -sr "${@:2}" "$1/images"
  cd "$1"
  export work=$PWD KUBECONFIG=$PWD/config HOME=$PWD no_proxy='*' NO_PROXY='*'
  ip link add lan address 02:00:00:00:00:01 up type bridge
  ip address add 10.77.0.1/24 dev lan
  ip route add 10.96.0.0/24 dev lan
  for node in "${nodes[@]}"; do ip route add "10.244.$node.0/24" via "10.77.0.1$node"; done
  start_api
  build_pause_image
  configure_nodes
  for node in "${nodes[@]}"; do keep_booting "$node" & done

  wait_for kubectl get --raw /readyz
  kube-scheduler "${common[@]}" &> scheduler.log &
  kube-controller-manager "${common[@]}" --flex-volume-plugin-dir=flex --root-ca-file=crt &> controllers.log &
  printf '. {\nkubernetes cluster.local {\nkubeconfig config c\nttl 30\n}\ncache 30\n}\n' > Corefile
  coredns &> dns.log &
  describe_volumes | kubectl create --validate=false --filename - > /dev/null
  for node in "${nodes[@]}"; do wait_for kubectl wait --for=condition=Ready "node/node-$node"; done

  # This one lets programs beside the cluster use Services, even while a node is off.
  proxy node-1 &
  echo ready
  wait
}

case $1 in
  --boot) boot "$2" ;;
  --node) run_node "$2" ;;
  *)
    [ "$(ip -oneline link | grep -vc ': lo:')" = 0 ] || { echo "Run this in cage.sh." >&2; exit 2; }
    run_cluster "$@"
    ;;
esac
