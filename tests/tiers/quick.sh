# shellcheck shell=bash
# The quick tier: the unit tests, with the text traces and a few seeds of the simulator. It needs only the SDK.
dotnet build tests/Quoll.Tests --configuration Release
report "the unit tests are built"
run_part unit test_project Quoll.Tests --filter-not-trait tier=extended
