#!/bin/bash
# A sparse file of 1 MB in tmpfs (/dev/shm, often /tmp) holds nothing yet. A program maps it and only reads.
# Expected: no memory is allocated, as with read() or with private memory that was never written.
# Actual: the file has 1 MB of real pages of zeros afterwards, for as long as it lives. A scan of a large sparse file
# fills memory and swap.
set -euo pipefail
out=$("$(dirname "$0")/in-linux-6.1" <<'END'
#include <fcntl.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

static char buffer[1 << 20];

static void print_size(const char *when, int file)
{
    struct stat status;
    fstat(file, &status);
    printf("%s: %ld kB\n", when, (long) status.st_blocks / 2);
}

int main(void)
{
    int file = open("/tmp/file", O_RDWR | O_CREAT, 0600);
    ftruncate(file, sizeof buffer);
    print_size("new", file);
    read(file, buffer, sizeof buffer);
    print_size("after read()", file);
    volatile char *mapped = mmap(0, sizeof buffer, PROT_READ, MAP_SHARED, file, 0);
    for (int i = 0; i < sizeof buffer; i += 4096)
        mapped[i];
    print_size("after reading it mapped", file);
}
END
)
echo "$out"
# new: 0 kB
# after read(): 0 kB
# after reading it mapped: 1024 kB
[[ $out == *'after read(): 0 kB'*'after reading it mapped: 1024 kB' ]]
