#!/bin/bash
# Measures single components of the server with bench/Quoll.Benchmarks, the tree's live heap after changes, and the
# peer's longest steps.
#   bench/components.sh [--quick]
cd "$(dirname "$0")/.." || exit
. bench/lib.sh
[[ $# = 0 || $* = --quick ]] || refuse "the only option of this script is --quick"

build_dotnet_benchmarks
"${dotnet_benchmarks[@]}" "$@" --filter '*' --artifacts "$work/results"
"${dotnet_benchmarks[@]}" churn

# Like the native program, this runs optimized code from the first call on.
DOTNET_TieredCompilation=0 "${dotnet_benchmarks[@]}" steps "$@"
