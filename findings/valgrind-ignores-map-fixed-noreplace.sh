#!/bin/bash
# A program calls mmap with MAP_FIXED_NOREPLACE at an address that is already mapped.
# Expected: EEXIST, with or without Valgrind.
# Actual: mmap succeeds at another address: Valgrind does not know the flag and treats the address as a hint. So does
# the user mode of QEMU 7.2. Check the returned address.
# Valgrind 3.19 from Debian 12. Needs gcc.
set -euo pipefail
dir=$(mktemp -d); trap 'rm -rf "$dir"' EXIT; cd "$dir"
apt-get -qq -o APT::Sandbox::User=root download valgrind=1:3.19.0-1
dpkg -x valgrind_*.deb .
export VALGRIND_LIB=$dir/usr/libexec/valgrind

cat > place.c <<'END'
#define _GNU_SOURCE
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>

static void *place(void *address, int flag)
{
    return mmap(address, 4096, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | flag, -1, 0);
}

int main(void)
{
    void *taken = place(NULL, 0), *again = place(taken, MAP_FIXED_NOREPLACE);
    puts(again == MAP_FAILED ? strerror(errno) : again == taken ? "mapped there" : "mapped elsewhere");
}
END
gcc -o place place.c
{ echo "Linux: $(./place)"; echo "Valgrind: $(usr/bin/valgrind.bin --tool=none -q ./place)"; } | tee out.txt
# Linux: File exists
# Valgrind: mapped elsewhere
grep -qx 'Linux: File exists' out.txt
grep -qx 'Valgrind: mapped elsewhere' out.txt
