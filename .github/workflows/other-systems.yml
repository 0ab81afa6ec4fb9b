# Tries the README's first steps on Windows and macOS. It has never run, so only a person starts it.
name: other-systems

on:
  workflow_dispatch:

permissions:
  contents: read

jobs:
  first-steps:
    strategy:
      fail-fast: false
      matrix:
        system: [windows-2025, macos-15]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 60
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - name: Start the server, and store a value
        run: tests/systems/readme-server.sh
      # Each step runs even if an earlier one has failed, so that one run shows all faults.
      # The tests include the client's part of CertificateTableTests: each system builds chains with its own library.
      - name: Run the tests
        if: ${{ !cancelled() }}
        run: dotnet test
      - name: Run the demonstration of the embedded server
        if: ${{ !cancelled() }}
        run: dotnet run -c Release --project samples/OwnEnsemble -- demo
      - if: ${{ always() }}
        uses: actions/upload-artifact@v7
        with:
          name: logs-${{ matrix.system }}
          path: |
            artifacts/tests
            artifacts/bin/*/debug/TestResults
          overwrite: true
