#!/bin/bash
# Two processes share memory that has arm64 memory tags (MTE), under QEMU's user mode.
# Expected: they share the tags too, since Linux keeps tags with the page.
# Actual: after fork each process has private tags. The parent never sees the child's.
# Seen in QEMU 7.2, and the same in 10.0 and 11.1. Packages are those of Debian 12.
set -euo pipefail
dir=$(mktemp -d); trap 'rm -rf "$dir"' EXIT; cd "$dir"
apt-get -qq -o APT::Sandbox::User=root download \
    qemu-user-static=1:7.2+dfsg-7+deb12u18+b3 binutils-aarch64-linux-gnu=2.40-2
for deb in *.deb; do dpkg -x "$deb" .; done
export PATH=$dir/usr/bin:$PATH LD_LIBRARY_PATH=$dir/usr/lib/x86_64-linux-gnu

cat > share.s <<'END'
.arch armv8.5-a+memtag
.macro call number, a=0, b=0, c=0, d=0, e=0, f=0
    mov x0, \a; mov x1, \b; mov x2, \c; mov x3, \d; mov x4, \e; mov x5, \f; mov x8, \number; svc 0
.endm
.globl _start
_start:
    call 222, 0, 4096, 0x23, 0x21, -1       // mmap: read, write, PROT_MTE; shared, anonymous
    mov x19, x0
    orr x21, x19, 3 << 56
    stg x21, [x21]                          // the parent sets tag 3
    call 220, 17                            // fork
    cbnz x0, parent
    orr x21, x19, 1 << 56
    stg x21, [x21]                          // the child sets tag 1
    call 94
parent:
    call 260, -1                            // wait for the child
    ldg x22, [x19]
    ubfx x22, x22, 56, 4
    call 94, x22                            // exit_group(the tag that the parent sees)
END
aarch64-linux-gnu-as -o share.o share.s
aarch64-linux-gnu-ld -o share share.o
tag=0; qemu-aarch64-static ./share || tag=$?

qemu-aarch64-static --version | head -1
echo "the parent set tag 3, then the child set tag 1; the parent sees tag $tag"        # tag 3
test "$tag" = 3
