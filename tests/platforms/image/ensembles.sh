# shellcheck shell=bash
# Three servers on a network of Podman, whose name server resolves their names.

# Usage: check_ensemble PROBE OPTION..., as for podman run, where {id} stands for the server's id
check_ensemble() {
  local options=("${@:2}") id name
  podman network exists zk || podman network create zk
  for id in 1 2 3; do
    name=zk-$((id - 1))
    podman run --detach --name "$name" --hostname "$name" --network zk --network-alias "$name.zk" \
      "${options[@]//'{id}'/$id}"
  done
  for name in zk-{0,1,2}; do eventually inside "$1" "$name"; done
  eventually inside './bin/zkCli.sh create /a b' zk-0
  for name in zk-{1,2}; do eventually inside 'zkCli.sh sync /; [ "$(zkCli.sh get /a)" = b ]' "$name"; done
  for name in zk-{0,1,2}; do stop "$name"; done
}

scenario_official_ensemble() {
  check_ensemble "zkServer.sh status | grep -E 'Mode: (leader|follower)'" --env 'ZOO_MY_ID={id}' \
    --env "ZOO_SERVERS=$(echo server.{1=zk-0,2=zk-1,3=zk-2}':2888:3888;2181')" "$image"
}

scenario_bitnami_ensemble() {
  check_ensemble 'zkServer.sh status; cd /bitnami/zookeeper/data; grep -x $ZOO_SERVER_ID myid; test -d version-2' \
    --env ALLOW_ANONYMOUS_LOGIN=yes --env 'ZOO_SERVER_ID={id}' \
    --env ZOO_SERVERS=zk-0:2888:3888,zk-1:2888:3888,zk-2:2888:3888 "$image"
}

# Each script in operators has the command and the readiness probe that a chart or an operator gives its containers.
scenario_operators() {
  local script
  cp /run/operators/* .
  openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=CA -keyout ca.key -out ca.pem
  for script in *.sh; do
    check_ensemble "bash /mnt/$script ready" --volume "$PWD:/mnt" --entrypoint bash "$image" "/mnt/$script"
  done
}

compose_up() {
  local port
  manual 'up --detach'
  for port in 2181 2182 2183; do eventually quoll health --ready --server "localhost:$port"; done
}

scenario_compose() {
  compose_up
  manual 'quoll create /hello'
  podman healthcheck run quoll_zoo1_1

  # Two servers are a quorum, and one is not.
  stop quoll_zoo3_1
  eventually quoll set /hello again
  stop quoll_zoo2_1
  eventually fails podman healthcheck run quoll_zoo1_1

  manual 'compose.yaml down'
  prints '' podman ps --all --quiet
  compose_up
  prints again quoll get /hello --server localhost:2183
}
