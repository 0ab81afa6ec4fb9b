# Builds and tries the release of a tag, and attaches its files to a draft release. publish.yml publishes that.
name: release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    # The image consists of Debian's packages. The trials mount file systems and create network namespaces.
    container:
      image: debian:12
      options: --privileged --init --volume /tmp --volume /dev:/dev
    steps:
      - run: apt-get update && apt-get install --yes --no-install-recommends bzip2 ca-certificates curl git libicu72
      - uses: actions/checkout@v7
        with:
          # The version counts the commits, and the trials of upgrades build the last release.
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
      # The script fetches glibc 2.28, Helm and Kubernetes with micromamba, whose archive needs bzip2.
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: ./release.sh "$GITHUB_REF_NAME"
        env:
          DEBFULLNAME: ${{ vars.DEBFULLNAME }}
          DEBEMAIL: ${{ vars.DEBEMAIL }}
          IMAGE_REPOSITORY: ${{ vars.IMAGE_REPOSITORY }}
      - uses: actions/upload-artifact@v7
        with:
          name: quoll-${{ github.ref_name }}
          path: artifacts/release
          if-no-files-found: error
      - if: ${{ failure() }}
        uses: actions/upload-artifact@v7
        with:
          name: logs
          path: artifacts/tests
          overwrite: true

  # The build runs the code of many packages, so only this job may write to the repository.
  draft:
    needs: release
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: quoll-${{ github.ref_name }}
      - name: Attach the files to a draft release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          tag=$GITHUB_REF_NAME
          if ! is_draft=$(gh release view "$tag" --json isDraft --jq .isDraft 2> error); then
            # After any other error, a published release may exist, whose files the upload would replace.
            grep 'release not found' error || { cat error; exit 1; }
            gh release create "$tag" --draft --verify-tag --title "Quoll ${tag#v}" \
              --notes "See the [changelog]($GITHUB_SERVER_URL/$GH_REPO/blob/$tag/CHANGELOG.md)."
          elif [ "$is_draft" != true ]; then
            echo "::error::$tag is already published, so its files were not replaced."
            exit 1
          fi
          gh release upload "$tag" --clobber "${tag#v}"/*
