#!/bin/bash
# Usage: combine.sh DIRECTORY VERSION
# Joins the images that build.sh has made there for amd64 and arm64 into one OCI archive, and prints its name.
# A registry then serves both under one tag. Older Dockers cannot load such an archive, so the two others remain.
set -euo pipefail
umask 022
work=$(mktemp --directory)
trap 'rm -rf "$work"' EXIT

manifests=
for architecture in amd64 arm64; do
  tar --extract --file="$1/quoll-$2-$architecture.oci.tar" --directory="$work" --exclude=./manifest.json
  manifests+=$(jq --arg architecture "$architecture" \
    '.manifests[0] | del(.annotations) | .platform = {architecture: $architecture, os: "linux"}' "$work/index.json")
done

type=application/vnd.oci.image.index.v1+json
list=$(jq --slurp --compact-output --arg type $type \
  '{schemaVersion: 2, mediaType: $type, manifests: .}' <<< "$manifests")
sum=$(printf %s "$list" | sha256sum | head -c 64)
printf %s "$list" > "$work/blobs/sha256/$sum"
index=$(jq --compact-output --arg type $type --arg digest "sha256:$sum" --argjson size ${#list} \
  '.manifests[0] += {mediaType: $type, digest: $digest, size: $size}' "$work/index.json")
echo "$index" > "$work/index.json"

tar --create --file="$1/quoll-$2.oci.tar" --directory="$work" --sort=name --numeric-owner --owner=0 --group=0 \
  --mtime="@$(stat --format=%Y "$work/oci-layout")" .
echo "$1/quoll-$2.oci.tar"
