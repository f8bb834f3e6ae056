#!/bin/bash
# manager.sh [MIB LARGE_MIB]: the CPU nanoseconds for a page of the manager's calls, in a process of each size. The
# default of 256 and 4096 takes 13 GB. If CLASSPATH is set, it replaces this checkout's classes.
# Each round times the peers at the first size, and then both processes. The peers are fork and munmap on this Linux in
# 4K pages, and zeroing and copying in Java: of pages, and for ranges of one MiB at a time. "ratio" is the first size
# over its peer, and "growth" the second size over the first.
# Two more tables have the nanoseconds of each CostCase, whatever the sizes: half full beside nearly full, and small
# beside ten times as large. Each figure is the median of seven rounds, after two to warm up.
set -euo pipefail
bench=$(dirname "$0")
classes=${CLASSPATH:-$("$bench/classpath.sh")}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cc -O2 -o "$work/linux-calls" "$bench/linux-calls.c"
(($# > 0)) || set -- 256 4096
java -XX:MaxRAMPercentage=80 -XX:+UseSerialGC -Xmn256m -cp "$classes" \
  dev.pagetwin.checker.bench.manager.ManagerBenchmark "$work/linux-calls" "$@"
