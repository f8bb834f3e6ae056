#!/bin/bash
# full-size.sh [JMH OPTIONS]: times nine kernel paths over a process of 1 GiB. Compares the reference implementation,
# a plain version with HashMaps, unchecked loops over arrays (a lower bound), and the specification over 64 pages.
#   JMH OPTIONS: such as -p path=fork. Default: one fork for each row, 6 warm-up runs, 9 measured runs, 3 GB.
# A tenth of the pages are tagged, with tags that change every 8 granules. A fresh process faulted its pages in order.
# An aged process faulted them at random, which scatters its frames, swap slots and heap objects.
# A time is the median of the measured runs. The last column is the memory that the kernel allocates.
# First, all four versions run each path over 40 pages, and their final states are compared.
#
# full-size.sh growth fresh|aged MIB,... [PATH...]: the CPU time and heap of the reference implementation and of the
# plain version, in alternating runs, for each size. Suits a busy machine. Takes 6 GB, which is enough for 16384 MiB.
#
# full-size.sh where [PATH...]: profiles these paths by method, and measures the machine's memory for comparison.
set -u
case "${1:-}" in
  -h | --help)
    sed -n '2,13s/^# \{0,1\}//p' "$0"
    exit 0
    ;;
esac
classes=$("$(dirname "$0")/classpath.sh") || exit 2
echo "load before: $(cut -d' ' -f1-3 /proc/loadavg)"
if [[ "${1:-}" = growth ]]; then
  shift
  # No page fault of the host and no wait for the JIT compiler may count as time, and no dead object as heap.
  java -Xms6g -Xmx6g -Xmn3g -XX:+UseSerialGC -XX:+AlwaysPreTouch -Xbatch -XX:MarkSweepDeadRatio=0 -cp "$classes" \
    dev.pagetwin.checker.bench.jmh.Growth "$@"
elif [[ "${1:-}" = where ]]; then
  shift
  java -Xmx3g -XX:+UseSerialGC -XX:+UnlockDiagnosticVMOptions -XX:+DebugNonSafepoints -cp "$classes" \
    dev.pagetwin.checker.bench.jmh.Where "$@"
else
  java -Xmx3g -XX:+UseSerialGC -cp "$classes" dev.pagetwin.checker.bench.jmh.FullSizeTable -v silent "$@"
fi
status=$?
echo "load after: $(cut -d' ' -f1-3 /proc/loadavg)"
exit $status
