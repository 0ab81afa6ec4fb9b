# shellcheck shell=bash
scene_configuration() {
  machines 1
  cd /
  begin 'quoll serve'
  serves localhost
  echo maxCnxns=50 >> /etc/quoll/zoo.cfg
  run 'quoll reload' | shows '1 changed'
  end
}
