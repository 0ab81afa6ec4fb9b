# shellcheck shell=bash
# The tests of a release's programs with glibc 2.28. run.sh sets the variables: sysroot has that library, and
# built has the program and, in openssl, OpenSSL.
# shellcheck disable=SC2034,SC2154
of_portable=(the_C_library_has_all_that_the_program_imports an_ensemble_from_init_survives_a_killed_leader)
of_openssl_1=(a_revocation_list_that_needs_OpenSSL_3_admits_nobody_and_says_why)

# The loader checks only the imports of the ELF file. Those of C# code would fail at their first call.
the_C_library_has_all_that_the_program_imports() {
  local name
  prints '^GLIBC_2\.(1?[0-9]|2[0-8])(\.|$)' sh -c \
    "readelf --version-info '$built/quoll' | grep -o 'GLIBC_2[0-9.]*' | sort -V | tail -n 1"
  readelf --dyn-syms --wide "$sysroot/lib64/libc.so.6" | awk '$7 != "UND" { sub(/@.*/, "", $8); print $8 }' > exports

  # The trials of a release have deleted the libraries' sources, so this reads them from the commit.
  local search=(git -C "$checkout" grep)
  "${search[@]}" -lF 'Library = "libc"' HEAD -- 'src/*.cs' | xargs git -C "$checkout" show |
    grep -oP 'EntryPoint = "\K\w+' > imports
  "${search[@]}" -hoP 'TryGetExport\(.*, "\K\w+' HEAD -- 'src/*.cs' >> imports
  prints fdatasync cat imports
  while read -r name; do
    grep -qx "$name" exports || fail "glibc 2.28 lacks $name"
  done < imports
}

# Only the paths and ports of the files are changed.
an_ensemble_from_init_survives_a_killed_leader() {
  local id leader
  run "${program[@]}" init prod --servers 127.0.0.1,127.0.0.2,127.0.0.3 --clients app
  QUOLL_SERVER=127.0.0.1:$port,127.0.0.2:$port,127.0.0.3:$port
  export QUOLL_CLIENT_CONFIGURATION=$PWD/prod/clients/admin/client.cfg
  for id in 1 2 3; do
    cp -r "prod/servers/127.0.0.$id" "s$id"
    touch "s$id/initialize"
    sed -Ei "s#/(etc|var/lib)/quoll#$PWD/s$id#; s/=2281$/=$port/; s/:2888:3888$/:$((port + 1)):$((port + 2))/
      s/=8080$/=$((port + 3))/; s/=7000$/=$((port + 4))/; s/=0\.0\.0\.0$/=127.0.0.$id/" "s$id/zoo.cfg"
    printf "%s=127.0.0.$id\n" secureClientPortAddress metricsProvider.httpHost >> "s$id/zoo.cfg"
    start "s$id" "${program[@]}" serve "s$id/zoo.cfg"
  done
  for id in 1 2 3; do eventually quoll health --ready --server "127.0.0.$id:$port"; done
  prints Created quoll create /app before x509:CN=app:cdrwa
  prints 'can lose one more server' quoll status --all
  prints '<title>' curl --silent --compressed --noproxy '*' --cacert prod/ca.pem --cert prod/clients/admin/client.pem \
    "https://127.0.0.1:$((port + 3))/"

  # None of this machine's libraries has stood in.
  prints "$sysroot/lib64/libc-2.28.so" cat "/proc/${pids[s1]}/maps"
  prints "$built/openssl/lib/libssl.so" cat "/proc/${pids[s1]}/maps"

  for id in 1 2 3; do
    [ "$(quoll health --ready --server "127.0.0.$id:$port")" != leader ] || leader=$id
  done
  crash "s$leader"
  QUOLL_CLIENT_CONFIGURATION=$PWD/prod/clients/app/client.cfg
  eventually quoll put /app after
  start "s$leader" "${program[@]}" serve "s$leader/zoo.cfg"
  eventually quoll health --ready --server "127.0.0.$leader:$port"
  prints '^after$' quoll get /app --server "127.0.0.$leader:$port"
  for id in 1 2 3; do stop "s$id"; done
}

a_revocation_list_that_needs_OpenSSL_3_admits_nobody_and_says_why() {
  local name
  openssl req -x509 -newkey ed25519 -nodes -subj /CN=CA -keyout ca.key -out ca.pem
  for name in server alice; do
    openssl req -x509 -newkey rsa:2048 -nodes -subj "/CN=$name" -CA ca.pem -CAkey ca.key -keyout $name.pem \
      -out $name.pem -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:false \
      -addext "crlDistributionPoints=URI:file://$PWD/list.crl"
  done
  touch index
  printf '%s\n' '[ca]' default_ca=own '[own]' database=index default_md=default > ca.cnf
  openssl ca -gencrl -config ca.cnf -cert ca.pem -keyfile ca.key -crldays 1 | openssl crl -outform DER -out list.crl
  configure "secureClientPort=$((port + 2))" secureClientPortAddress=127.0.0.1 ssl.crl=true \
    ssl.keyStore.location=server.pem ssl.trustStore.location=ca.pem
  printf '%s\n' client.secure=true ssl.keyStore.location=alice.pem ssl.trustStore.location=ca.pem > client.cfg
  local whoami=("$native" whoami --server "127.0.0.1:$((port + 2))" --client-configuration client.cfg)

  serve server
  ends_with 6 '' run "${whoami[@]}"
  eventually has_said server 'needs OpenSSL 3'
  stop server

  start server "$native" serve zoo.cfg
  eventually has_said server 'listening for clients'
  prints CN=alice run "${whoami[@]}"
}
