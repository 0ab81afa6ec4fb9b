# shellcheck shell=bash
start_realm() {
  export KRB5_CONFIG=$PWD/krb5.conf KRB5_KDC_PROFILE=$PWD/krb5.conf
  printf '%s\n' '[libdefaults]' 'default_realm = EXAMPLE.COM' 'dns_lookup_kdc = false' '[realms]' 'EXAMPLE.COM = {' \
    'kdc = 127.0.0.1' 'database_name = /tmp/principals' 'key_stash_file = /tmp/stash' '}' > krb5.conf
  kdb5_util create -s -P test
  mkdir -p /etc/app
  kadmin.local addprinc -pw secret alice
  kadmin.local addprinc -randkey app
  kadmin.local ktadd -k /etc/app/app.keytab app
  krb5kdc
}

scene_security() {
  standalone
  run 'create /private'
  fails quoll get /private --auth digest:super:PASSWORD
  run superDigest
  run 'get /private'
  systemctl stop quoll

  begin session-secret
  serves localhost
  end

  sample security user_bob > jaas.conf
  begin jaas.conf
  serves localhost
  run sasl:bob | shows 'sasl: bob'
  end

  start_realm
  run addprinc
  mv zookeeper.keytab /etc/quoll
  sample security zookeeper.keytab > jaas.conf
  sample security app.keytab > client.jaas
  quoll serve --set java.security.auth.login.config=jaas.conf --set clientPortAddress=zk1 \
    --set authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider &
  serves zk1
  kinit alice <<< secret
  run '--auth kerberos' | shows alice@EXAMPLE.COM
  run client.jaas | shows app@EXAMPLE.COM
}
