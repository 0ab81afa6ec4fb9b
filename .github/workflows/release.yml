# Builds and tries the release of a tag, and keeps its files with the run. It publishes nothing (RELEASING.md).
name: release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    # The image consists of Debian's packages. The trials mount file systems and create network namespaces.
    container:
      image: debian:12
      options: --privileged --init --volume /tmp --volume /dev:/dev
    steps:
      - run: apt-get update && apt-get install --yes --no-install-recommends bzip2 ca-certificates curl git libicu72
      - uses: actions/checkout@v5
        with:
          # The version counts the commits, and the trials of upgrades build the last release.
          fetch-depth: 0
      # A clone from a file URL opens the directory .git.
      - run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          git config --global --add safe.directory "$GITHUB_WORKSPACE/.git"
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      # The script installs Helm and Kubernetes with micromamba, whose archive needs bzip2.
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: ./release.sh "$GITHUB_REF_NAME"
      - uses: actions/upload-artifact@v6
        with:
          name: quoll-${{ github.ref_name }}
          path: artifacts/release
          if-no-files-found: error
