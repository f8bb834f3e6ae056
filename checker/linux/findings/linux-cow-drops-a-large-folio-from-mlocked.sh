#!/bin/bash
# Linux 6.12.122 on arm64, a locked anonymous folio of 64 KB, fork, and one write in the parent.
# Expected: the copy replaces one locked page, so Mlocked in /proc/meminfo still counts 64 kB, as with small pages.
# Actual: it counts only the copy, although the other 15 pages are still mapped in the locked VMA.
# Output: Mlocked before and after the write: 64 and 64 kB with small pages, 64 and 4 kB with a large folio
set -euo pipefail
"$(dirname "$0")/in-linux-arm64" <<'END'
#include <signal.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/reboot.h>
#include <sys/wait.h>
#include <unistd.h>

enum { SIZE = 64 << 10 };

struct mlocked { int before, after; };

static void put(const char *path, const char *text)
{
    FILE *file = fopen(path, "w");

    fputs(text, file);
    fclose(file);
}

static int mlocked_kb(void)
{
    char line[200];
    int kb = -1;

    /* These drain the per-CPU batches of folios and counters. */
    put("/proc/sys/vm/drop_caches", "1");
    put("/proc/sys/vm/stat_refresh", "1");
    FILE *file = fopen("/proc/meminfo", "r");
    while (fgets(line, sizeof(line), file))
        sscanf(line, "Mlocked: %d", &kb);
    fclose(file);
    return kb;
}

static struct mlocked write_after_fork(int advice)
{
    char *start = mmap((void *)(1L << 36), SIZE, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0);
    struct mlocked seen;

    madvise(start, SIZE, advice);
    mlock(start, SIZE);
    pid_t child = fork();
    if (child == 0)
        pause();
    seen.before = mlocked_kb();
    start[SIZE / 2] = 1;
    seen.after = mlocked_kb();
    kill(child, SIGKILL);
    wait(NULL);
    munmap(start, SIZE);
    return seen;
}

int main(void)
{
    mount("none", "/proc", "proc", 0, NULL);
    mount("none", "/sys", "sysfs", 0, NULL);
    put("/sys/kernel/mm/transparent_hugepage/hugepages-64kB/enabled", "madvise");
    struct mlocked small = write_after_fork(MADV_NOHUGEPAGE), large = write_after_fork(MADV_HUGEPAGE);
    printf("Mlocked before and after the write: %d and %d kB with small pages, %d and %d kB with a large folio\n",
           small.before, small.after, large.before, large.after);
    puts(small.after == 64 && large.before == 64 && large.after == 4 ? "AS SEEN" : "CHANGED");
    sleep(1);
    reboot(RB_POWER_OFF);
}
END
