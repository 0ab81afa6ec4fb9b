# shellcheck shell=bash
# The image in Docker, in a guest with cgroup v2. QUOLL_GUEST_SCENARIOS can name some of the scenarios in
# tests/platforms/guest/scenarios.py.

# Usage: try_guest FILES
try_guest() {
  local needed=(qemu-system-x86 e2fsprogs) scripts=tests/platforms/guest missing debian scenarios
  if ! grep -qx ID=debian /etc/os-release || [ "$(dpkg --print-architecture)" != amd64 ]; then
    leave_out "the image in Docker" "  because its guest needs Debian on x64"
    return
  fi
  install "${needed[@]}"
  missing=$(missing_of "${needed[@]}" | xargs)
  if [ -n "$missing" ]; then
    leave_out "the image in Docker" "  because this machine lacks $missing"
    return
  fi
  debian=$PWD/artifacts/platforms/guest-$(cat $scripts/debian.sh /etc/os-release | sha256sum | cut -c -8)
  [ -d "$debian" ] || run_part guest-debian $scripts/debian.sh "$debian"
  [ -d "$debian" ] || return 0
  read -r -a scenarios <<< "${QUOLL_GUEST_SCENARIOS:-}"
  # The emulator keeps one processor busy, and the other trials have timeouts.
  run_part guest nice $scripts/run.sh "$debian" "$1"/quoll-*-amd64.oci.tar "${scenarios[@]}"
}
