#!/bin/bash
# The two commands of Java's keytool by which Bitnami's chart turns PEM files into new PKCS12 stores for the server.
set -eo pipefail

refuse() {
  echo "keytool: $1" >&2
  exit 1
}

unsupported() {
  refuse "this image has no Java. It only makes a new store, by -import -file or -importkeystore -srckeystore."
}

command='' source='' store=''
export source_password='' password=''
while [ $# -gt 0 ]; do
  case $1 in
    -import | -importcert | -importkeystore) command=$1 && shift && continue ;;
    -noprompt) shift && continue ;;
    -file | -srckeystore) source=$2 ;;
    -keystore | -destkeystore) store=$2 ;;
    -storepass | -deststorepass) password=$2 ;;
    -srcstorepass) source_password=$2 ;;
    -srcstoretype) [ "${2^^}" = PKCS12 ] || unsupported ;;
    *) unsupported ;;
  esac
  shift 2 || refuse "$1 needs a value."
done
[[ $command && $source && $store ]] || unsupported
[ ! -e "$store" ] || refuse "$store exists already."
[ -n "$password" ] || refuse "the password of $store is empty. In Bitnami's chart, set usePasswordFiles=false."

if [ "$command" = -importkeystore ]; then
  pem=$(openssl pkcs12 -in "$source" -passin env:source_password -nodes)
  openssl pkcs12 -export -in <(echo "$pem") -inkey <(echo "$pem") -passout env:password -out "$store"
else
  pem=$(openssl x509 -in "$source")
  echo "$pem" | openssl pkcs12 -export -nokeys -passout env:password -out "$store"
fi
