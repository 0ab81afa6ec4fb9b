# shellcheck shell=bash
# The quick tier: the unit tests of the tier server. It needs only the SDK.
build_units
run_part unit test_units server
