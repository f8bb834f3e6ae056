#!/bin/bash
# A test of swapping asks Linux to page out memory: madvise(MADV_PAGEOUT). The process has a child.
# Expected: the pages are swapped out, or the call fails.
# Actual: it returns 0 and skips every page that two processes map, which after fork is all of them. The test then does
# not exercise swap. Check VmSwap, or use a cgroup's memory.reclaim.
set -euo pipefail
out=$("$(dirname "$0")/in-linux-6.1" <<'END'
#define _GNU_SOURCE
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

static void page_out(const char *who, char *memory)
{
    int result = madvise(memory, 1 << 20, MADV_PAGEOUT), swapped;
    char line[99];
    FILE *status = fopen("/proc/self/status", "r");
    while (fgets(line, sizeof line, status) && sscanf(line, "VmSwap: %d", &swapped) != 1)
        ;
    printf("%s: madvise returns %d, %d of 1024 kB are in swap\n", who, result, swapped);
}

int main(void)
{
    char *memory = mmap(0, 1 << 20, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    memset(memory, 1, 1 << 20);
    pid_t child = fork();
    if (!child)
        pause();
    page_out("with a child", memory);
    kill(child, SIGKILL);
    wait(0);
    page_out("alone", memory);
}
END
)
echo "$out"
# with a child: madvise returns 0, 0 of 1024 kB are in swap
# alone: madvise returns 0, 1024 of 1024 kB are in swap
[[ $out == *'child: madvise returns 0, 0 of 1024 kB'*'alone: madvise returns 0, 1024 of 1024 kB'* ]]
