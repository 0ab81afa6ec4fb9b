# shellcheck shell=bash
# Usage: . read-only-conf.sh FOLDER
# The entry points source this if they cannot write zoo.cfg to FOLDER. It points their variables to a new folder in
# /dev/shm, which stays writable with a read-only root. A volume would be the wrong place: it outlives the container,
# and the next one would ignore its own variables.
writable_conf=/dev/shm/quoll-conf

cannot_configure() {
  echo "User $UID cannot write $1/zoo.cfg, and $2. Mount a readable zoo.cfg, or a tmpfs at $1." >&2
  exit 1
}

# A mounted zoo.cfg may require logins, so the defaults must never replace one that is merely out of reach.
[[ -r $1 && -x $1 ]] || cannot_configure "$1" "cannot read that folder"
[[ ! -e $1/zoo.cfg && ! -L $1/zoo.cfg ]] || cannot_configure "$1" "it exists but is not a readable file"
[ -w /dev/shm ] || cannot_configure "$1" "/dev/shm is not writable either"

# The containers of a pod share /dev/shm. The server inherits this lock, and holds it until it ends.
exec 9< /dev/shm
flock --nonblock 9 || cannot_configure "$1" "another server uses $writable_conf"
rm -rf "$writable_conf"
mkdir --mode=700 "$writable_conf"

# Other mounted files, such as java.env, must stay beside zoo.cfg to have their effect.
find "$(realpath "$1")" -mindepth 1 -maxdepth 1 -exec ln --symbolic --target-directory="$writable_conf" {} +
[[ ! $ZOOCFGDIR -ef $1 ]] || ZOOCFGDIR=$writable_conf
[[ ! $ZOO_CONF_DIR -ef $1 ]] || ZOO_CONF_DIR=$writable_conf
