# shellcheck shell=bash
# Boots machines with systemd-nspawn. They may share a root directory, and need no services of their host.
# shellcheck disable=SC2034
nspawn=(
  env SYSTEMD_NSPAWN_LOCK=0 systemd-nspawn --boot --quiet --register=no --keep-unit --settings=no
  --resolv-conf=off --timezone=off --link-journal=no --console=read-only
)

# Usage: await_boot PID
# Waits until the machine of that systemd-nspawn has booted, and prints the process id of its systemd.
await_boot() {
  local manager deadline=$((SECONDS + 120))
  while ((SECONDS < deadline)) && kill -0 "$1"; do
    if manager=$(pgrep --parent "$1" --exact systemd); then
      case $(nsenter --target="$manager" --all systemctl is-system-running 2>&1 || true) in
        running | degraded) echo "$manager"; return 0 ;;
      esac
    fi
    sleep 0.05
  done
  echo "systemd did not boot" >&2
  return 1
}
