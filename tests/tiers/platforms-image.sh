# shellcheck shell=bash
# The image in Podman. QUOLL_IMAGE_SCENARIOS can name some of the scenarios in tests/platforms/image.

# Usage: try_image FILES RELEASED_FILES
try_image() {
  local needed=(podman crun netavark aardvark-dns iptables podman-compose curl openssl) missing scenarios
  install "${needed[@]}"
  missing=$(missing_of "${needed[@]}" | xargs)
  if [ -n "$missing" ]; then
    leave_out "the image in Podman" "  because this machine lacks $missing"
    return
  fi
  read -r -a scenarios <<< "${QUOLL_IMAGE_SCENARIOS:-}"
  run_part image env RELEASED_FILES="$2" tests/platforms/image/run.sh "$1"/quoll-*-"$architecture".oci.tar \
    "${scenarios[@]}"
}
