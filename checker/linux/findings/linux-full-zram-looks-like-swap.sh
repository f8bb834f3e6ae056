#!/bin/bash
# zram swaps into compressed memory. It may use 1 MB here (mem_limit), and 8 MB of random bytes are to go there.
# Expected: most pages count as not swapped, since zram rejects them.
# Actual: the result of madvise, VmSwap, VmRSS, SwapFree and pswpout all show 8 MB swapped out. Yet no memory is freed:
# the pages stay in the swap cache. Only SwapCached, zram's mm_stat and the kernel log show this.
set -euo pipefail
out=$("$(dirname "$0")/in-linux-6.1" <<'END'
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/swap.h>
#include <sys/syscall.h>
#include <unistd.h>

static void load(const char *module)
{
    chdir("/usr/lib/uml/modules/6.1.176/kernel");
    syscall(SYS_finit_module, open(module, O_RDONLY), "", 0);
}

static void set(const char *attribute, const char *value)
{
    chdir("/sys/block/zram0");
    write(open(attribute, O_WRONLY), value, strlen(value));
}

static int read_mb(const char *path, const char *format)
{
    char line[99];
    int kb = -1024;
    FILE *file = fopen(path, "r");
    while (fgets(line, sizeof line, file) && sscanf(line, format, &kb) != 1)
        ;
    return kb >> 10;
}

int main(void)
{
    static uint32_t header[1024] = {[256] = 1, 4095};           // as mkswap writes it: version 1, last page 4095
    memcpy((char *) header + 4086, "SWAPSPACE2", 10);
    load("mm/zsmalloc.ko");
    load("drivers/block/zram/zram.ko");
    set("disksize", "16M");
    set("mem_limit", "1M");
    write(open("/dev/zram0", O_WRONLY), header, sizeof header);
    swapoff("/dev/ubda");
    swapon("/dev/zram0", 0);

    char *memory = mmap(0, 8 << 20, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    for (int i = 0; i < 8 << 20; i += 256)
        getrandom(memory + i, 256, 0);
    int free_before = read_mb("/proc/meminfo", "MemFree: %d");
    printf("madvise returns %d\n", madvise(memory, 8 << 20, MADV_PAGEOUT));
    printf("VmSwap %d MB\n", read_mb("/proc/self/status", "VmSwap: %d"));
    printf("SwapCached %d MB\n", read_mb("/proc/meminfo", "SwapCached: %d"));
    printf("memory that became free: %s\n", read_mb("/proc/meminfo", "MemFree: %d") > free_before ? "some" : "none");
}
END
)
echo "$out"
# madvise returns 0
# VmSwap 8 MB
# SwapCached 7 MB
# memory that became free: none
[[ $out == *'returns 0'*'VmSwap 8 MB'*'SwapCached 7 MB'*'became free: none' ]]
