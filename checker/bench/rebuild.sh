#!/bin/bash
# rebuild.sh CHECKOUT TREE CACHE [CASE...]: the CPU seconds that a checkout of pagetwin takes to rebuild a kernel,
# from the start of the JVM until the kernel is in the cache. TREE is not modified. Default: edit edit rebase rebase.
#   edit    a series that changes one line of mm/memory.c
#   rebase  a base that differs in a network driver and in mm/memory.c. The first also digests a new copy of TREE
# Classes in CLASSPATH take precedence over the checkout's.
set -eu
classes=$("$1/checker/bench/classpath.sh")
tree=$(realpath "$2") cache=$3
shift 3
(($#)) || set -- edit edit rebase rebase
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
export CLASSPATH=${CLASSPATH:+$CLASSPATH:}$classes

# measure NAME TREE [SERIES]
measure() {
  local TIMEFORMAT='%U %S'
  { time java -XX:+UseSerialGC -XX:TieredStopAtLevel=1 dev.pagetwin.checker.bench.kbuild.Rebuild "$cache" "${@:2}" 2>"$work/log"; } &>"$work/out" ||
    { tail -n 50 "$work/log" >&2 && exit 1; }
  paste -s "$work/out" | awk -v name="$1" '{ printf "%-8s %7.1f CPU s %5d files  %s\n", name, $3 + $4, $1, $2 }'
}

# A line that no cached kernel has.
addition() {
  echo "int benchmark_$(date +%s%N)(void);"
}

edit() {
  { addition && cat "$tree/mm/memory.c"; } |
    diff -u --label a/mm/memory.c --label b/mm/memory.c "$tree/mm/memory.c" - >"$work/edit.patch" || true
  measure "$1" "$tree" "$work/edit.patch"
}

rebase() {
  if [[ ! -d $work/linux ]]; then
    mkdir "$work/linux"
    cp -a "$tree"/* "$work/linux"
  fi
  sed -i "1i $(addition)" "$work/linux/mm/memory.c" "$work/linux/drivers/net/dummy.c"
  measure "$1" "$work/linux"
}

edit warm-up
for case; do
  "$case" "$case"
done
