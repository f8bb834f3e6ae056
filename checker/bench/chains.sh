#!/bin/bash
# chains.sh SEED[,SEED...] COUNT | BUG...: which seeded bugs a default jqwik property finds, and how far jqwik alone
# shrinks the chain.
#   COUNT: draws so many bugs with the first seed, without those of ADI. If CLASSPATH is set, it replaces this
#   checkout's classes.
# Prints a row of TSV for each bug and seed. The totals go to stderr. Exits with 1 if none is found.
set -euo pipefail
[[ $# -ge 2 && $1 =~ ^-?[0-9]+(,-?[0-9]+)*$ ]] || { echo "chains.sh: expected seeds such as 1,2, and a count or ids of seeded bugs" >&2; exit 2; }
root=$(cd "$(dirname "$0")/../.." && pwd)
classes=${CLASSPATH:-$("$root/checker/bench/classpath.sh")}
exec java -XX:+UseSerialGC -Xmn400m "-Dpagetwin.root=$root" -cp "$classes" dev.pagetwin.checker.bench.seeded.ChainScore "$@"
