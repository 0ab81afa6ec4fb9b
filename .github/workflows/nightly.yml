name: nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
    inputs:
      minutes:
        description: The budget of time in minutes. With more than 90, the job would reach its limit of six hours.
        type: choice
        options: ['15', '30', '60', '90']
        default: '60'

permissions:
  contents: read

jobs:
  nightly:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    # The tests of other systems use Debian's emulators and libraries. Others create namespaces.
    container:
      image: debian:12
      options: --privileged --init --volume /tmp --volume /dev:/dev
    steps:
      - run: apt-get update && apt-get install --yes --no-install-recommends bzip2 ca-certificates curl git libicu72
      - uses: actions/checkout@v7
        with:
          # The upgrade test builds the last release from the history.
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
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: ./test.sh nightly --minutes "$MINUTES"
        env:
          MINUTES: ${{ inputs.minutes || '60' }}
      # The fuzzers save their findings in tests/corpus.
      - if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v7
        with:
          name: nightly
          path: |
            artifacts/nightly
            artifacts/tests
            tests/corpus
