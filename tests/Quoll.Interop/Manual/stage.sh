# shellcheck shell=bash
# Plays the scene $1. A scene does what its page tells the reader to do, and runs each block, which it names by a part
# of its text.
set -e
. /mnt/quoll/tests/Quoll.Interop/Manual/steps.sh
for file in tests/Quoll.Interop/Manual/scenes/*.sh; do . "$file"; done

[ "$1" = nightly ] || prepare_machines
"scene_${1//-/_}"
[ ! -s /mnt/differences ] || { trap - EXIT; cat /mnt/differences >&2; exit 1; }
