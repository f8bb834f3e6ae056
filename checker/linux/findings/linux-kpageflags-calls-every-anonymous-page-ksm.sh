#!/bin/bash
# Linux 6.12.122, /proc/kpageflags.
# Expected: KPF_KSM is set only for a page that KSM has merged, so never while KSM has not run.
# Actual: it is set for a freshly written anonymous page. A tool that counts merged pages by it counts all anonymous
# ones.
# Output: anon 1, ksm 1; KSM shares 0 pages
set -euo pipefail
"$(dirname "$0")/in-linux-arm64" <<'END'
#include <fcntl.h>
#include <linux/kernel-page-flags.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/reboot.h>
#include <unistd.h>

static unsigned long entry(const char *file, unsigned long index)
{
    unsigned long value = 0;

    pread(open(file, O_RDONLY), &value, sizeof(value), index * sizeof(value));
    return value;
}

int main(void)
{
    char *page = mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    int merged = -1;

    mount("none", "/proc", "proc", 0, NULL);
    mount("none", "/sys", "sysfs", 0, NULL);
    *page = 1;
    unsigned long frame = entry("/proc/self/pagemap", (unsigned long)page / 4096) & ((1UL << 55) - 1);
    unsigned long flags = entry("/proc/kpageflags", frame);
    fscanf(fopen("/sys/kernel/mm/ksm/pages_shared", "r"), "%d", &merged);
    printf("anon %lu, ksm %lu; KSM shares %d pages\n", flags >> KPF_ANON & 1, flags >> KPF_KSM & 1, merged);
    puts(flags >> KPF_KSM & 1 && !merged ? "AS SEEN" : "CHANGED");
    sleep(1);
    reboot(RB_POWER_OFF);
}
END
