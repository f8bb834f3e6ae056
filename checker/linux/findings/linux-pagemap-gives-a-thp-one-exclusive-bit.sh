#!/bin/bash
# Linux 7.3.8 on arm64, a THP that a child shares, and a write of the child to one page.
# Expected: in the parent's pagemap only that page is "exclusively mapped", as in 6.12.
# Actual: while the parent has the PMD mapping, every page gets the bit of the first.
# Output: exclusive pages of 512 after a write to the first page: 512, and to the second: 0
set -euo pipefail
"$(dirname "$0")/in-linux-arm64" 7.3.8+deb13 <<'END'
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/reboot.h>
#include <sys/wait.h>
#include <unistd.h>

enum { PAGE = 4096, PAGES = 512, SIZE = PAGES * PAGE, EXCLUSIVE = 56 };

static int exclusive_after_write(int page)
{
    char *start = mmap((void *)(1L << 36), SIZE, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0);
    unsigned long entries[PAGES] = { 0 };
    int count = 0;

    madvise(start, SIZE, MADV_HUGEPAGE);
    memset(start, 1, SIZE);
    pid_t child = fork();
    if (child == 0) {
        start[page * PAGE] = 2;
        raise(SIGSTOP);
    }
    waitpid(child, NULL, WUNTRACED);
    pread(open("/proc/self/pagemap", O_RDONLY), entries, sizeof(entries), (unsigned long)start / PAGE * sizeof(*entries));
    for (int i = 0; i < PAGES; i++)
        count += entries[i] >> EXCLUSIVE & 1;
    kill(child, SIGKILL);
    wait(NULL);
    munmap(start, SIZE);
    return count;
}

int main(void)
{
    mount("none", "/proc", "proc", 0, NULL);
    mount("none", "/sys", "sysfs", 0, NULL);
    write(open("/sys/kernel/mm/transparent_hugepage/enabled", O_WRONLY), "madvise", 7);
    int first = exclusive_after_write(0), second = exclusive_after_write(1);
    printf("exclusive pages of 512 after a write to the first page: %d, and to the second: %d\n", first, second);
    puts(first == PAGES && second == 0 ? "AS SEEN" : "CHANGED");
    sleep(1);
    reboot(RB_POWER_OFF);
}
END
