# shellcheck shell=bash
scene_configuration() {
  machines 1
  cd /
  sample configuration dataDir= > /etc/quoll/zoo.cfg
  begin 'quoll serve'
  serves localhost
  run rateLimit | shows '0 -> 500'
  run 'maxCnxns=500'
  run 'quoll reload'
  run 'java.env'
  end
}
