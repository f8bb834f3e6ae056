#!/bin/bash
# Linux 6.12.122 on arm64, /proc/PID/smaps, hugetlb pages of 64 KB.
# Expected: a private anonymous hugetlb page of a process that has never forked counts as Private_Hugetlb.
# Actual: once a file on ramfs has been written and deleted, such pages count as Shared_Hugetlb. Pages of 2 MB do not.
# Output: of 8 private pages, shared: 8 of 64 KB, 0 of 2 MB
set -euo pipefail
"$(dirname "$0")/in-linux-arm64" <<'END'
#include <stdio.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/reboot.h>
#include <sys/stat.h>
#include <unistd.h>

enum { PAGES = 8, PRIVATE = MAP_PRIVATE | MAP_ANONYMOUS, RW = PROT_READ | PROT_WRITE };

static int shared_pages(int bits)
{
    char text[200], *start = (char *)((long)bits << 32);
    int shared = -1;

    sprintf(text, "/sys/kernel/mm/hugepages/hugepages-%dkB/nr_hugepages", 1 << (bits - 10));
    FILE *file = fopen(text, "w");
    fprintf(file, "%d", PAGES);
    fclose(file);
    file = fopen("/ram/file", "w");
    fprintf(file, "%*s", 1 << 20, "");
    fclose(file);
    unlink("/ram/file");
    for (long i = 0; i < PAGES; i++)
        *(char *)mmap(start + (i << 21), 1 << bits, RW, PRIVATE | MAP_FIXED | MAP_HUGETLB | bits << MAP_HUGE_SHIFT, -1, 0) = 1;
    for (file = fopen("/proc/self/smaps_rollup", "r"); fgets(text, sizeof(text), file);)
        sscanf(text, "Shared_Hugetlb: %d", &shared);
    munmap(start, PAGES << 21);
    return shared >> (bits - 10);
}

int main(void)
{
    mount("none", "/proc", "proc", 0, NULL);
    mount("none", "/sys", "sysfs", 0, NULL);
    mkdir("/ram", 0700);
    mount("none", "/ram", "ramfs", 0, NULL);
    int small = shared_pages(16), large = shared_pages(21);
    printf("of %d private pages, shared: %d of 64 KB, %d of 2 MB\n", PAGES, small, large);
    puts(small > 0 && !large ? "AS SEEN" : "CHANGED");
    sleep(1);
    reboot(RB_POWER_OFF);
}
END
