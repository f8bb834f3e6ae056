#!/bin/bash
# full-size.sh fresh|aged MIB,... [PATH...]: the CPU time and heap of the reference implementation and of a plain
# version with HashMaps, in alternating runs, for each size of process. Takes 6 GB, which is enough for 16384 MiB.
#   PATH: such as fork or swap-out. Default: all nine. If CLASSPATH is set, it replaces this checkout's classes.
# A tenth of the pages are tagged, with tags that change every 8 granules. A fresh process faulted its pages in order.
# An aged process faulted them at random, which scatters its frames, swap slots and heap objects.
# First, both versions run each path over 40 pages, and must reach the specification's state.
set -euo pipefail
classes=${CLASSPATH:-$("$(dirname "$0")/classpath.sh")}
echo "load: $(cut -d' ' -f1-3 /proc/loadavg)"
# No page fault of the host and no wait for the JIT compiler may count as time, and no dead object as heap.
exec java -Xms6g -Xmx6g -Xmn3g -XX:+UseSerialGC -XX:+AlwaysPreTouch -Xbatch -XX:MarkSweepDeadRatio=0 -cp "$classes" \
  dev.pagetwin.checker.bench.fullsize.FullSizeBenchmark "$@"
