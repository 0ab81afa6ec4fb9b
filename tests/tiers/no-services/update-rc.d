#!/bin/bash
# Registers a new init script as disabled, so that later upgrades of its package also leave it disabled.
if [ "$2" = defaults ] && ! compgen -G "/etc/rc?.d/[SK][0-9][0-9]$1" > /dev/null; then
  set -- "$1" defaults-disabled
fi
exec /usr/sbin/update-rc.d "$@"
