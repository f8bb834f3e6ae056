#!/bin/bash
# seeded-bugs.sh SEED [PREFIX]: which seeded bugs the search of a default check finds, each with its own counterexample
# withheld.
#   PREFIX: only the bugs whose id begins so. If CLASSPATH is set, it replaces this checkout's classes.
# Prints a row of TSV for each bug, with the steps after the replays. The total goes to stderr. Exits with 1 if none is
# found.
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
classes=${CLASSPATH:-$("$root/checker/bench/classpath.sh")}
exec java -XX:+UseSerialGC -Xmn400m "-Dpagetwin.root=$root" -cp "$classes" \
  dev.pagetwin.checker.bench.seeded.SeededBugSearchScore "${1:?expected a seed}" "${2:-}"
