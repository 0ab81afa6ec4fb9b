#!/bin/bash
# Usage: publish.sh DIRECTORY VERSION
# Tries packaging/release/publish.sh with a copy of a release, a registry with TLS and a login, and a folder as the
# NuGet feed. It runs in the cage, which has no network but loopback.
set -euo pipefail
checkout=$(realpath "$(dirname "$0")/../..")
[ "$1" = --caged ] || exec "$checkout/tests/platforms/cage.sh" "$0" --caged "$(realpath "$1")" "$2"
# shellcheck source=tests/systems/steps.sh
. "$checkout/tests/systems/steps.sh"
release=$2 version=$3
work=$(mktemp --directory)
trap 'end_programs; rm -rf "$work"' EXIT
cd "$work"

export IMAGE_REPOSITORY=localhost:5000/team/quoll CHART_REPOSITORY=localhost:5000/team/charts
export REGISTRY_USER=team REGISTRY_PASSWORD=secret NUGET_SOURCE=$work/feed NUGET_API_KEY=key
export SSL_CERT_FILE=$work/ca.pem

publish() { run "$checkout/packaging/release/publish.sh" files "$version"; }

registry() { curl --silent --fail --noproxy '*' --cacert ca.pem --user team:secret "https://localhost:5000/v2/$1"; }

start_registry() {
  make_certificates
  htpasswd -Bbn team secret > users
  cat > registry.yml <<END
version: 0.1
storage: {filesystem: {rootdirectory: $work/registry}}
http: {addr: "127.0.0.1:5000", tls: {certificate: server.pem, key: server.pem}}
auth: {htpasswd: {realm: registry, path: users}}
END
  start registry docker-registry serve registry.yml
  eventually registry _catalog
}

sum_files() { (cd files && sha256sum -- [!S]* > SHA256SUMS); }

# The release may have been built with other settings, or without any.
set_maintainer() {
  local package
  for package in files/*.deb; do
    dpkg-deb --raw-extract "$package" package
    sed -i "s/^Maintainer: .*/Maintainer: $1/" package/DEBIAN/control
    dpkg-deb -Znone --build package "$package"
    rm -r package
  done
  sum_files
}

build_chart() {
  "$checkout/packaging/helm/build.sh" files ./quoll
  sum_files
}

cp --recursive "$release" files
mkdir feed
tar --extract --file="files/quoll-$version-linux-amd64.tar.gz" quoll
start_registry

set_maintainer 'The Quoll authors <nobody@quoll.invalid>'
ends_with 1 'the maintainer of .* is a placeholder' publish
set_maintainer 'root <root@localhost>'
IMAGE_REPOSITORY='' build_chart
ends_with 1 'the chart does not name the image' publish
build_chart
NUGET_API_KEY='' ends_with 1 'NUGET_API_KEY is not set' publish
IMAGE_REPOSITORY=registry.example.com/quoll ends_with 1 'IMAGE_REPOSITORY is a placeholder' publish
CHART_REPOSITORY=localhost:5000/OWNER/charts ends_with 1 'CHART_REPOSITORY is a placeholder' publish
CHART_REPOSITORY=localhost:5000/Team/charts ends_with 1 'CHART_REPOSITORY must be .* in lower case' publish
CHART_REPOSITORY=localhost:5000/team ends_with 1 'the chart would replace the image' publish
REGISTRY_PASSWORD=wrong ends_with 1 'invalid username/password' publish
echo >> files/compose.yaml
ends_with 1 'the files differ' publish
sum_files
prints '"repositories":\[\]' registry _catalog
prints '^$' ls feed

for _ in 1 2; do
  prints "Published $IMAGE_REPOSITORY:$version.*charts/quoll:$version.*Published Quoll.Tool $version" publish
done

export REGISTRY_AUTH_FILE=$work/login.json HELM_REGISTRY_CONFIG=$work/login.json
skopeo login --username team --password secret localhost:5000
for architecture in amd64 arm64; do
  prints "^$architecture\$" skopeo --override-arch $architecture inspect --format '{{.Architecture}}' \
    "docker://$IMAGE_REPOSITORY:$version"
done
prints "image: \"$IMAGE_REPOSITORY:$version\"" run helm template "oci://$CHART_REPOSITORY/quoll" --version "$version"
dotnet tool install Quoll.Tool --version "$version" --tool-path tool --source feed
prints "^$version" tool/quoll --version

# Another build of the same version must not replace the published one.
cp "files/quoll-$version-amd64.oci.tar" "files/quoll-$version.oci.tar"
sum_files
ends_with 1 'differs from this release.s file, and was not replaced' publish
echo "The release was published to a local registry and feed, and read back."
