#!/bin/bash
# mutation.sh [MINUTES [PACKAGE...]]: changes spec and impl in small ways, and counts the changes that the checker finds.
#   MINUTES: there are thousands of mutants, so a sample runs for this long. Default: 8.
#   PACKAGE: below dev.pagetwin. Default: impl.path impl.arch spec.op spec.invariant.
set -u
bench=$(cd "$(dirname "$0")" && pwd)
classes=$("$bench/classpath.sh") || exit 2
(($# > 1)) || set -- "${1:-8}" impl.path impl.arch spec.op spec.invariant
cd "$bench" || exit 2
exec java "-Dpagetwin.root=$bench/../.." -cp "$classes" dev.pagetwin.checker.bench.mutation.MutationRun "$@"
