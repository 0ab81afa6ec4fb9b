#!/bin/bash
# Usage: build.sh amd64|arm64
# Builds the native program for that processor and for glibc 2.28 or later, and prints its name.
# "dotnet publish" by itself links against this machine's glibc, so its program does not start on older systems.
set -euo pipefail
case $* in
  amd64) runtime=linux-x64 ;;
  arm64) runtime=linux-arm64 ;;
  *) echo "Usage: build.sh amd64|arm64" >&2; exit 2 ;;
esac
cd "$(dirname "$0")/../.."
tools=(clang ld.lld)

# The objcopy of binutils cannot strip a program for another processor.
[ "$1" = amd64 ] || tools+=(llvm-objcopy)
if ! hash "${tools[@]}"; then
  echo "build.sh: install clang and lld; for arm64, also Debian's llvm and libgcc-12-dev-arm64-cross" >&2
  exit 2
fi
sysroot=$(packaging/portable/sysroot.sh "$1")
folder=$PWD/artifacts/portable/$1
options=(--configuration Release --verbosity quiet -p:RunAnalyzers=false)

# The libraries are the same for all processors. Quoll.Cli.csproj starts its own native build in the same way.
dotnet build src/Quoll.Cli "${options[@]}" -p:PublishReadyToRun=false >&2
dotnet publish src/Quoll.Cli "${options[@]}" --runtime "$runtime" --output "$folder/program" -p:Native=true \
  -p:BuiltLibraries="$PWD/artifacts/bin/Quoll.Cli/release/" -p:ArtifactsPath="$folder/build" \
  -p:NativeDebugSymbols=false -p:SysRoot="$sysroot" -p:LinkerFlavor=lld >&2
echo "$folder/program/quoll"
