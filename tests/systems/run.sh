#!/usr/bin/env bash
# Usage: tests/systems/run.sh SYSTEM [TEST...]
# Runs the tests of one system in its emulator, on the programs that "./test.sh systems" has built.
# packaging/release/try.sh prepares the two systems "portable".
set -u
cd "$(dirname "$0")/../.." || exit
. tests/systems/steps.sh
. tests/systems/tests.sh
. tests/systems/portable.sh

checkout=$PWD
built=$PWD/artifacts/systems/${1:-}
desk=$(mktemp -d)
trap 'rm -rf "$desk"' EXIT

# Packages have this file without the libraries beside it.
native=$desk/quoll
cp artifacts/publish/Quoll.Cli/release/quoll "$native" || exit

# An emulator translates each piece of new code again. With these settings, .NET makes less of it.
export DOTNET_EnableWriteXorExecute=0 DOTNET_TieredPGO=0 DOTNET_TC_CallCountThreshold=0x4000

# The tests start "program" and "sample". The program starts itself as "child".
stop_signal=TERM
case ${1:-} in
  win-x64)
    export WINEPREFIX=$desk/wine WINEDEBUG=-all LC_ALL=C.UTF-8
    trap 'wineserver --kill; wineserver --wait; rm -rf "$desk"' EXIT
    mkdir "$WINEPREFIX" && wineserver --persistent || exit
    WINEDLLOVERRIDES="mscoree=;mshtml=" wineboot --init > "$desk/boot" 2>&1 || { cat "$desk/boot"; exit 1; }
    program=(wine "$built/Quoll.Cli/quoll.exe") sample=(wine "$built/HoldALock/HoldALock.exe")
    child=("Z:$built/Quoll.Cli/quoll.exe") stop_signal=INT
    tests=("${of_all[@]}" "${of_windows[@]}") ;;
  linux-arm64)
    # On a processor without LSE, .NET ignores the prebuilt code, and compiles all of it again.
    emulator=(qemu-aarch64 -cpu neoverse-n1 -L "$built/root")
    program=("${emulator[@]}" "$built/Quoll.Cli/quoll") sample=("${emulator[@]}" "$built/HoldALock/HoldALock")
    child=("${program[@]}")
    tests=("${of_all[@]}" "${of_linux[@]}") ;;
  x86-64-v2)
    # The first processor of this level.
    emulator=(qemu-x86_64 -cpu Nehalem)
    program=("${emulator[@]}" "$native") sample=("${emulator[@]}" "${built%/*}/linux-x64/HoldALock/HoldALock")
    child=("${program[@]}")
    tests=("${of_all[@]}" "${of_linux[@]}") ;;
  portable-amd64)
    # This loader searches none of Debian's folders.
    sysroot=$(packaging/portable/sysroot.sh amd64) || exit
    program=("$sysroot/lib64/ld-2.28.so" --inhibit-cache --library-path "$sysroot/lib64:$built/openssl/lib")
    program+=("$built/quoll")
    child=("${program[@]}") sample=("$checkout/artifacts/bin/HoldALock/release/HoldALock")
    tests=("${of_all[@]}" "${of_linux[@]}" "${of_portable[@]}" "${of_openssl_1[@]}") ;;
  portable-arm64)
    sysroot=$(packaging/portable/sysroot.sh arm64) || exit
    program=(qemu-aarch64 -cpu cortex-a72 -L "$sysroot" -E "LD_LIBRARY_PATH=$built/openssl/lib" "$built/quoll")
    child=("${program[@]}") sample=("$checkout/artifacts/bin/HoldALock/release/HoldALock")
    tests=("${of_all[@]}" "${of_linux[@]}" "${of_portable[@]}") ;;
  *) echo "run.sh: name win-x64, linux-arm64, x86-64-v2, portable-amd64 or portable-arm64" >&2; exit 2 ;;
esac
[ $# -eq 1 ] || tests=("${@:2}")

failures=0
for test in "${tests[@]}"; do
  began=$SECONDS
  mkdir "$desk/$test"

  # As the condition of an "if", the test would go on after an error.
  (set -eo pipefail; cd "$desk/$test"; trap end_programs EXIT; choose_ports; "$test") > "$desk/output" 2>&1 < /dev/null
  status=$?
  if [ "$status" -eq 0 ]; then
    echo "passed $test ($((SECONDS - began)) s)"
  else
    failures=$((failures + 1))
    echo "failed $test"
    tail -n 30 "$desk/output" "$desk/$test"/*.log
  fi
done
[ "$failures" -eq 0 ]
