# shellcheck shell=bash
trial() {
  begin 'serve --ensemble 3'
  serves 127.0.0.1:{2181,2182,2183}
  run 'quoll create' | shows 'Created /greeting'
}

scene_tour() {
  run 'export PATH'
  trial
  PATH=$PATH:/usr/share/zookeeper/bin run zkCli.sh
  python3 "$(take kazoo)" | shows from-java
  end
}
