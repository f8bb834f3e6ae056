#!/bin/bash
# mutation.sh TARGET [OPTION...]: mutation analysis, with the line and branch coverage of the same tests.
#   TARGET           impl, judged by the engine's runs; chains, impl judged by jqwik's chains alone;
#                    manager, judged by the chains of Memory, and no part of the first two;
#                    or spec, its operations and states, judged by the invariants alone
#   --sample COUNT   draws so many mutants; default all. With 0, only the unmutated code is tested
#   --seed SEED      of the draw; default 11
#   --only NAME,...  mutates only these packages or classes, such as bulk,page.Frames
#   --runs COUNT     the most tests that a mutant gets from each group; default 15
#   --floor PERCENT  the lowest score that passes
# If CLASSPATH is set, it replaces this checkout's classes.
# Prints a row of TSV for each mutant. Progress, uncovered lines, survivors and the summary by package go to stderr.
# Exits with 1 if a test fails without a mutant, or if the score is below the floor.
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
classes=${CLASSPATH:-$("$root/checker/bench/classpath.sh")}
package=dev.pagetwin.checker.bench.mutation
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
printf 'Premain-Class: %s\nCan-Redefine-Classes: true\n' "$package.HotSwap" >"$work/manifest"
jar --create --file "$work/agent.jar" --manifest "$work/manifest"
# Each mutant discards compiled code, so the optimising compiler would not pay.
java -XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=300m -XX:+UseSerialGC -Xms700m -Xmx2g "-javaagent:$work/agent.jar" \
  "-Dpagetwin.root=$root" -cp "$classes" "$package.MutationRun" "$@"
