# shellcheck shell=bash
scene_checklist() {
  # A pause of a busy machine must not cause an election.
  sed -Ei 's/^ *quoll init prod --servers .*/& --set leaderTimeout=5000/' /mnt/waiting/*
  machines 1 2 3
  for id in 1 2 3; do ssh "zk$id" systemctl start quoll; done
  run '--servers'
  install_on_all "$(take install.sh)"
  serve_securely
  run 'quoll status'
  fails as_client app quoll setAcl / x509:CN=app:cdrwa
  run 'create /app'
  quoll sync / --server zk1:2281 # the backup must contain /app
  run 'quoll-backup.timer'
  run 'backup verify'
  cp -r /var/backups/quoll first-backups
  run '--clients billing'
  eventually sh -c 'quoll listquota /billing | grep countHardLimit=100000'
  cp -r prod/clients/admin .
  as_client app quoll create /app/config hello
  quoll delete /app/config --server zk1:2281
  sudo quoll undelete /app/config --client-configuration admin/client.cfg --yes
  rm -r admin
  as_client app quoll get /app/config | shows hello
  run curl
  ask_console admin / | shows '<title>'
  ask_console app /api/v1/znodes/app/config | shows aGVsbG8=
  ask_console billing /api/v1/znodes/app/config | shows 'do not have permission to read'
  fails curl --silent --fail --cacert prod/ca.pem https://zk1:8080/
  store_a_password
  share_services

  # On zk1, its own name resolves to all of its addresses.
  for _ in 1 2 3 4 5; do quoll sessions --server zk1:2281; done

  fails as_client app quoll create /other
  printf '%s\n' client.secure=true ssl.trustStore.location=prod/ca.pem > stranger.cfg
  fails quoll ls / --client-configuration stranger.cfg --timeout 2s
  [ -z "$(ss -Hltn sport 2181)" ]
  curl --silent http://zk2:7000/metrics | grep -E '^peer_connections_without_tls 0'
  [ "$(stat --format=%U:%G:%a /etc/quoll/{server.pem,session-secret} | uniq)" = root:quoll:640 ]

  lock_out_billing
  echo '# edited' >> /etc/quoll/zoo.cfg
  run 'prod --renew'
  update_servers --renew
  eventually doctor_names
  fails sh prod/servers/zk2/install.sh --renew
  fails sh prod/servers/zk1/install.sh --new
  sh prod/servers/zk1/install.sh --renew | shows 'already installed'
  quoll init other --servers zk1,zk2,zk3
  cp prod/session-secret other/servers/zk1
  fails sh other/servers/zk1/install.sh --renew
  cmp prod/servers/zk1/server.pem /etc/quoll/server.pem
  grep '# edited' /etc/quoll/zoo.cfg
  replace_lost_machine
  refuse_stolen_key
  restore_first_backup
  refuse_stolen_key
  sudo quoll doctor /etc/quoll/zoo.cfg --timeout 60s
}

store_a_password() {
  local password=/app/config/orders/Mail/Password
  run Mail/Password
  eventually as_client app quoll get $password
  as_client app quoll get $password | shows secret
  { fails as_client billing quoll get $password 2>&1; } | shows 'Insufficient permission'
  as_client app quoll set $password changed
  [[ $(quoll ls /) != *config* ]]
}

share_services() {
  run 'create /services'
  eventually as_client app quoll put /services/orders/first here
  eventually as_client billing quoll get /services/orders/first
  as_client billing quoll put /services/billing/first here
}

# Sets up the checklist's ensemble for another page's scene, with the znode /kept, and leaves the checklist's shell.
# From now on, ssh and scp begin in a folder of the other machine's own, where the workstation's files are missing.
init_ensemble() {
  machines 1 2 3
  run_from operate/checklist --servers
  install_on_all "$(borrow operate/checklist install.sh)"
  serve_securely
  run_from operate/checklist 'export QUOLL_SERVER'
  run_from operate/checklist 'create /app'
  quoll create /kept yes
  export remote_home=/tmp
}

# Usage: install_on_all BLOCK. Copies the servers' folders, and runs the block on each server.
install_on_all() {
  local id
  cp -r prod/servers/* .
  for id in 1 2 3; do ssh "zk$id" bash -ec "$(sed "s/zk1/zk$id/g" "$1")"; done
}

# Usage: update_servers OPTION [HOST...]
# Runs the loop "Update the servers" for another procedure, which may name the option and the hosts.
update_servers() {
  local hosts=${*:2}
  block=$(borrow operate/configuration 'install.sh --update')
  rm -f "/mnt/shown/${block##*/}" # the page shows the output for its own example
  sed -i "s/--update/$1/; s/zk1 zk2 zk3/${hosts:-&}/" "$block"
  # The servers load the files of a renewal by themselves, so the page has its reader repeat the last command.
  [ "$1" != --renew ] || sed -i 's/^quoll doctor/eventually &/' "$block"
  paste_block . "$block"
}

# Usage: doctor_names MACHINE... Fails unless exactly these servers differ from their folders.
doctor_names() {
  local findings
  findings=$(quoll doctor)
  echo "$findings"
  [ "$(sed -n '/differs from its folder/p' <<< "$findings" | grep -oP 'zk.(?=:2281)' | sort | xargs)" = "$*" ]
}

# The steps of tls.md. Meanwhile, another application writes under a lock, which it would lose with its session.
lock_out_billing() {
  # shellcheck disable=SC2034 # steps.sh reads it. As with paste_twice, each block runs twice, but only here.
  local pastes=2
  cp -r prod/clients/billing prod/clients/stolen
  cp -r prod/servers/zk1 older-zk1
  as_client app quoll lock /app/lock -- sh -ec 'until test -e locked-out; do quoll put /app/load x; done' &
  local writer=$!
  eventually as_client app quoll get /app/load
  run_from operate/tls --revoke
  # Step 2. Another paste of step 1 must neither revoke this key, nor replace the copy of the stolen one.
  cp -r prod/clients/billing prod/clients/handed-out
  fails . "$block"
  cmp {prod/clients/stolen,old-billing}/client.pem
  update_servers --renew
  for id in 1 2 3; do eventually fails as_client stolen quoll health --ready --server "zk$id:2281"; done
  touch locked-out
  wait $writer
  quoll doctor --timeout 60s | shows 'reject the same revoked certificates'
  block=$(borrow operate/tls old-billing/client.cfg)
  fails . "$block"
  fails . "$block"
  as_client handed-out serves zk{1,2,3}:2281
  sh older-zk1/install.sh --renew | shows 'no new revoked key'
  systemctl restart quoll
  serve_securely
  refuse_stolen_key
}

refuse_stolen_key() {
  local id
  for id in 1 2 3; do
    as_client billing serves "zk$id:2281"
    fails as_client stolen quoll health --ready --server "zk$id:2281"
  done
  fails as_client stolen quoll whoami --timeout 2s
}

# The backup is older than the revocation.
restore_first_backup() {
  local id
  for id in 1 2 3; do ssh "zk$id" systemctl stop quoll; done
  quoll restore first-backups --to restored
  for id in 1 2 3; do
    ssh "zk$id" bash -ec 'rm -r /var/lib/quoll/version-2; cp -r restored/version-2 /var/lib/quoll
      chown -R quoll: /var/lib/quoll/version-2; systemctl start quoll'
  done
  serve_securely
}

# Usage: as_client NAME COMMAND...
as_client() { QUOLL_CLIENT_CONFIGURATION=prod/clients/$1/client.cfg "${@:2}"; }

serve_securely() { as_client app serves zk{1,2,3}:2281; }

# Usage: ask_console CLIENT PATH
ask_console() {
  curl --silent --compressed --cacert prod/ca.pem --cert "prod/clients/$1/client.pem" "https://zk1:8080$2"
}

replace_lost_machine() {
  systemctl stop quoll
  mv /var/lib/quoll/myid .
  { sh prod/servers/zk1/install.sh --replace 2>&1 || true; } | shows 'systemctl start quoll'
  mv myid /var/lib/quoll
  rm /etc/quoll/*
  fails sh prod/servers/zk1/install.sh --new
  fails sh prod/servers/zk2/install.sh --replace
  rm -r /var/lib/quoll/*
  sh prod/servers/zk1/install.sh --replace
  eventually has_logged 'its disk was lost'
  serve_securely
}
