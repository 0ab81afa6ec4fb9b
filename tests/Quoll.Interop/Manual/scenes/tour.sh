# shellcheck shell=bash
scene_tour() {
  export TZ=UTC
  install -D "$program" artifacts/bin/Quoll.Cli/release/quoll
  run 'export PATH'
  begin 'serve --ensemble 3' > /mnt/trial.log
  eventually grep 'Ctrl+C' /mnt/trial.log
  as_shown "$block" cat /mnt/trial.log
  eventually sh -c 'quoll status 2>&1 | grep "can lose one more"'
  run 'quoll status'
  run 'quoll put'
  quoll leader 2
  eventually quoll status --can-stop 2
  run 'quoll lock'
  run 'quoll history'
  run 'quoll undelete'
  PATH=$PATH:/usr/share/zookeeper/bin run zkCli.sh
  block=$(take kazoo)
  as_shown "$block" python3 "$block"
  end
}
