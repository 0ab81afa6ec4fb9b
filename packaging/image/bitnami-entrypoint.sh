#!/bin/bash
# Prepare a container as the image bitnami/zookeeper does, from the same variables, so that its chart works; then run the command.
set -ef
export ZOOCFGDIR=/opt/bitnami/zookeeper/conf
data=/bitnami/zookeeper/data
[[ -f $ZOOCFGDIR/zoo.cfg || -w $ZOOCFGDIR ]] || . /usr/share/quoll/read-only-conf.sh "$ZOOCFGDIR"
jaas=$ZOOCFGDIR/quoll_jaas.conf

refuse() {
  echo "$1" >&2
  exit 2
}

# For each variable, another one can name a file with its value. Stores, logs and the like are not such files.
for name in $(compgen -e | grep -E '^(ZOO_.*|ALLOW_.*|JVMFLAGS)_FILE$' | grep -Ev '(STORE|_LOG|_CONF|_PID)_FILE$'); do
  [ -n "${!name}" ] || continue
  [[ -r ${!name} && ! -d ${!name} ]] || refuse "$name=${!name}: the file cannot be read."
  export "${name%_FILE}=$(< "${!name}")"
done

# Switches have the values true and false from here on.
for name in ZOO_ENABLE_{AUTH,QUORUM_AUTH,ADMIN_SERVER,PROMETHEUS_METRICS} ZOO_TLS_{CLIENT,QUORUM}_ENABLE \
  ALLOW_{ANONYMOUS_LOGIN,EMPTY_PASSWORD} ZOO_{RECONFIG,LISTEN_ALLIPS}_ENABLED ZOO_FIPS_MODE; do
  value=${!name//[[:space:]]/}
  case ${value,,} in
    yes | true | 1) export "$name=true" ;;
    no | false | off | 0) export "$name=false" ;;
    '') unset "$name" ;;
    *) refuse "$name=${!name}: expected yes or no." ;;
  esac
done

# Refuse to start if a switch has the given value, unless a mounted zoo.cfg has one of the lines that close the same door.
needs() {
  local name=$1 value=$2 line
  shift 2
  [ "${!name}" = "$value" ] || return 0
  for line; do
    if grep -Eiqs "^\s*(zookeeper\.)?${line/=/\\s*[=: ]\\s*}" "$ZOOCFGDIR/zoo.cfg"; then return; fi
  done
  refuse "$name=$value has no effect: $ZOOCFGDIR/zoo.cfg exists already. Add $1 and its other settings to that file."
}

check_configuration() {
  local login=(sessionRequireClientSASLAuth=true enforce.auth.enabled=true)
  needs ZOO_ENABLE_AUTH true "${login[@]}"
  needs ALLOW_ANONYMOUS_LOGIN false "${login[@]}"
  needs ALLOW_EMPTY_PASSWORD false "${login[@]}"
  needs ZOO_ENABLE_QUORUM_AUTH true quorum.auth.serverRequireSasl=true
  needs ZOO_TLS_CLIENT_ENABLE true secureClientPort=
  needs ZOO_TLS_QUORUM_ENABLE true sslQuorum=true
}

require() {
  local name
  for name; do
    [ -n "${!name}" ] || refuse "$name is missing. Set it, or mount a zoo.cfg in /opt/bitnami/zookeeper/conf."
  done
}

# Write key=value from a variable, or else from the default.
line() {
  local value=${!2:-$3}
  value=${value//\\/\\\\}
  [ -z "$value" ] || echo "$1=${value//$'\n'/\\n}"
}

# Write a section of a JAAS file: its name, and then the names and values of its options.
section() {
  local name=$1 word words=()
  for word in "${@:2}"; do
    [[ $word != *'${'*'}'* ]] || refuse "A user or password of $name contains \${...}, which JAAS would replace."
    word=${word//\\/\\\\}
    words+=("${word//\"/\\\"}")
  done
  echo "$name { org.apache.zookeeper.server.auth.DigestLoginModule required"
  printf '  "%s"="%s"\n' "${words[@]}"
  echo '; };'
}

# Write a section from the variables with one user and its password.
login_section() {
  require "$2" "$3"
  section "$1" username "${!2}" password "${!3}"
}

# Write a section from the variables with the lists of users and passwords.
users_section() {
  local users=(${!2//[;,]/ }) passwords=(${!3//[;,]/ }) options=() index
  require "$2" "$3"
  ((${#users[@]} > 0 && ${#users[@]} == ${#passwords[@]})) || refuse "$3 needs one password for each user of $2."
  for index in "${!users[@]}"; do options+=("user_${users[index]}" "${passwords[index]}"); done
  section "$1" "${options[@]}"
}

write_users() {
  if [ "$ZOO_ENABLE_AUTH" = true ]; then
    users_section Server ZOO_SERVER_{USERS,PASSWORDS}
    [ -z "$ZOO_CLIENT_USER" ] || login_section Client ZOO_CLIENT_{USER,PASSWORD}
  fi
  if [ "$ZOO_ENABLE_QUORUM_AUTH" = true ]; then
    users_section QuorumServer ZOO_QUORUM_SERVER_{USERS,PASSWORDS}
    login_section QuorumLearner ZOO_QUORUM_LEARNER_{USER,PASSWORD}
  fi
}

write_logins() {
  if [ "$ZOO_ENABLE_AUTH" = true ]; then
    echo authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider
    echo sessionRequireClientSASLAuth=true
  elif [[ $ALLOW_ANONYMOUS_LOGIN == false || $ALLOW_EMPTY_PASSWORD == false ]]; then
    refuse "ALLOW_ANONYMOUS_LOGIN=no and ALLOW_EMPTY_PASSWORD=no need ZOO_ENABLE_AUTH=yes."
  fi
  if [ "$ZOO_ENABLE_QUORUM_AUTH" = true ]; then
    printf 'quorum.auth.%s=true\n' enableSasl learnerRequireSasl serverRequireSasl
  fi
  if [[ $ZOO_ENABLE_AUTH == true || $ZOO_ENABLE_QUORUM_AUTH == true ]]; then
    echo "java.security.auth.login.config=$jaas"
  fi
}

# Write the stores of one side, from the beginnings of its keys and of its variables.
write_stores() {
  local store
  require "$2_KEYSTORE_FILE"
  for store in keyStore trustStore; do
    line "$1.$store.location" "$2_${store^^}_FILE"
    line "$1.$store.password" "$2_${store^^}_PASSWORD"
    line "$1.$store.type" "$2_${store^^}_TYPE"
  done
}

write_tls() {
  line fips-mode ZOO_FIPS_MODE
  if [ "$ZOO_TLS_CLIENT_ENABLE" = true ]; then
    line secureClientPort ZOO_TLS_PORT_NUMBER 3181
    line ssl.clientAuth ZOO_TLS_CLIENT_AUTH need
    write_stores ssl ZOO_TLS_CLIENT
  fi
  if [ "$ZOO_TLS_QUORUM_ENABLE" = true ]; then
    echo sslQuorum=true
    line ssl.quorum.clientAuth ZOO_TLS_QUORUM_CLIENT_AUTH need
    write_stores ssl.quorum ZOO_TLS_QUORUM
  fi
}

write_configuration() {
  local server number=0 port=${ZOO_PORT_NUMBER:-2181}
  echo "dataDir=$data"
  # The image sets /datalog for its other entry point. Users of Bitnami's image do not keep that folder.
  if [[ $ZOO_DATA_LOG_DIR != /datalog || -e /datalog/version-2 ]]; then line dataLogDir ZOO_DATA_LOG_DIR; fi
  line clientPort ZOO_PORT_NUMBER 2181
  line tickTime ZOO_TICK_TIME 2000
  line initLimit ZOO_INIT_LIMIT 10
  line syncLimit ZOO_SYNC_LIMIT 5
  line preAllocSize ZOO_PRE_ALLOC_SIZE 65536
  line snapCount ZOO_SNAPCOUNT 100000
  line maxCnxns ZOO_MAX_CNXNS 0
  line maxClientCnxns ZOO_MAX_CLIENT_CNXNS 60
  line maxSessionTimeout ZOO_MAX_SESSION_TIMEOUT 40000
  line 4lw.commands.whitelist ZOO_4LW_COMMANDS_WHITELIST "srvr, mntr"
  line autopurge.purgeInterval ZOO_AUTOPURGE_INTERVAL 1
  line autopurge.snapRetainCount ZOO_AUTOPURGE_RETAIN_COUNT 3
  line reconfigEnabled ZOO_RECONFIG_ENABLED false
  line quorumListenOnAllIPs ZOO_LISTEN_ALLIPS_ENABLED false
  # A pod's name may resolve long after its start.
  echo electionPortBindRetry=0
  line peerType ZOO_PEER_TYPE
  line admin.enableServer ZOO_ENABLE_ADMIN_SERVER true
  line admin.serverPort ZOO_ADMIN_SERVER_PORT_NUMBER 8080
  if [ "$ZOO_ENABLE_PROMETHEUS_METRICS" = true ]; then
    echo metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
    line metricsProvider.httpPort ZOO_PROMETHEUS_METRICS_PORT_NUMBER 7000
  fi
  write_logins
  write_tls

  # host:2888:3888::number; without numbers, they count from 1.
  for server in ${ZOO_SERVERS//[;,]/ }; do
    number=$((number + 1))
    if [[ $server =~ ^(.*)::([0-9]+)$ ]]; then
      echo "server.${BASH_REMATCH[2]}=${BASH_REMATCH[1]};$port"
    else
      echo "server.$number=$server;$port"
    fi
  done
  [ -z "$ZOO_CFG_EXTRA" ] || echo "$ZOO_CFG_EXTRA"
}

# The server reads this variable too, and refuses to start if an existing zoo.cfg lacks a protective setting of it.
ZOO_CFG_EXTRA=$(
  line admin.serverAddress ZOO_ADMIN_SERVER_ADDRESS
  if [ -f "$ZOOCFGDIR/zoo.cfg" ]; then
    [ "$ZOO_TLS_CLIENT_AUTH" != need ] || echo ssl.clientAuth=need
    [ "$ZOO_TLS_QUORUM_CLIENT_AUTH" != need ] || echo ssl.quorum.clientAuth=need
  fi
  for line in $ZOO_CFG_EXTRA; do echo "$line"; done
  for name in $(compgen -e | grep '^ZOO_CFG_' | grep -vx ZOO_CFG_EXTRA); do
    key=${name#ZOO_CFG_}
    echo "${key//_/.}=${!name}"
  done
)
export ZOO_CFG_EXTRA

# Write a function's output to a file that only this user can read. A refusal leaves no half of the file.
save() {
  local text
  text=$("$1")
  (umask 077 && echo "$text" > "$2")
}

if [ -f "$ZOOCFGDIR/zoo.cfg" ]; then check_configuration; else save write_configuration "$ZOOCFGDIR/zoo.cfg"; fi

# Each start takes the present passwords. zkCli.sh logs in as ZOO_CLIENT_USER.
if grep -Fq "$jaas" "$ZOOCFGDIR/zoo.cfg"; then
  save write_users "$jaas"
  [ -e "$ZOOCFGDIR/zookeeper-env.sh" ] ||
    echo "CLIENT_JVMFLAGS=\"-Djava.security.auth.login.config=$jaas \$CLIENT_JVMFLAGS\"" > "$ZOOCFGDIR/zookeeper-env.sh"
fi

mkdir -p "$data" || {
  echo "User $UID cannot write to ${data%/*}. Mount a volume there that this user can write to." >&2
  exit 1
}
[ -f "$data/myid" ] || echo "${ZOO_SERVER_ID:-1}" > "$data/myid"
exec "$@"
