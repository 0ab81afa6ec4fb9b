# shellcheck shell=bash
# The Debian package and the archive under systemd, on a minimal Debian. QUOLL_PACKAGE_SCENARIOS can name some of the
# scenarios in tests/platforms/package.

# Usage: try_package FILES RELEASED_FILES
try_package() {
  local needed=(debootstrap systemd-container procps python3) scripts=tests/platforms/package missing debian scenario
  install "${needed[@]}"
  install_from_conda minio minio-server
  missing=$(missing_of "${needed[@]}" | xargs)
  grep -qx ID=debian /etc/os-release || missing="a mirror of Debian"
  if [ -n "$missing" ]; then
    leave_out "the package under systemd" "  because this machine lacks $missing"
    return
  fi
  debian=$PWD/artifacts/platforms/debian-$(cat $scripts/debian.sh /etc/os-release | sha256sum | cut -c -8)
  [ -d "$debian" ] || run_part package-debian $scripts/debian.sh "$debian"
  [ -d "$debian" ] || return 0
  for scenario in ${QUOLL_PACKAGE_SCENARIOS:-$(sed -n 's/^scenario_\(.*\)() {$/\1/p' $scripts/*.sh)}; do
    if [ "$scenario" = s3 ] && ! command -v minio > /dev/null; then
      leave_out "the package's backups to S3" "  because this machine lacks minio"
    else
      run_part "package-$scenario" $scripts/run.sh "$debian" "$1"/quoll_*_"$architecture".deb "$2"/quoll_*.deb \
        "$scenario"
    fi
  done
}
