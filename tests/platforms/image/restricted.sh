# shellcheck shell=bash
# Containers with a read-only root, an arbitrary user, or no capabilities.

# Usage: check_restriction USER OPTION..., with the user that the server should run as
# The second container must find the data of the first, but use its own variables.
check_restriction() {
  echo "With ${*:2}:"
  start "${@:2}" "$image"
  quoll create /kept yes
  stop
  start "${@:2}" --env ZOO_MAX_CLIENT_CNXNS=71 --env ZOO_4LW_COMMANDS_WHITELIST=conf,srvr "$image"
  prints "$1" inside '
    { zkCli.sh get /kept | grep -x yes
      echo conf | nc localhost 2181 | grep -x maxClientCnxns=71
      zkServer.sh status
      quoll reload
      quoll history /kept | grep yes
    } >&2
    stat --format=%u /proc/1'
  stop
  podman volume rm --all
}

# Usage: check_restrictions DEFAULT_USER OPTION...
check_restrictions() {
  check_restriction "$1" "${@:2}" --read-only
  check_restriction 0 "${@:2}" --cap-drop ALL
  check_restriction 1000670000 "${@:2}" --user 1000670000:0
  check_restriction 0 "${@:2}" "${restricted[@]}"
  check_restriction 4242 "${@:2}" "${restricted[@]}" --user 4242:4242
}

scenario_restricted_official() {
  local volumes=(--volume data:/data --volume datalog:/datalog)
  check_restrictions 1000 "${volumes[@]}"
  check_restriction 1000 "${volumes[@]}" "${restricted[@]}" --user 1000 --tmpfs /conf:mode=1777
}

scenario_restricted_bitnami() { check_restrictions 1001 --volume data:/bitnami; }

# A restriction must never lead to a server that ignores its configuration.
scenario_restricted_configuration() {
  local options=("${restricted[@]}" --user 4242:4242)
  mkdir --mode=700 closed
  printf '%s\n' dataDir=/data clientPort=2181 sessionRequireClientSASLAuth=true > closed/zoo.cfg
  refuses 'cannot read that folder' "${options[@]}" --volume "$PWD/closed:/conf" "$image"
  refuses 'not a readable file' "${options[@]}" --volume "$PWD/closed:/conf/zoo.cfg" "$image"
  refuses 'cannot read that folder' "${options[@]}" --volume "$PWD/closed:/opt/bitnami/zookeeper/conf" "$image"
  refuses 'not writable either' "${options[@]}" --ipc none "$image"

  echo 'JVMFLAGS=-Dzookeeper.4lw.commands.whitelist=ruok,srvr' > java.env
  start "${options[@]}" --volume "$PWD/java.env:/conf/java.env:ro" "$image"
  prints imok inside 'echo ruok | nc localhost 2181'
  refuses 'another server uses' "${options[@]}" --ipc container:server "$image"
  podman restart server
  eventually inside 'zkServer.sh status'
}

# Nor may it lead to an empty server beside the data of another user.
scenario_restricted_data() {
  local volumes=(--volume data:/data --volume datalog:/datalog)
  mkdir foreign
  refuses 'cannot write to /data' --user 4242:4242 --volume "$PWD/foreign:/data" "$image"
  refuses 'cannot write to /bitnami' "${restricted[@]}" "$image" /entrypoint.sh /run.sh
  start "${volumes[@]}" "$image"
  quoll create /kept yes
  stop
  refuses denied "${volumes[@]}" --cap-drop ALL "$image"
  refuses denied "${volumes[@]}" --user 4242:4242 "$image"
  start "${volumes[@]}" "$image"
  prints yes quoll get /kept
}
