# shellcheck shell=bash
scene_checklist() {
  machines 1 2 3
  for id in 1 2 3; do ssh "zk$id" systemctl start quoll; done
  run 'Quoll CA'
  sample checklist dataDir > zoo.cfg
  run myid
  for id in 2 3; do
    sed -i "1s/[0-9]/$id/g" "$block"
    repeat_on "zk$id"
  done
  printf '%s\n' client.secure=true ssl.trustStore.location=ca.pem > stranger.cfg
  cat stranger.cfg - <<< ssl.keyStore.location=app.pem > app.cfg
  QUOLL_CLIENT_CONFIGURATION=app.cfg serves zk{1,2,3}:2281
  run admin.cfg
  run setAcl
  run quoll-backup.timer
  run 'backup verify'

  # On zk1, its own name resolves to all of its addresses.
  for _ in 1 2 3 4 5; do quoll sessions --server zk1:2281; done

  quoll create /app/own --client-configuration app.cfg
  fails quoll create /other --client-configuration app.cfg
  fails quoll ls / --client-configuration stranger.cfg --timeout 2s
  [ -z "$(ss -Hltn sport 2181)" ]
  curl --silent http://zk2:7000/metrics | grep -E '^peer_connections_without_tls 0'
}
