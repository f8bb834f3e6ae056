#!/bin/bash
# Linux 6.12.122 on arm64, /proc/PID/smaps, hugetlb pages of 64 kB.
# Guess: the page of a private mapping, in a process that never forks, always counts as Private_Hugetlb.
# Seen: some count as Shared_Hugetlb, in a process that also maps and frees ordinary memory.
# Output: 2 of 20 private pages count as Shared_Hugetlb
set -euo pipefail
"$(dirname "$0")/in-linux-6.12-arm64" <<'END'
#include <stdio.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/reboot.h>
#include <unistd.h>

enum { TRIES = 20, HUGE = 64 << 10, ORDINARY = 1 << 20 };

static int shared_kilobytes(void)
{
    FILE *smaps = fopen("/proc/self/smaps_rollup", "r");
    char line[100];
    int kilobytes = 0;

    while (fgets(line, sizeof(line), smaps))
        sscanf(line, "Shared_Hugetlb: %d", &kilobytes);
    fclose(smaps);
    return kilobytes;
}

int main(void)
{
    int flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_POPULATE, shared = 0;

    mount("none", "/proc", "proc", 0, NULL);
    mount("none", "/sys", "sysfs", 0, NULL);
    FILE *pool = fopen("/sys/kernel/mm/hugepages/hugepages-64kB/nr_hugepages", "w");
    fputs("4", pool);
    fclose(pool);
    for (long i = 1; i <= TRIES; i++) {
        munmap(mmap(NULL, ORDINARY, PROT_READ | PROT_WRITE, flags, -1, 0), ORDINARY);
        char *page = mmap((void *)(i << 32), HUGE, PROT_READ | PROT_WRITE, flags | MAP_HUGETLB | 16 << MAP_HUGE_SHIFT, -1, 0);
        *page = 1;
        shared += shared_kilobytes() == 64;
        munmap(page, HUGE);
    }
    printf("%d of %d private pages count as Shared_Hugetlb\n", shared, TRIES);
    puts(shared ? "AS SEEN" : "CHANGED");
    sleep(1);
    reboot(RB_POWER_OFF);
}
END
