# shellcheck shell=bash
# The files that both the Debian package and the archive install. The caller has included ../program.sh, and has set
# root to the folder that stands for /.
# shellcheck disable=SC2154
docs=/usr/share/doc/quoll

# Usage: put MODE FOLDER FILE...
put() { install -D --mode="$1" --target-directory="$root$2" "${@:3}"; }

# Usage: mend_links PAGE PATTERN, which matches the way from the page's place in the repository to the root.
# Here the pages of the repository's root lie beside the manual's index. Links to the sources become plain text.
mend_links() {
  local sources='(bench|build|monitoring|packaging|samples|src|tests)[/)]'
  sources+='|README|CONTRIBUTING|LICENSE|[a-z]*\.sh|\.github'
  perl -0pi -e "s#\[([^][]*)\]\($2(?=$sources)[^)]*\)#\$1#g;" \
    -e 's#\]\(docs/#](#g; s#\]\(\.\./((\.\./)*(CHANGELOG|RELEASING|SECURITY))#]($1#g' "$root$docs/$1"
}

lay_out_manual() {
  local page depth
  put 644 "$docs" "$source"/{CHANGELOG,RELEASING,SECURITY}.md
  put_notices "$root$docs"
  cp --recursive --no-preserve=mode "$source"/docs/* "$root$docs"
  for page in {CHANGELOG,RELEASING,SECURITY}.md; do
    mend_links "$page" ''
  done
  find "$source/docs" -name '*.md' -printf '%d %P\n' | while read -r depth page; do
    mend_links "$page" "(\.\./){$depth}"
  done

  # The comments in zoo.cfg name these two pages. The index says where their subjects are.
  ln --symbolic README.md "$root$docs/operations.md"
  ln --symbolic README.md "$root$docs/security.md"
}

# Usage: lay_out_completion SHELL FILE
lay_out_completion() {
  install -D --mode=644 /dev/null "$root$2"
  run_program completion "$1" > "$root$2"
}

# Usage: lay_out_service FOLDER_OF_ZSH_COMPLETIONS
lay_out_service() {
  local service=$source/packaging/service
  install -D --mode=755 "$program" "$root/usr/bin/quoll"
  put 755 /usr/share/quoll "$service/serve"
  put 755 /usr/share/quoll/bin "$source"/packaging/bin/zk*.sh
  put 644 /usr/share/quoll/monitoring "$source"/monitoring/*
  put 644 /usr/lib/systemd/system "$service"/units/*
  # Change not even a comment in it: at an upgrade, dpkg would ask each operator whether to replace their own file.
  put 644 /etc/quoll "$service/zoo.cfg"
  install -D --mode=644 "$service/needrestart.conf" "$root/etc/needrestart/conf.d/quoll.conf"
  lay_out_manual

  lay_out_completion bash /usr/share/bash-completion/completions/quoll
  lay_out_completion fish /usr/share/fish/vendor_completions.d/quoll.fish
  lay_out_completion zsh "$1/_quoll"
  # zsh reads this file when it completes for the first time, and expects an answer at once.
  echo '_quoll "$@"' >> "$root$1/_quoll"
}
