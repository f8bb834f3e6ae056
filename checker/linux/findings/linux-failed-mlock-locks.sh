#!/bin/bash
# A program locks its arena into memory. The arena ends in a guard page (PROT_NONE), and mlock fails with ENOMEM.
# Expected: a failed call locks nothing.
# Actual: all of it is locked: it counts against the limit, and madvise(MADV_DONTNEED), with which allocators give
# memory back, fails from now on. Call munlock after a failed mlock.
set -euo pipefail
out=$("$(dirname "$0")/in-linux-6.1" <<'END'
#define _GNU_SOURCE
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>

int main(void)
{
    int locked;
    char line[99];
    char *arena = mmap(0, 1 << 20, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    mprotect(arena + (1 << 20) - 4096, 4096, PROT_NONE);
    printf("mlock returns %d\n", mlock(arena, 1 << 20));
    FILE *status = fopen("/proc/self/status", "r");
    while (fgets(line, sizeof line, status) && sscanf(line, "VmLck: %d", &locked) != 1)
        ;
    printf("locked: %d kB\n", locked);
    printf("madvise returns %d\n", madvise(arena, 4096, MADV_DONTNEED));
}
END
)
echo "$out"
# mlock returns -1
# locked: 1024 kB
# madvise returns -1
[[ $out == *'mlock returns -1'*'locked: 1024 kB'*'madvise returns -1' ]]
