#!/bin/bash
# classpath.sh: builds the benchmarks, and prints their class path.
set -u
bench=$(cd "$(dirname "$0")" && pwd)
cd "$bench/../.." || exit 2
if ! mvn -q -B -Pquick '-P!full' -pl checker/bench -am package >&2; then
  echo "classpath.sh: cannot build the benchmarks" >&2
  exit 2
fi
libraries=$(cat "$bench/target/bench.classpath") || exit 2
echo "$bench/target/classes:$libraries"
