#!/bin/bash
# The files that a release stores. Both commands need a network of their own, in which the default ports are free.
#   stored.sh write PROGRAM ARCHIVE APPLICATION   lets a new release's programs write each kind of file
#   stored.sh check PROGRAM ARCHIVE APPLICATION   checks that later programs read in them what the release has read
# APPLICATION is the program of tests/Quoll.EmbeddedHost, from the same build as PROGRAM.
set -euo pipefail
here=$(dirname "$(realpath "$0")")
quoll=$(realpath "$2") archive=$(realpath "$3") application=$(realpath "$4") work=$(mktemp -d)
trap 'jobs -p | xargs --no-run-if-empty kill -9; cat "$work/log"; rm -rf "$work"' EXIT
cd "$work"
touch log
ip link set lo up
export TZ=UTC

# The digest is that of super:secret.
settings=(clientPort=2181 tickTime=2000 initLimit=10 syncLimit=5 preAllocSize=64 snapCount=70 admin.enableServer=false
  extendedTypesEnabled=true DigestAuthenticationProvider.superDigest=super:lK75jTNcA+U9vtVEw5vB51mj/w4=)
voters=(server.1=127.0.0.1:2881:3881 server.2=127.0.0.1:2882:3882 server.3=127.0.0.1:2883:3883)

start() { # data directory, then further lines
  printf '%s\n' "dataDir=$1" "${settings[@]}" "${@:2}" > "${file:-zoo.cfg}"
  "$quoll" serve "${file:-zoo.cfg}" >> log 2>&1 &
}

start_member() { start member standaloneEnabled=false reconfigEnabled=true server.1=127.0.0.1:2888:3888; }

start_voters() { # ids
  for id; do
    file=zoo.cfg.$id start "${name:-voter}$id" "clientPort=218$id" leaderTimeout=0 "${voters[@]}"
  done
}

crash() {
  for server in $(jobs -pr); do
    kill -9 "$server"
    wait "$server" 2> /dev/null || [ $? -eq 137 ]
  done
}

ask() { "$quoll" "$@" --auth digest:super:secret --timeout 40; }

# Creates znodes of each kind below /app.
fill() { # number of sequential znodes
  {
    printf '%s\n' 'create /app' 'create /app/grüße ünï' 'create /app/bytes' 'set -b /app/bytes AP+A' \
      'create /app/closed secret digest:ann:qvKDIbb8xyBJFpPANn6w+6Ikke4=:rw,ip:10.0.0.0/8:r' \
      'create -c /app/container' 'create /app/container/child' 'create -t 1000000000000 /app/ttl' \
      'setquota -n 1000 /app'
    seq --format 'create -s /app/item- %g' "$1"
  } | ask shell
}

# Prints the data, stat and ACL of each znode.
describe() { ask ls -R /app | LC_ALL=C sort | sed 's/.*/get -s -b &\ngetAcl &/' | ask shell; }

# Server 1 misses the second epoch, and then runs alone. The others take a snapshot in that epoch, after which only
# quoll.history tells them of the first.
write_histories() {
  for id in 1 2 3; do mkdir "voter$id" && echo "$id" > "voter$id/myid"; done
  start_voters 1 2
  ask create /first
  crash
  touch voter3/initialize
  start_voters 2 3
  seq --format 'create /second-%g' 100 | ask shell --server 127.0.0.1:2182
  crash
  start voter1 runAlone=true
  ask stat /first
  crash
  ls voter1/version-2/quoll.alone voter2/version-2/quoll.history
}

# If server 1 ignored quoll.alone, its higher epoch would win the election, although it lacks confirmed writes.
check_histories() {
  local history=voter2/version-2/quoll.history first
  first=$(grep --max-count=1 ^epoch= $history)
  cp $history released.history
  start_voters 1 2
  ask set /second-100 later
  kill $!
  wait $!
  crash
  if cmp --silent $history released.history; then echo "$history was not saved" >> log; return 1; fi
  grep --line-regexp --fixed-strings "$first" $history
}

# There are too few transactions for a snapshot, and no child shows the counter. Only the jump in the log has it.
write_counter() {
  start counter
  echo '{"path":"","data":"","sequenceCounter":1500000000}' | ask import /queue
  ask export /queue -f counter.jsonl
  ask backup counter-backups --data zoo.cfg
  crash
  grep --text --count quoll-raises-counter-to-1500000000 counter/version-2/log.1
}

counter_continues() { # path
  ask create -s "$1/item-" | diff <(echo "Created $1/item-1500000000") -
}

check_counter() {
  start counter
  counter_continues /queue
  ask import /copy -f counter.jsonl
  counter_continues /copy
  crash
  "$quoll" restore counter-backups --to counter-restored
  start counter-restored
  counter_continues /queue
  crash
}

await() { # command
  local deadline=$((SECONDS + 60))
  until "$@" &> /dev/null; do
    if ((SECONDS > deadline)); then echo "$*: no success in time" >> log; return 1; fi
    sleep 0.05
  done
}

# Server 1 runs alone until a client has seen an ephemeral znode expire. No client writes, so the run has only the mark.
write_mark() {
  for id in 1 2; do mkdir "marked$id" && echo "$id" > "marked$id/myid"; done
  name=marked start_voters 1 2
  ask create /lock
  mkfifo input
  "$quoll" shell --timeout 10 <> input &
  echo 'create -e /lock/holder' > input
  await ask stat /lock/holder
  crash
  start marked1 runAlone=true
  ask ls -w /lock
  crash
  rm -r input marked2
}

# Without the mark, the server would undo the run as soon as it starts as a member, and the lock's holder would return.
# The other voters stay down, so that only the files decide.
check_mark() {
  "$quoll" log marked1/version-2 > marked.txt
  name=marked start_voters 1
  await "$quoll" health
  crash
  "$quoll" log marked1/version-2 | diff marked.txt -
  start marked1 runAlone=true
  ask ls /lock | diff <(echo '[]') -
  crash
}

# Starts the only server of the folder "secure", with the files that install.sh would copy.
start_secure() {
  sed "s|/etc/quoll|$work/secure/servers/localhost|; s|/var/lib/quoll|$work/secure-data|" \
    secure/servers/localhost/zoo.cfg > zoo.cfg
  "$quoll" serve zoo.cfg >> log 2>&1 &
}

as_client() { "$quoll" "${@:2}" --server localhost:2281 --client-configuration "$1/client.cfg" --timeout 40; }

write_init() {
  "$quoll" init secure --servers localhost --clients app --days 3650
  mkdir secure-data && cp secure/servers/localhost/myid secure-data && touch secure-data/initialize
  start_secure
  as_client secure/clients/admin setAcl / world:anyone:r
  as_client secure/clients/admin create /app kept x509:CN=app:cdrwa
  crash
}

# The released files work as they are. After a renewal, so do the new ones, beside a client with its old certificate.
check_init() {
  start_secure
  as_client secure/clients/app get /app | diff <(printf kept) -
  crash
  cp -r secure/clients/app released-app
  "$quoll" init secure --renew --days 30 --clients billing
  if cmp --silent {released-,secure/clients/}app/client.pem; then echo "app was not renewed" >> log; return 1; fi
  start_secure
  as_client released-app create /app/old
  as_client secure/clients/app create /app/new
  as_client secure/clients/billing whoami | grep CN=billing
  crash

  grep revokedCertificatesFile secure/servers/localhost/zoo.cfg || prepare_for_revocation
  "$quoll" init secure --revoke app
  is_locked_out app released-app
}

# A folder of 0.2.1459 would not install the list of revoked certificates. The command prints the steps to change that.
prepare_for_revocation() {
  if "$quoll" init secure --revoke app 2> steps; then echo "--revoke has no effect, but succeeded" >> log; return 1; fi
  "$quoll" init secure --renew --days 30 2>&1 | grep 'Warning: No key is locked out yet'
  PATH=$(dirname "$quoll"):$PATH sh -ec "$(grep '^  ' steps)"
}

# The server accepts the client's present key, and gives the revocation as its reason for rejecting the old one.
is_locked_out() { # client, folder of its old key
  local lines
  lines=$(wc --lines < log)
  start_secure
  as_client "secure/clients/$1" create -s "/$1/admitted-"
  if as_client "$2" health --ready; then echo "the revoked key in $2 is accepted" >> log; return 1; fi
  await awk "NR > $lines && /CN=$1, is revoked/ { found = 1 } END { exit !found }" log
  crash
}

write_revoked() {
  "$quoll" init secure --clients orders
  start_secure
  as_client secure/clients/admin create /orders kept x509:CN=orders:cdrwa
  as_client secure/clients/orders get /orders
  crash
  cp -r secure/clients/orders stolen
  "$quoll" init secure --revoke orders
  is_locked_out orders stolen
}

# The server reads its released copy of the list. Then init reads the folder's list, from which it restores that copy.
check_revoked() {
  is_locked_out orders stolen
  rm secure/servers/localhost/revoked-certificates
  "$quoll" init secure
  is_locked_out orders stolen
}

start_embedded() {
  DOTNET_EnableDiagnostics=0 "$application" --hostBuilder:reloadConfigOnChange=false \
    --Quoll:dataDir=embedded --Quoll:standaloneEnabled=true "${settings[@]/#/--Quoll:}" >> log 2>&1 &
}

# There are enough transactions for a snapshot, and the last ones are only in the log.
write_embedded() {
  start_embedded
  fill 100
  await compgen -G 'embedded/version-2/snapshot.[1-9a-f]*'
  ask multi 'set /app/ttl later' 'delete /app/item-0000000010'
  describe > embedded.txt
  crash
}

# Both an application and the program open the released directory, each from a copy that the other has not changed.
check_embedded() {
  cp -r embedded moved-out
  start_embedded
  describe | diff embedded.txt -
  ask create /app/later
  crash
  start moved-out
  describe | diff embedded.txt -
  crash
}

closed_tree() { printf '%s\n' '{"path":"","data":"","acl":"world:anyone:r"}' '{"path":"/child","data":""}'; }

# An import without a login leaves the entry of a random user. With inheritAcls, a login leaves its own and a mark.
write_killed_copies() {
  start killed inheritAcls=/marked
  closed_tree | "$here/kill_at_sync.py" "$quoll" import /random
  closed_tree | "$here/kill_at_sync.py" "$quoll" import /marked --auth digest:ann:secret
  ask getAcl /random | tee killed.txt | grep quoll-temporary-
  ask getAcl /marked | tee -a killed.txt | grep 0.0.0.0/32
  crash
}

# Both entries are recognized as temporary: no new znode inherits one, and repeating the import removes it.
check_killed_copies() {
  local final=$'\'world,\'anyone\n: r'
  start killed inheritAcls=/marked,/random
  { ask getAcl /random && ask getAcl /marked; } | diff killed.txt -
  for root in /random /marked; do
    ask create $root/new
    ask getAcl $root/new | diff <(echo "$final") -
  done
  closed_tree | ask import /random --overwrite
  closed_tree | "$quoll" import /marked --overwrite --auth digest:ann:secret
  for root in /random /marked; do ask getAcl $root | diff <(echo "$final") -; done
  crash
}

# The status of a job without copies has the exit code 1.
job_status() { ask cron /job --output json || [ $? -eq 1 ]; }

job_has() { job_status | grep --fixed-strings "$1"; }

job_fields() { grep -oP '"(format|schedule|timeZone|next|lastSuccess|due|attempt|by|token|started|outcome)":[^,}]*'; }

# The first run succeeds, and the second kills its copy. So the record has a success, and a run without an outcome.
write_job() {
  start job
  # shellcheck disable=SC2016
  "$quoll" cron /job --schedule @every_second -- sh -c 'mkdir ran || kill -9 $PPID' 2>> log &
  wait $! || [ $? -eq 137 ]
  await job_has noCopies
  ask get /job/record | tee job.json | grep '"lastSuccess":".*"outcome":"running"'
  crash
  rmdir ran
}

# A new yearly job would wait for its time. This one runs at once, because the released record says that a run is owed.
check_job() {
  start job
  job_status | job_fields | sort | diff <(job_fields < job.json | sort) -
  "$quoll" cron /job --schedule @yearly --max-delay 400d -- sh -c 'printenv QUOLL_DUE >> job.runs; exit 3' 2>> log &
  await job_has '"outcome":"failed"'
  job_has "$(job_fields < job.json | grep lastSuccess)"
  job_has "\"due\":\"$(< job.runs)\""
  if grep --fixed-strings "\"due\":\"$(< job.runs)" job.json; then echo "a run was repeated" >> log; return 1; fi
  crash
}

# The job is due every second, so it owes a run whenever the record is read.
write_paused_job() {
  start paused
  "$quoll" cron /job --schedule @every_second -- true 2>> log &
  await job_has '"outcome":"succeeded"'
  ask cron /job --pause
  kill $!
  wait $!
  ask get /job/record | tee paused.json | grep quoll-job/1-paused
  crash
}

# A leader starts nothing for the released record until the job is resumed.
check_paused_job() {
  start paused
  job_status | job_fields | sort | diff <(job_fields < paused.json | sort) -
  "$quoll" cron /job --schedule @every_second -- touch paused.ran 2> paused.log &
  await grep 'is paused' paused.log
  if [ -e paused.ran ]; then echo "a paused job has run" >> log; return 1; fi
  ask cron /job --resume
  await test -e paused.ran
  crash
}

# The run kills its instance, so the record keeps a run in progress whose deadline passes.
write_job_deadline() {
  start deadline
  # shellcheck disable=SC2016
  "$quoll" cron /job --schedule @every_second --run-timeout 10s -- sh -c 'kill -9 $PPID' 2>> log &
  wait $! || [ $? -eq 137 ]
  await job_has noCopies
  await job_has overdue
  # The next scheduled time would make the job overdue, too.
  ask get /job/record | sed 's/"next":"[^"]*"/"next":"2200-01-01T00:00:00Z"/' > deadline.json
  ask set /job/record < deadline.json
  grep '"outcome":"running"' deadline.json | grep '"deadline":"'
  crash
}

# Only the released deadline makes the job overdue. The alert ends when a leader has settled the run.
check_job_deadline() {
  start deadline
  job_status | job_fields | sort | diff <(job_fields < deadline.json | sort) -
  job_has '"alerts":["noCopies","interrupted","overdue"]'
  "$quoll" cron /job --schedule @yearly -- true 2>> log &
  await job_has '"alerts":["interrupted"]'
  crash
}

job_runs() { ask cron /job --runs --output json || [ $? -eq 1 ]; }

# The list has a success and a failure.
write_job_runs() {
  start runs
  "$quoll" cron /job --schedule @every_second -- mkdir once 2>> log &
  await job_has '"outcome":"failed"'
  kill $!
  wait $!
  job_runs | job_fields > runs.txt
  grep succeeded runs.txt && grep failed runs.txt
  crash
  rmdir once
}

check_job_runs() {
  start runs
  job_runs | job_fields | diff runs.txt -
  crash
}

# The writer is killed, so the data also has its claims, its members and their report.
write_work() {
  start work
  "$application" write-work > work.txt 2>> log &
  await grep stored work.txt
  crash
  cp -r work work-read
  start work-read
  "$application" read-work 2>> log | tee work.txt
  crash
  rm -r work-read
}

check_work() {
  start work
  timeout 120 "$application" read-work 2>> log | diff work.txt -
  crash
}

# The status of a paused queue has the exit code 1.
is_paused() { { ask queue /queue --output json || [ $? -eq 1 ]; } | grep '"alerts":\[[^]]*"paused"'; }

delayed_item() {
  ask queue /queue --show entry-100-0000000000 --output json | grep -oP '"(state|attempts|nextAttempt)":[^,}]*'
}

has_delay() { ask get /queue/attempts/entry-100-0000000000 | grep '"delay":'; }

# The work on the first item asks for a delay. The second item is added during a pause.
write_delay_and_pause() {
  start delay
  ask queue /queue --add delayed
  "$application" delay-items 2>> log &
  await has_delay
  ask queue /queue --pause
  ask queue /queue --add waiting
  is_paused
  delayed_item > delay.txt
  crash
}

# The delayed item is the older one, so a consumer that ignored the delay would print it first.
check_delay_and_pause() {
  start delay
  # Before, the state of such an item was "failing"; the changelog has the step.
  delayed_item | diff <(sed s/failing/delayed/ delay.txt) -
  is_paused
  ask queue /queue --resume
  if is_paused; then echo "the pause has not ended" >> log; return 1; fi
  "$application" delay-items > delivered.txt 2>> log &
  await grep waiting delivered.txt
  diff <(echo waiting) delivered.txt
  crash
}

# The folder "installed" stands for a server that has missed all changes. The change of the CA is unfinished.
write_changed_init() {
  "$quoll" init changed --servers localhost --clients app,gone --days 3650
  mkdir installed && cp changed/servers/localhost/{zoo.cfg,ca.pem,server.pem} installed
  "$quoll" init changed --set maxClientCnxns=77
  "$quoll" init changed --remove gone
  "$quoll" init changed --change-ca begin
  ls changed/old-ca.pem changed/removed/gone changed/servers/localhost/earlier
}

# The whole of install.sh needs the service, so this runs only its test of whether --update may replace a file.
is_replaceable() ( # file in the folder "installed"
  cd changed/servers/localhost
  etc=$work/installed sh -ec "$(sed -n '/^is_known()/,/^}/p' install.sh); is_known $1"
)

# After these runs, only the released earlier/ has the installed files.
check_changed_init() {
  if "$quoll" init changed --change-ca finish; then echo "a CA in use was removed" >> log; return 1; fi
  "$quoll" init changed --renew --days 30
  "$quoll" init changed --change-ca finish
  grep --line-regexp maxClientCnxns=77 changed/servers/localhost/zoo.cfg
  grep CN=gone changed/servers/localhost/revoked-certificates
  if [ -e changed/clients/gone ]; then echo "a removed client has a new key" >> log; return 1; fi
  for copy in zoo.cfg ca.pem server.pem; do is_replaceable "$copy"; done
  echo '# An edit' >> installed/zoo.cfg
  if is_replaceable zoo.cfg; then echo "an edit would be overwritten" >> log; return 1; fi
}

kinds() { "$quoll" export "$1" --data zoo.cfg | grep -oP '"(path|kind|ttl)":[^,}]*'; }

# Only an export from files has the kinds of znodes.
write_kinds() {
  start kinds
  fill 1
  crash
  "$quoll" export /app --data zoo.cfg > kinds.jsonl
  kinds /app > kinds.txt
  grep '"kind":"container"' kinds.txt
  grep '"kind":"ttl"' kinds.txt
  rm -r kinds
}

check_kinds() {
  start kinds
  ask import /copy -f kinds.jsonl
  crash
  kinds /copy | diff kinds.txt -
}

# The application takes the place of the first voter, and gets its settings from /config.
start_with_settings() {
  local lines=(dataDir=settings1 "${settings[@]}" leaderTimeout=0 "${voters[@]}")
  DOTNET_EnableDiagnostics=0 "$application" --hostBuilder:reloadConfigOnChange=false --urls=http://127.0.0.1:5000 \
    --Trial:Settings=/config "${lines[@]/#/--Quoll:}" >> log 2>&1 &
}

has_setting() { [ "$(curl --silent --noproxy '*' --max-time 10 http://127.0.0.1:5000/setting/greeting)" = grüße ]; }

write_settings() {
  for id in 1 2; do mkdir "settings$id" && echo "$id" > "settings$id/myid"; done
  name=settings start_voters 1 2
  ask multi 'create /config' 'create /config/greeting grüße'
  crash
  name=settings start_voters 2
  start_with_settings
  await has_setting
  await grep greeting settings1/settings-*.json
  crash
  rm -r settings2
}

# The other voters stay down, so the setting can come only from the released copy.
check_settings() {
  start_with_settings
  await has_setting
  crash
}

# The server deletes an empty container that was used after the lock, so it has also checked the lock's path.
containers_are_checked() {
  printf '%s\n' 'create -c /empty' 'create /empty/child' 'delete /empty/child' | ask shell
  await has_only_lock
}

has_only_lock() { [ "$(ask ls /)" = '[lock, zookeeper]' ]; }

start_lock() { start lock znode.container.checkIntervalMs=100; }

lock_has_data() {
  containers_are_checked
  ask ls /lock | diff <(echo '[keep]') -
  ask get /lock | diff <(printf grüße) -
}

# The recipe creates the path as a container, and adds the child "keep" when the holder that stored the data leaves.
write_lock_data() {
  start_lock
  "$quoll" lock /lock --timeout 40 -- "$quoll" set /lock grüße --timeout 40
  lock_has_data
  crash
}

# The released child is no contender, so the lock is free. A hold excludes others, and leaves the data in place.
check_lock_data() {
  local take=("$quoll" lock /lock --timeout 40 --wait 0 --conflict-exit-code)
  start_lock
  lock_has_data
  "${take[@]}" 75 -- "${take[@]}" 0 -- false
  lock_has_data
  crash
}

write() {
  start data
  fill 40
  ask backup backups --data zoo.cfg
  ask multi 'set /app/ttl later' 'delete /app/item-0000000010'
  ask backup backups --data zoo.cfg
  ask export /app -f export.jsonl
  describe > znodes.txt
  crash
  mkdir member && echo 1 > member/myid
  start_member
  ask reconfig -add 'server.2=127.0.0.1:2889:3889:observer;2182'
  ask config > members.txt
  crash
  write_histories
  write_counter
  write_mark
  write_init
  write_killed_copies
  write_revoked
  write_embedded
  write_job
  write_paused_job
  write_job_deadline
  write_job_runs
  write_work
  write_kinds
  write_settings
  write_delay_and_pause
  write_changed_init
  write_lock_data
  tar --create --gzip --numeric-owner --file="$archive" --exclude=./log --exclude='./zoo.cfg*' .
}

check() {
  tar --extract --file="$archive"
  start data
  describe | diff znodes.txt -
  ask import /copy -f export.jsonl
  ask diff /app /copy
  crash
  [ -d backups ] || return 0

  "$quoll" backup verify backups
  "$quoll" restore backups --to restored
  start restored
  describe | diff znodes.txt -
  crash
  start_member
  ask config | diff members.txt -
  crash
  [ ! -d voter1 ] || check_histories
  [ ! -d counter ] || check_counter
  [ ! -d marked1 ] || check_mark
  [ ! -d stolen ] || check_revoked
  [ ! -d secure ] || check_init
  # A renewal and a further revocation keep the released line of the list.
  [ ! -d stolen ] || is_locked_out orders stolen
  [ ! -d killed ] || check_killed_copies
  [ ! -d embedded ] || check_embedded
  [ ! -d job ] || check_job
  [ ! -d paused ] || check_paused_job
  [ ! -d deadline ] || check_job_deadline
  [ ! -d runs ] || check_job_runs
  [ ! -d work ] || check_work
  [ ! -f kinds.jsonl ] || check_kinds
  [ ! -d settings1 ] || check_settings
  [ ! -d delay ] || check_delay_and_pause
  [ ! -d changed ] || check_changed_init
  [ ! -d lock ] || check_lock_data
}

case $1 in
  write | check) "$1" ;;
  *) echo "stored.sh: there is no command '$1'" > log; exit 2 ;;
esac
