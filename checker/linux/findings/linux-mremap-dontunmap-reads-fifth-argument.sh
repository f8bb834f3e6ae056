#!/bin/bash
# A program calls mremap with MREMAP_MAYMOVE and MREMAP_DONTUNMAP. The man page gives the fifth argument, new_address,
# only for MREMAP_FIXED, so the program passes four.
# Expected: mremap picks an address.
# Actual: it may fail with EINVAL: Linux reads the fifth argument here too, and gets a stale register value. After an
# anonymous mmap that is its file descriptor, -1. Pass NULL as the fifth argument.
set -euo pipefail
out=$("$(dirname "$0")/in-linux-6.1" <<'END'
#define _GNU_SOURCE
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>

int main(void)
{
    char *page = mmap(0, 4096, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    void *moved = mremap(page, 4096, 4096, MREMAP_MAYMOVE | MREMAP_DONTUNMAP);
    printf("four arguments: %s\n", moved == MAP_FAILED ? strerror(errno) : "moved");
    moved = mremap(page, 4096, 4096, MREMAP_MAYMOVE | MREMAP_DONTUNMAP, NULL);
    printf("with NULL: %s\n", moved == MAP_FAILED ? strerror(errno) : "moved");
}
END
)
echo "$out"
# four arguments: Invalid argument
# with NULL: moved
[[ $out == *'four arguments: Invalid argument'*'with NULL: moved' ]]
