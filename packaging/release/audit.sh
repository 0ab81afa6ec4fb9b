#!/bin/bash
# Fails if NuGet knows an advisory for a package that the program or a library depends on, or if it cannot tell.
# An ordinary build only warns of that. Tests, samples and benchmarks are not shipped, and are not checked.
set -euo pipefail
cd "$(dirname "$0")/../.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

{
  echo '<Solution>'
  printf '  <Project Path="%s" />\n' "$PWD"/src/*/*.csproj
  echo '</Solution>'
} > "$work/shipped.slnx"

# The libraries have other dependencies on .NET 8 and 9, which only their packing restores.
if ! dotnet restore "$work/shipped.slnx" --force --no-http-cache --verbosity quiet -p:_IsPacking=true \
  -p:ArtifactsPath="$work" -p:WarningsNotAsErrors= -p:NuGetAudit=true -p:NuGetAuditMode=all -p:NuGetAuditLevel=low; then
  echo "audit.sh: a shipped package has an advisory, or the audit could not run; see NuGet's errors above" >&2
  exit 1
fi
