# GitHub sets CI=true, so a tier fails if it leaves anything out.
name: tests

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  # What a new clone offers with only the SDK.
  sdk:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - run: dotnet test

  # These are the tiers of "./test.sh full", side by side.
  full:
    strategy:
      fail-fast: false
      matrix:
        tier: [server, lint, features, extended]
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # The tests use Debian's packages. They mount file systems and create network namespaces.
    container:
      image: debian:12
      options: --privileged --init --volume /tmp --volume /dev:/dev
    steps:
      - run: apt-get update && apt-get install --yes --no-install-recommends bzip2 ca-certificates curl git libicu72
      - uses: actions/checkout@v7
        with:
          # The version counts the commits.
          fetch-depth: 0
      # The runner's user owns the workspace. A clone from it opens the directory .git.
      - run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          git config --global --add safe.directory "$GITHUB_WORKSPACE/.git"
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      # The tests install MinIO, Helm and ruff with micromamba, whose archive needs bzip2.
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: ./test.sh ${{ matrix.tier }}
      - if: ${{ always() }}
        uses: actions/upload-artifact@v7
        with:
          name: logs-${{ matrix.tier }}
          path: artifacts/tests
          overwrite: true
