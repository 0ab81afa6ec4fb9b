# shellcheck shell=bash
scene_tls() {
  install_files
  begin 'issue server'
  serves localhost
  run whoami | shows 'x509: CN=alice'
  end
}
