#!/bin/bash
# Under QEMU's user mode, a program frees shared memory with madvise(MADV_REMOVE) and relies on reading zeros. It also
# probes for the advice of a newer kernel, and falls back if that is rejected.
# Expected: zeros, and EINVAL for an advice that does not exist.
# Actual: both calls return 0, and nothing has happened: the old data is there. MADV_DONTNEED does work.
# QEMU 7.2 from Debian 12. Needs gcc.
set -euo pipefail
dir=$(mktemp -d); trap 'rm -rf "$dir"' EXIT; cd "$dir"
apt-get -qq -o APT::Sandbox::User=root download qemu-user-static=1:7.2+dfsg-7+deb12u18+b3
dpkg -x qemu-user-static_*.deb .

cat > advise.c <<'END'
#define _GNU_SOURCE
#include <stdio.h>
#include <sys/mman.h>
int main(void)
{
    char *memory = mmap(0, 4096, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    memory[0] = 7;
    int remove = madvise(memory, 4096, MADV_REMOVE);
    printf("MADV_REMOVE %d, then %d; advice 999 %d\n", remove, memory[0], madvise(memory, 4096, 999));
}
END
gcc -static -o advise advise.c

usr/bin/qemu-x86_64-static --version | head -1
{ echo "Linux: $(./advise)"; echo "QEMU: $(usr/bin/qemu-x86_64-static ./advise)"; } | tee out.txt
# Linux: MADV_REMOVE 0, then 0; advice 999 -1
# QEMU: MADV_REMOVE 0, then 7; advice 999 0
grep -qx 'Linux: MADV_REMOVE 0, then 0; advice 999 -1' out.txt
grep -qx 'QEMU: MADV_REMOVE 0, then 7; advice 999 0' out.txt
