# shellcheck shell=bash
# What the scripts that package the native program have in common. They take the arguments [DIRECTORY [PROGRAM]].
# This file sets source (the checkout), target, program, and the program's architecture and version.
# shellcheck disable=SC2034
source=$(readlink -f "$(dirname "${BASH_SOURCE[0]}")/..")
target=${1:-$source/artifacts/package}
program=$(readlink -m "${2:-$source/artifacts/publish/Quoll.Cli/release/quoll}")

# The program that needs .NET is a small file beside its libraries.
if [ ! -f "$program" ] || [ "$(stat --format=%s "$program")" -lt 5000000 ]; then
  echo "$program is not the native program. With gcc installed, make it: dotnet publish -c Release src/Quoll.Cli" >&2
  exit 1
fi

# The field e_machine of the ELF header names the processor.
case $(od --address-radix=n --skip-bytes=18 --read-bytes=2 --format=x1 "$program") in
  ' 3e 00') architecture=amd64 ;;
  ' b7 00') architecture=arm64 ;;
  *) architecture=$(dpkg --print-architecture) ;;
esac

run_program() {
  if [ "$architecture $(uname -m)" = 'arm64 x86_64' ]; then
    qemu-aarch64 -L "$("$source/packaging/portable/sysroot.sh" arm64)" "$program" "$@"
  else
    "$program" "$@"
  fi
}

# Usage: put_notices FOLDER
put_notices() {
  install -D --mode=644 --target-directory="$1" "$source/packaging/copyright"
  if [ -f "${program%/*}/NOTICES.txt" ]; then
    install --mode=644 "${program%/*}/NOTICES.txt" "$1"
  else
    echo "warning: no NOTICES.txt lies beside $program, so the result lacks the licence notices of .NET" >&2
  fi
}

version=$(run_program --version | cut --delimiter=+ --fields=1)

# The same program gives the same files, byte for byte.
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(stat --format=%Y "$program")}
export SOURCE_DATE_EPOCH
