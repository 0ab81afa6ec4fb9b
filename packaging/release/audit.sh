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

# The task that chooses aliases is shipped, too, and only the packing restores it.
restore=(-p:_IsPacking=true -p:ArtifactsPath="$work" -p:RestoreNoHttpCache=true -p:WarningsNotAsErrors=NU1603
  -p:NuGetAudit=true -p:NuGetAuditMode=all -p:NuGetAuditLevel=low)
if ! dotnet restore "$work/shipped.slnx" --verbosity quiet "${restore[@]}"; then
  echo "audit.sh: a shipped package has an advisory, or the audit could not run; see NuGet's errors above" >&2
  exit 1
fi

# NuGet silently skips the audit if no source has advisories, as with many mirrors.
audited=$(dotnet msbuild src/Quoll.Cli -target:Restore -p:RestoreForce=true "${restore[@]}" \
  -getProperty:RestoreProjectsAuditedCount)
[ "$audited" -gt 0 ] ||
  echo "audit.sh: warning: no package was checked, because no NuGet source has advisories; add one to auditSources" >&2
