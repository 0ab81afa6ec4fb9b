#!/bin/sh
# While the tests install packages, no service is started, stopped or restarted.
echo "Not running: invoke-rc.d $*" >&2
