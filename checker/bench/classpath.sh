#!/bin/bash
# classpath.sh [DIRECTORY]: builds a module of benchmarks, by default this one, and prints its class path.
set -u
bench=$(cd "${1:-$(dirname "$0")}" && pwd -P) || exit 2
cd -P "$(dirname "$0")/../.." || exit 2
if ! mvn -q -B -Pquick '-P!full' -pl "${bench#"$PWD"/}" -am package >&2; then
  echo "classpath.sh: cannot build the benchmarks" >&2
  exit 2
fi
libraries=$(cat "$bench/target/bench.classpath") || exit 2
echo "$bench/target/classes:$libraries"
