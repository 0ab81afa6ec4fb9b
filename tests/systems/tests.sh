# shellcheck shell=bash
# What users do on each system. A test begins in an empty directory.
of_all=(
  a_server_keeps_its_data_across_a_stop_and_a_kill
  an_ensemble_survives_a_killed_leader_and_a_restart
  tools_use_the_files_of_a_running_server
  a_program_ends_when_its_lock_is_lost
)
of_linux=(a_client_proves_its_name_by_tls)
of_windows=(
  the_trial_ensemble_keeps_its_data_and_ends_with_its_command
  a_directory_that_has_lost_its_backslashes_is_refused
  kerberos_is_refused
  an_edit_adds_no_line_end
  a_rewritten_configuration_keeps_its_permissions
  a_file_is_replaced_when_its_reader_has_closed_it
  a_client_checks_a_server_by_tls
)

a_server_keeps_its_data_across_a_stop_and_a_kill() {
  configure
  serve server
  prints Created quoll create /greeting grüße
  prints 'is ours' run "${sample[@]}" "$QUOLL_SERVER"
  ends_with 3 'in use by another server' run "${program[@]}" serve zoo.cfg
  stop server
  serve server
  printf '%s\r\n' 'get /greeting' 'get /report' 'create /later here' | prints 'grüße.*under the lock' quoll shell
  crash server
  serve server
  prints '^here$' quoll get /later
  prints 'is ours' run "${sample[@]}" "$QUOLL_SERVER"
  prints '^grüße$' run "$native" get /greeting
  ends_with 1 '' grep "can't sync" server.log
}

an_ensemble_survives_a_killed_leader_and_a_restart() {
  local id leader
  for id in 1 2 3; do
    mkdir "s$id"
    printf '%s\r\n' "$id" > "s$id/myid"
    echo "server.$id=127.0.0.1:$((port + 3 + id)):$((port + 6 + id));127.0.0.1:$((port + id))" >> zoo.cfg
  done
  printf '%s\n' tickTime=2000 initLimit=30 syncLimit=15 snapCount=40 preAllocSize=8192 admin.enableServer=false \
    >> zoo.cfg
  QUOLL_SERVER=127.0.0.1:$((port + 1)),127.0.0.1:$((port + 2)),127.0.0.1:$((port + 3))
  for id in 1 2 3; do serve "s$id" --set "dataDir=s$id"; done
  for id in 1 2 3; do eventually has_mode $((port + id)) 'leader|follower'; done
  for id in 1 2 3; do has_mode $((port + id)) follower || leader=$id; done
  create_many /before 50

  crash "s$leader"
  eventually has_other_leader "$leader"
  prints 'is ours' run "${sample[@]}" "$QUOLL_SERVER"
  create_many /after 50

  # The old leader catches up, first with its own files, and then without any.
  for _ in 1 2; do
    serve "s$leader" --set "dataDir=s$leader"
    eventually has_mode $((port + leader)) follower
    prints 'after50.*before50' quoll ls / --server "127.0.0.1:$((port + leader))"
    stop "s$leader"
    rm -r "s$leader/version-2"
  done

  for id in "${!pids[@]}"; do crash "$id"; done
  for id in 1 2 3; do serve "s$id" --set "dataDir=s$id"; done
  for id in 1 2 3; do eventually has_mode $((port + id)) 'leader|follower'; done
  prints 'after50.*before50.*report' quoll ls /
  prints leader quoll status
}

the_trial_ensemble_keeps_its_data_and_ends_with_its_command() {
  local round
  for round in 1 2; do
    start trial "${program[@]}" serve --ensemble 3 --set "clientPort=$port" --set admin.enableServer=false
    eventually has_mode "$port" 'leader|follower'
    prints Created quoll create "/round$round"
    prints 'is ours' run "${sample[@]}" "$QUOLL_SERVER"
    prints round1 quoll ls /
    crash trial
    eventually ports_are_free "$port" $((port + 2))
  done
}

ports_are_free() { ! ports_are_used "$@"; }

has_other_leader() { has_mode $((port + $1 % 3 + 1)) leader || has_mode $((port + ($1 + 1) % 3 + 1)) leader; }

tools_use_the_files_of_a_running_server() {
  configure snapCount=20 audit.enable=true
  serve server
  create_many /saved 90
  prints /saved90 run "${program[@]}" log data
  prints /saved90 curl --silent --noproxy '*' "http://127.0.0.1:$((port + 1))/api/v1/changes"
  prints 'built on 2' curl --silent --noproxy '*' "http://127.0.0.1:$((port + 1))/commands/srvr"
  quoll backup backups --data zoo.cfg
  quoll export / --file export.json
  prints snapshot run "${program[@]}" purge data
  echo maxClientCnxns=7 >> zoo.cfg
  prints maxClientCnxns run "${program[@]}" reload zoo.cfg
  prints 'last good backup' quoll doctor zoo.cfg
  stop server
  quoll restore backups --to restored

  # Wine turns the ACL with which a file is created into a mode.
  prints '^$' find backups export.json data/audit.log -perm /o=r
  run "$native" backup verify backups
  serve server --set dataDir=restored
  prints saved90 quoll ls /
}

# The program is a second server, whose port shows whether it runs.
a_program_ends_when_its_lock_is_lost() {
  configure admin.enableServer=false
  serve server
  start holder "${program[@]}" lock /lock --timeout 20s -- \
    "${child[@]}" serve zoo.cfg --set dataDir=other --set "clientPort=$((port + 2))"
  eventually ports_are_used $((port + 2)) $((port + 2))
  crash server
  await_end holder 1
  prints 'Lost the lock' cat holder.log
  ends_with 1 '' ports_are_used $((port + 2)) $((port + 2))
}

a_client_proves_its_name_by_tls() {
  make_certificates
  configure "secureClientPort=$((port + 2))" secureClientPortAddress=127.0.0.1 \
    ssl.keyStore.location=server.pem ssl.trustStore.location=ca.pem
  printf '%s\n' client.secure=true ssl.keyStore.location=alice.pem ssl.trustStore.location=ca.pem > client.cfg
  serve server
  prints CN=alice quoll whoami --server "127.0.0.1:$((port + 2))" --client-configuration client.cfg
}

a_directory_that_has_lost_its_backslashes_is_refused() {
  configure 'dataLogDir=C:\quoll\logs'
  ends_with 2 'a backslash is written' run "${program[@]}" serve zoo.cfg
}

kerberos_is_refused() {
  configure
  serve server
  ends_with 1 'Kerberos only on Linux' quoll ls / --auth kerberos
}

an_edit_adds_no_line_end() {
  configure
  serve server
  quoll create /switch on
  printf '@echo two>%%1\r\n' > editor.bat
  EDITOR='cmd /c editor.bat' prints 'was set' quoll edit /switch
  prints '^74776[fF]$' quoll get /switch --bytes hex
}

a_rewritten_configuration_keeps_its_permissions() {
  configure reconfigEnabled=true standaloneEnabled=false initLimit=30 syncLimit=15 \
    "server.1=127.0.0.1:$((port + 2)):$((port + 3));127.0.0.1:$port"
  mkdir data
  echo 1 > data/myid
  chmod 600 zoo.cfg
  serve server
  eventually grep -q dynamicConfigFile zoo.cfg
  stop server
  prints '^$' find zoo.cfg zoo.cfg.bak -perm /o=r
  serve server
  eventually has_mode "$port" leader
}

a_file_is_replaced_when_its_reader_has_closed_it() {
  configure
  serve server
  quoll create /exported
  echo old > export.json
  printf '%s\r\n' '@echo open' :again '@if not exist released goto again' > hold.bat
  start reader wine cmd /c 'hold.bat < export.json'
  eventually has_said reader open
  start export "${program[@]}" export / --file export.json
  eventually grep -qs exported export.json.part
  prints '^old$' cat export.json
  touch released
  await_end export 0
  prints exported cat export.json
}

# Wine cannot load a private key, so the server runs on Linux, and the client has no certificate.
a_client_checks_a_server_by_tls() {
  make_certificates
  configure "secureClientPort=$((port + 2))" secureClientPortAddress=127.0.0.1 \
    ssl.keyStore.location=server.pem ssl.clientAuth=none
  start server "$native" serve zoo.cfg
  eventually has_said server 'listening for clients'
  QUOLL_SERVER=localhost:$((port + 2))
  printf '%s\n' client.secure=true ssl.trustStore.location=ca.pem > client.cfg
  prints zookeeper quoll ls / --client-configuration client.cfg
  (mkdir other && cd other && make_certificates && cp ca.pem ..)
  ends_with 6 'not issued by a trusted CA' run "${program[@]}" ls / --client-configuration client.cfg
}
