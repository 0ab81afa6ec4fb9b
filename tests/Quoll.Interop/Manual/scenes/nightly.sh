# shellcheck shell=bash
# The blocks of all pages that follow <!-- nightly -->. They share one build, and the machine's network.
scene_nightly() {
  unset DOTNET_TC_CallCounting
  run 'dotnet build'
  artifacts/bin/Quoll.Cli/release/quoll --version
  while grep -qxF 'dotnet publish -c Release src/Quoll.Cli' /mnt/waiting/*; do
    . "$(take 'dotnet publish -c Release src/Quoll.Cli' --line-regexp)"
  done
  install "$program" /usr/bin
  run packaging/image/build.sh
  tar --list --file "$image" | shows index.json
  (run quoll-feed; sample tour DistributedLock > Program.cs)

  # Servers get a network of their own, where nothing can be downloaded.
  dotnet restore src/Quoll.Cli -p:Configuration=Release
  dotnet restore samples/HoldALock -p:Configuration=Release
  unshare --net bash -e -o pipefail -c "$(declare -f); ip link set lo up; hold_a_lock"

  run 'dotnet tool install'
  ~/.dotnet/tools/quoll --version
  run --self-contained
  run x86-64-v3
  "$program" --version
}

hold_a_lock() {
  begin '-- serve'
  until quoll health --ready &> /dev/null; do
    kill -0 "$begun"
    sleep 1
  done
  run samples/HoldALock
  cd ../hold-a-lock
  run 'dotnet run' | shows 'is ours'
}
