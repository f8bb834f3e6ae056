#!/bin/bash
# Linux 6.12.122 on arm64, a written THP of 2 MB, and mprotect() of its last page.
# Expected: the split only copies the PMD's dirty bit into the PTEs, so KPF_DIRTY stays clear, as it does for a folio of
# 64 KB.
# Actual: the split also marks the folio dirty, although nothing is unmapped.
# Output: KPF_DIRTY before and after mprotect: 0 and 0 with 64 KB, 0 and 1 with 2 MB
set -euo pipefail
"$(dirname "$0")/in-linux-arm64" <<'END'
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/reboot.h>
#include <unistd.h>

enum { PAGE = 4096, KPF_DIRTY = 4, KPF_THP = 22 };

struct dirty { int before, after; };

static unsigned long entry(const char *path, unsigned long index)
{
    unsigned long value = 0;
    int fd = open(path, O_RDONLY);

    pread(fd, &value, sizeof(value), index * sizeof(value));
    close(fd);
    return value;
}

/* Returns -1 for a small page. */
static int is_dirty(const char *page)
{
    unsigned long frame = entry("/proc/self/pagemap", (unsigned long)page / PAGE) & ((1UL << 55) - 1);
    unsigned long flags = entry("/proc/kpageflags", frame);

    return flags >> KPF_THP & 1 ? (int)(flags >> KPF_DIRTY & 1) : -1;
}

static struct dirty protect_last_page(long size)
{
    char *start = mmap((void *)(1L << 36), size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0);
    struct dirty seen;

    madvise(start, size, MADV_HUGEPAGE);
    memset(start, 1, size);
    seen.before = is_dirty(start);
    mprotect(start + size - PAGE, PAGE, PROT_READ);
    seen.after = is_dirty(start);
    munmap(start, size);
    return seen;
}

int main(void)
{
    mount("none", "/proc", "proc", 0, NULL);
    mount("none", "/sys", "sysfs", 0, NULL);
    write(open("/sys/kernel/mm/transparent_hugepage/enabled", O_WRONLY), "madvise", 7);
    write(open("/sys/kernel/mm/transparent_hugepage/hugepages-64kB/enabled", O_WRONLY), "madvise", 7);
    struct dirty ptes = protect_last_page(64 << 10), pmd = protect_last_page(2 << 20);
    printf("KPF_DIRTY before and after mprotect: %d and %d with 64 KB, %d and %d with 2 MB\n",
           ptes.before, ptes.after, pmd.before, pmd.after);
    puts(ptes.before == 0 && ptes.after == 0 && pmd.before == 0 && pmd.after == 1 ? "AS SEEN" : "CHANGED");
    sleep(1);
    reboot(RB_POWER_OFF);
}
END
