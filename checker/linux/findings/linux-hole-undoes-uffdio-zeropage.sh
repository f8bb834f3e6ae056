#!/bin/bash
# Linux 6.1. userfaultfd fills two pages of a private tmpfs mapping with zeros: one by UFFDIO_COPY, one by
# UFFDIO_ZEROPAGE.
# Expected: both are now the process's own pages, which a hole punched into the file leaves alone.
# Actual: the hole unmaps the zero page, and that page shows whatever is written to the file afterwards.
set -euo pipefail
out=$("$(dirname "$0")/in-linux-6.1" <<'END'
#define _GNU_SOURCE
#include <fcntl.h>
#include <linux/userfaultfd.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

static char zeros[4096] __attribute__((aligned(4096)));

int main(void)
{
    int file = open("/tmp/file", O_RDWR | O_CREAT, 0600), uffd = syscall(SYS_userfaultfd, 0);
    ftruncate(file, 8192);
    volatile char *map = mmap(0, 8192, PROT_READ | PROT_WRITE, MAP_PRIVATE, file, 0);
    unsigned long at = (unsigned long)map;
    if (ioctl(uffd, UFFDIO_API, &(struct uffdio_api){UFFD_API})
        || ioctl(uffd, UFFDIO_REGISTER, &(struct uffdio_register){{at, 8192}, UFFDIO_REGISTER_MODE_MISSING})
        || ioctl(uffd, UFFDIO_COPY, &(struct uffdio_copy){at, (unsigned long)zeros, 4096})
        || ioctl(uffd, UFFDIO_ZEROPAGE, &(struct uffdio_zeropage){{at + 4096, 4096}}))
        return printf("userfaultfd: %m\n");
    close(uffd);
    for (int hole = 0; hole < 2; hole++) {
        if (hole)
            fallocate(file, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0, 8192);
        pwrite(file, "\7", 1, 0);
        pwrite(file, "\7", 1, 4096);
        printf("%s: copy %d, zeropage %d\n", hole ? "hole and write" : "write alone", map[0], map[4096]);
    }
}
END
)
echo "$out"
# write alone: copy 0, zeropage 0
# hole and write: copy 0, zeropage 7
[[ $out == *'write alone: copy 0, zeropage 0'*'hole and write: copy 0, zeropage 7' ]]
