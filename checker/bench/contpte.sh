#!/bin/bash
# contpte.sh [JMH OPTIONS]: times fork, munmap, mremap and mprotect of 512 pages with contpte off, on, and unfolded
# page by page.
#   JMH OPTIONS: such as -f 1 -wi 3 -i 3 for a quick look. Default: 3 forks, each with 5 warm-up iterations of 0.4 s
#   and 5 measured iterations of 0.3 s. One thread, serial collector, 512 MB.
# A time is the median of all samples, which limits the effect of other load. It excludes restoring the kernel.
# Folios have order 4 or 9, and CONT_PTES is 16. mremap is aligned; mremap-by-one is misaligned by a page.
# There is no TLB to time, so the table gives exact counts of TLB flushes and PTE writes.
set -u
checker=$(cd "$(dirname "$0")/.." && pwd)
cd "$checker/.." || exit 2
if ! mvn -q -B -Pbench -pl checker/dev -am -Dmaven.test.skip=true package >&2; then
  echo "contpte.sh: cannot build" >&2
  exit 2
fi
jar=$(ls "$checker"/dev/target/bench/pagetwin-dev-*-all.jar)
echo "load before: $(cut -d' ' -f1-3 /proc/loadavg)"
java -cp "$jar" dev.pagetwin.checker.bench.ContpteTable -v silent "$@"
echo "load after: $(cut -d' ' -f1-3 /proc/loadavg)"
