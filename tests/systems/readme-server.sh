#!/usr/bin/env bash
# Starts the server with the README's command, stores a value, and reads it back. It needs only bash and the SDK.
set -euo pipefail
cd "$(dirname "$0")/../.."
quoll=artifacts/bin/Quoll.Cli/release/quoll
log=artifacts/tests/readme-server.log

# The build comes first, so that the wait below is only for the server's start.
dotnet build -c Release src/Quoll.Cli
if "$quoll" health > /dev/null 2>&1; then
  echo "readme-server.sh: another server already answers at the default address" >&2
  exit 2
fi

mkdir -p artifacts/tests
dotnet run -c Release --project src/Quoll.Cli -- serve > "$log" 2>&1 &
server=$!
trap 'kill "$server" || true; cat "$log"' EXIT

deadline=$((SECONDS + 300))
until "$quoll" health --ready > /dev/null 2>&1; do
  if ! kill -0 "$server" || [ "$SECONDS" -gt "$deadline" ]; then
    echo "readme-server.sh: the server does not serve" >&2
    exit 1
  fi
  sleep 1
done

# Git's bash on Windows would turn the znode's path into a file's.
export MSYS_NO_PATHCONV=1
"$quoll" put /greeting hello
value=$("$quoll" get /greeting | tr -d '\r')
if [ "$value" != hello ]; then
  echo "readme-server.sh: the server returned '$value', not 'hello'" >&2
  exit 1
fi
