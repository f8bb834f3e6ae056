#!/bin/bash
# mutation.sh [COUNT [SEED]]: draws mutants of impl, and tests each with a default jqwik property and a default check.
#   COUNT: default 60. SEED: of the draw, default 11. If CLASSPATH is set, it replaces this checkout's classes.
# Prints a row of TSV for each mutant, and on stderr the shares found, with 95 % intervals.
# Exits with 1 if the unmutated code does not pass, or if one of the two tests finds no mutant.
set -euo pipefail
count=${1:-60} seed=${2:-11}
if [[ $# -gt 2 || ! "$count $seed" =~ ^[1-9][0-9]{0,8}\ [0-9]{1,18}$ ]]; then
  echo "mutation.sh: found '$*', expected a positive number of mutants and a seed" >&2
  exit 2
fi
root=$(cd "$(dirname "$0")/../.." && pwd)
classes=${CLASSPATH:-$("$root/checker/bench/classpath.sh")}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
java -XX:TieredStopAtLevel=1 "-Dpagetwin.root=$root" -cp "$classes" dev.pagetwin.checker.bench.mutation.MutationRun \
  "$count" "$seed" "$work"
