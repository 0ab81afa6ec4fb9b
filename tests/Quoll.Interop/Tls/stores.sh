#!/bin/bash
# Makes key stores and trust stores in the directory $1, in each way in which users do.
set -euo pipefail
cd "$1"
export LC_ALL=C.UTF-8
pass=secret1
days="-days 30"

sign() { # name, issuer, extensions: a certificate for the key name.key
  openssl req -new -key "$1.key" -subj "/C=DE/CN=$1" |
    openssl x509 -req -CA "$2.pem" -CAkey "$2.key" -CAcreateserial $days -extfile <(printf '%b' "$3") -out "$1.pem"
}

for name in root friends; do
  openssl req -x509 -newkey rsa:2048 -nodes -keyout "$name.key" -out "$name.pem" $days -subj "/C=DE/CN=$name"
done
openssl genrsa -out issuer.key 2048
openssl genrsa -out server.key 2048
openssl ecparam -name prime256v1 -genkey -out ec.key
sign issuer root 'basicConstraints=critical,CA:TRUE'
sign server issuer 'subjectAltName=DNS:localhost,IP:127.0.0.1'
sign ec issuer 'subjectAltName=DNS:localhost'

# PEM, with the key in each format
cat server.pem issuer.pem > chain.pem
openssl pkcs8 -topk8 -nocrypt -in server.key | cat chain.pem - > plain.pem
cat server.key chain.pem > key-first.pem
openssl pkcs8 -topk8 -in server.key -passout "pass:$pass" | cat chain.pem - > pbes2.pem
openssl pkcs8 -topk8 -v1 PBE-SHA1-3DES -in server.key -passout "pass:$pass" | cat chain.pem - > pbes1.pem
openssl rsa -in server.key -traditional | cat chain.pem - > rsa.pem
openssl rsa -in server.key -traditional -aes128 -passout "pass:$pass" | cat chain.pem - > old-encrypted.pem
cat ec.pem issuer.pem ec.key > ec-both.pem
openssl pkcs8 -topk8 -in ec.key -passout "pass:$pass" | cat ec.pem issuer.pem - > ec-pbes2.pem

# As cert-manager writes a secret
mkdir secret
cp chain.pem secret/tls.crt
cp server.key secret/tls.key
cp root.pem secret/ca.crt

# PKCS12 of OpenSSL
export="openssl pkcs12 -export -name server -passout pass:$pass"
$export -in chain.pem -inkey server.key -out openssl.p12
$export -in chain.pem -inkey server.key -out openssl.pfx
$export -in chain.pem -inkey server.key -out legacy.p12 -legacy
$export -in ec.pem -inkey ec.key -certfile issuer.pem -out ec.p12
cat root.pem friends.pem | $export -nokeys -out trust-openssl.p12
$export -in chain.pem -inkey server.key -out no-mac.p12 -nomac
$export -in chain.pem -inkey server.key -out clear.p12 -keypbe NONE -certpbe NONE

# Keys that the framework cannot use
openssl genpkey -algorithm ed25519 -out ed.key
openssl dsaparam -genkey -noout -out dsa.key 1024
for name in ed dsa; do
  sign $name issuer 'subjectAltName=DNS:localhost'
  $export -in $name.pem -inkey $name.key -out $name.p12
done
openssl pkcs8 -topk8 -in ed.key -passout "pass:$pass" | cat ed.pem - > ed-pbes2.pem

# Java's formats. Each run tells that it made progress.
export JAVA_TOOL_OPTIONS='-XX:+UseSerialGC -XX:TieredStopAtLevel=1'
keytool() {
  command keytool "$@"
  echo "keytool $1"
}
convert() { # from, to, type of the new one, options
  keytool -importkeystore -srckeystore "$1" -srcstorepass $pass -noprompt \
    -destkeystore "$2" -deststoretype "$3" -deststorepass $pass "${@:4}"
}
convert openssl.p12 java.p12 PKCS12
convert openssl.p12 java.jks JKS
convert openssl.p12 java.jceks JCEKS
convert ec.p12 ec.jks JKS
cp java.p12 pkcs12.jks
cp java.jks other-password.jks
keytool -keypasswd -alias server -keystore other-password.jks -storepass $pass -keypass $pass -new another1

# Trust stores: the first two have only authorities, the others a private key with its chain as well
trust() { # file, certificate
  keytool -importcert -alias "$2" -file "$2.pem" -keystore "$1" -storepass $pass -noprompt
}
trust trust.p12 root
trust trust.p12 friends
convert trust.p12 trust.jks JKS
cp java.jks both.jks
cp java.p12 both.p12
trust both.jks friends
trust both.p12 friends
convert both.p12 both-old.p12 PKCS12 -J-Dkeystore.pkcs12.legacy
