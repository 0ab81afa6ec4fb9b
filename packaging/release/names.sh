# shellcheck shell=bash
# The rule for the names of the image and the chart. release.sh applies it before the build, which stores the image's
# name in the chart, and publish.sh applies it before the first push.

# Usage: check_repository VARIABLE
# Prints the rule and returns 1 if the variable's value breaks it.
check_repository() {
  # In other locales, a range such as a-z has further letters.
  local LC_ALL=C
  [[ ${!1} =~ ^[a-z0-9.-]+[.:][a-z0-9]+/[a-z0-9._/-]*[a-z0-9]$ ]] && return
  echo "$1 must be a registry's host and a path in lower case, without a scheme or a tag: ${!1}"
  return 1
}
