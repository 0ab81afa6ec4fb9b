# shellcheck shell=bash
# Functions that run the manual's blocks and check their effects. The blocks are the files in /mnt/waiting, and the
# output that the page shows for them is in /mnt/shown. Differences from that output are added to /mnt/differences.
[[ $$ == 1 || -e /etc/disposable-copy ]] ||
  { echo "This script changes /etc and /usr, and must run in a copy of the machine." >&2; exit 2; }
set -eE -o pipefail
shopt -s inherit_errexit nullglob
trap 'echo "${BASH_SOURCE[0]##*/}, line $LINENO, exit code $?: $BASH_COMMAND" >&2' ERR
trap '[ $? = 0 ] || { tail -n 15 /dev/null /mnt/printed/*; print_journals; cat /mnt/differences; } >&2' EXIT
exec < /dev/null
unset "${!QUOLL_@}" "${!ZOO@}" "${!KRB5@}"
export TZ=UTC
mkdir -p /mnt/taken /mnt/printed
touch /mnt/differences
cd /mnt/quoll || exit
. tests/Quoll.Interop/Manual/machines.sh

# Usage: take TEXT [OPTION OF GREP]
# Prints the file of the first waiting block that contains the text. The caller must run it.
take() {
  local file
  for file in $(printf '%s\n' /mnt/waiting/* | sort --version-sort); do
    grep -qF "${@:2}" -- "$1" "$file" || continue
    mv "$file" /mnt/taken
    echo "/mnt/taken/${file##*/}"
    return
  done
  echo "no block is left that contains: $1" >&2
  return 1
}

# Usage: as_shown BLOCK COMMAND...
# Runs the command. If the page shows the output of that block, the command must print it.
as_shown() {
  local name=${1##*/}
  [ -f "/mnt/shown/$name" ] || { "${@:2}"; return; }
  "${@:2}" &> "/mnt/printed/$name"
  cat "/mnt/printed/$name"
  python3 /mnt/quoll/tests/Quoll.Interop/Manual/output.py "/mnt/shown/$name" "/mnt/printed/$name" >> /mnt/differences
  rm "/mnt/shown/$name" "/mnt/printed/$name"
}

# After a dropped connection, an operator pastes a step again. After paste_twice, a scene does so with each block.
pastes=1
paste_twice() { pastes=2; }

# Usage: paste_block COMMAND..., where the command runs $block.
# The first run must succeed. The second may be refused, and goes on after an error, as an operator's shell does. The
# rest of the scene then shows whether it did harm.
paste_block() {
  as_shown "$block" "$@"
  [ $pastes = 1 ] || (set +e; "$@") >&2 || echo "${block##*/} was refused the second time" >&2
}

# Runs a block in this shell, so that its variables and its directory stay.
run() {
  block=$(take "$1")
  paste_block . "$block"
}

# Usage: borrow PAGE TEXT, where PAGE is a path such as operate/tls.
# Like take, for a block of another page than the scene's. A scene can borrow a block several times.
borrow() {
  local folder file
  folder=$(mktemp --directory --tmpdir=/mnt)
  mkdir "$folder"/{waiting,shown,samples}
  python3 /mnt/quoll/tests/platforms/package/blocks.py "$folder" "/mnt/quoll/docs/$1.md"
  file=$(grep -rlF -- "$2" "$folder/waiting" | sort --version-sort | sed -n 1p)
  find "$folder/shown" -name "${file##*/}" -exec cp {} /mnt/shown ';'
  echo "$file"
}

# Usage: run_from PAGE TEXT
run_from() {
  block=$(borrow "$1" "$2")
  paste_block . "$block"
}

# Usage: repeat_on MACHINE. Runs the last block there.
repeat_on() { ssh "$1" bash -e -o pipefail "$block"; }

# Runs a block in a terminal, and answers its question with yes.
confirm() {
  block=$(take "$1")
  paste_block answer_yes "$block"
}

# The terminal's shell stops at an error only if this one does.
answer_yes() {
  local options=
  [[ $- != *e* ]] || options='-e -o pipefail'
  script --echo never --quiet --return --command "bash $options $1" /dev/null <<< y
}

# Starts a block that does not end by itself.
begin() {
  block=$(take "$1")
  setsid bash -e -o pipefail -c "trap : TERM; . $block" &
  begun=$!
}

# Stops that block, and fails unless it ends with exit code 0.
end() {
  kill -- "-$begun"
  wait "$begun"
}

# Usage: sample PAGE TEXT. Prints the page's sample file that contains the text.
sample() { cat "$(grep -lF -- "$2" /mnt/samples/"$1".md:*)"; }

# Copies its input, and fails unless that contains the text.
shows() {
  local output
  output=$(cat)
  echo "$output"
  [[ $output == *"$1"* ]]
}

# A bare "! COMMAND" would not end the scene.
fails() { ! "$@"; }

eventually() {
  local limit=$((SECONDS + 120))
  until "$@" &> /dev/null; do
    [ $SECONDS -lt $limit ] || { "$@"; return; }
    sleep 0.1
  done
}

serves() {
  local server
  for server; do eventually quoll health --ready --server "$server"; done
}
