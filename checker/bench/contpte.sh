#!/bin/bash
# contpte.sh [JMH OPTIONS]: times fork, munmap, mremap and mprotect of 512 pages with contpte off, on, and unfolded
# page by page.
#   JMH OPTIONS: such as -f 1 -wi 3 -i 3 for a quick look. Default: 3 forks, each with 5 warm-up iterations of 0.4 s
#   and 5 measured iterations of 0.3 s. One thread, serial collector, 512 MB.
# A time is the median of all samples, which limits the effect of other load. It excludes restoring the kernel.
# Folios have order 4 or 9, and CONT_PTES is 16. mremap is aligned; mremap-by-one is misaligned by a page.
# There is no TLB to time, so the table gives exact counts of TLB flushes and PTE writes.
set -u
classes=$("$(dirname "$0")/classpath.sh") || exit 2
echo "load before: $(cut -d' ' -f1-3 /proc/loadavg)"
java -cp "$classes" dev.pagetwin.checker.bench.jmh.ContpteTable -v silent "$@"
echo "load after: $(cut -d' ' -f1-3 /proc/loadavg)"
