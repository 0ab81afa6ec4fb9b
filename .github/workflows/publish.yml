# Publishes the draft release of a tag: its image, chart and NuGet packages, and then the release itself.
# RELEASING.md lists the settings that it needs.
name: publish

on:
  workflow_dispatch:
    inputs:
      tag:
        description: The tag of the draft release, such as v0.2.1600
        required: true

permissions:
  contents: read

concurrency: publish

jobs:
  publish:
    # This image has Helm and Skopeo.
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # Only this environment has the secrets, and its protection rules decide who may use them.
    environment: publish
    permissions:
      contents: write
      # nuget.org exchanges the job's identity token for a key.
      id-token: write
    env:
      TAG: ${{ inputs.tag }}
    steps:
      - name: Check who has started the workflow
        env:
          PUBLISHER: ${{ vars.PUBLISHER }}
        run: |
          if [ "${GITHUB_TRIGGERING_ACTOR,,}" != "${PUBLISHER,,}" ]; then
            echo "::error::Only the user that the variable PUBLISHER names may publish."
            exit 1
          fi
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - name: Download the draft's files
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release download "$TAG" --dir "$RUNNER_TEMP/release"
      # A stored key of nuget.org would expire between releases. This one lasts for an hour, so it is fetched late.
      - name: Get a key from nuget.org
        id: nuget
        if: vars.NUGET_USER != ''
        uses: NuGet/login@v1
        with:
          user: ${{ vars.NUGET_USER }}
      - name: Push the image, the chart and the packages
        env:
          IMAGE_REPOSITORY: ${{ vars.IMAGE_REPOSITORY }}
          CHART_REPOSITORY: ${{ vars.CHART_REPOSITORY }}
          REGISTRY_USER: ${{ vars.REGISTRY_USER }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD }}
          NUGET_SOURCE: ${{ vars.NUGET_SOURCE }}
          NUGET_API_KEY: ${{ steps.nuget.outputs.NUGET_API_KEY || secrets.NUGET_API_KEY }}
        run: packaging/release/publish.sh "$RUNNER_TEMP/release" "${TAG#v}"
      - name: Make the release public
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release edit "$TAG" --draft=false
