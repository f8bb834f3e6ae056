#!/bin/bash
# A heap reserves three pages and makes them usable one by one (mprotect). In the end all of it is private memory,
# readable and writable. Then it is to grow, with mremap.
# Expected: the order in which the pages were first written does not matter.
# Actual: mremap works for the order 1, 2, 3 and fails with EFAULT for 1, 3, 2. Pages first written apart from each
# other stay in two adjacent VMAs, as /proc/self/maps shows, and mremap takes only one.
set -euo pipefail
out=$("$(dirname "$0")/in-linux-6.1" <<'END'
#define _GNU_SOURCE
#include <stdio.h>
#include <string.h>
#include <errno.h>
#include <sys/mman.h>

static void grow_after(int first, int second, int third)
{
    int order[] = {first, second, third};
    char *reserved = mmap(0, 5 * 4096, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0), *heap = reserved + 4096;
    for (int i = 0; i < 3; i++) {
        char *page = heap + (order[i] - 1) * 4096;
        mprotect(page, 4096, PROT_READ | PROT_WRITE);
        page[0] = 1;
    }
    errno = 0;
    mremap(heap, 3 * 4096, 6 * 4096, MREMAP_MAYMOVE);
    printf("order %d, %d, %d: %s\n", first, second, third, strerror(errno));
}

int main(void)
{
    grow_after(1, 2, 3);
    grow_after(1, 3, 2);
}
END
)
echo "$out"
# order 1, 2, 3: Success
# order 1, 3, 2: Bad address
[[ $out == *'order 1, 2, 3: Success'*'order 1, 3, 2: Bad address' ]]
