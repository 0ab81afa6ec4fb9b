# shellcheck shell=bash
# The tier lint: the format and layout of the code, the workflows, and all scripts that unlinted.txt does not exempt.

# Prints the files of the working tree, including those that are not committed yet. This needs no history.
linted_files() {
  git ls-files -z --cached --others --exclude-standard | tr '\0' '\n' | grep -vxFf tests/tiers/unlinted.txt
}

# Usage: check_scripts NAMES INTERPRETERS COMMAND...
# Runs the command on each file whose name or whose #! line matches. Both patterns are regular expressions.
check_scripts() {
  local files file line count=0 failed=() shebang="^#!.*[/ ]($2)([[:space:]]|$)"
  files=$(linted_files) || return
  while IFS= read -r file; do
    [[ -f $file && ! -L $file ]] || continue
    IFS= read -r -n 200 line < "$file" || true
    [[ $file =~ $1 || $line =~ $shebang ]] || continue
    count=$((count + 1))
    "${@:3}" "./$file" < /dev/null || failed+=("$file")
  done <<< "$files"
  echo "${*:3}: ${#failed[@]} of $count files failed${failed[*]:+: ${failed[*]}}"
  [ ${#failed[@]} -eq 0 ]
}

check_shell() { check_scripts '\.(ba)?sh$' '(ba|da)?sh' "$@"; }

check_python() { check_scripts '\.pyi?$' 'python[0-9.]*' "$@"; }

# Errors in imported modules are not reported, because those may be exempt.
mypy_outside_tests() {
  [[ $1 == ./tests/* ]] || mypy --strict --follow-imports=silent --no-error-summary --cache-dir=artifacts/mypy "$1"
}

check_workflows() { check_scripts '^\.github/workflows/.*\.yml$' actionlint actionlint; }

# Usage: run_linter PROGRAM PART COMMAND...
run_linter() {
  if ! command -v "$1" > /dev/null; then
    leave_out "the part '$2'" "  because this machine lacks $1"
  elif [ ! -e .git ]; then
    leave_out "the part '$2'" "  because it needs a Git clone"
  else
    run_part "${@:2}"
  fi
}

run_lint() {
  local start=$SECONDS unit
  run_unit_tests lint &
  unit=$!
  [ -z "$(missing_of shellcheck mypy)" ] || [ -n "$(why_no_installation)" ] || install shellcheck mypy
  install_from_conda ruff ruff=0.16
  install_from_conda actionlint actionlint
  run_linter shellcheck lint-shellcheck check_shell shellcheck --external-sources --source-path=SCRIPTDIR
  run_linter ruff lint-ruff check_python ruff check --quiet
  run_linter ruff lint-ruff-format check_python ruff format --check --quiet
  run_linter mypy lint-mypy check_python mypy_outside_tests
  run_linter actionlint lint-workflows check_workflows

  # The build runs the analyzers, and the rules of style that have a severity. This checks the layout.
  run_part lint-csharp dotnet format whitespace --folder --exclude artifacts --verify-no-changes
  await_jobs "$unit"
  record_time "the tier lint" $((SECONDS - start)) 'lint-*'
}
