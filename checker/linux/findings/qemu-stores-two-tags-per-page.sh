#!/bin/bash
# QEMU 7.2 runs a whole arm64 machine with memory tags (-machine virt,mte=on). Every 16 bytes have a tag of their own.
# Expected: setting the tag of bytes 32 to 47 of a page does not change the tag of bytes 0 to 15.
# Actual: it does: a page has one tag for all even granules and one for all odd ones. A kernel boots and a test with one
# tag per page passes, but allocators get tag check faults.
# QEMU 7.2 from Debian 12. 10.0, from its backports, is right; so is the user mode of 7.2.
set -euo pipefail
dir=$(mktemp -d); trap 'rm -rf "$dir"' EXIT; cd "$dir"
version=1:7.2+dfsg-7+deb12u18+b3
libraries=$(apt-get -s --no-install-recommends install qemu-system-arm=$version | awk '/^Inst lib/ { print $2 }')
# shellcheck disable=SC2086 # one word for each library
apt-get -qq -o APT::Sandbox::User=root download \
    qemu-system-arm=$version qemu-system-data=1:7.2+dfsg-7+deb12u18 binutils-aarch64-linux-gnu=2.40-2 $libraries
for deb in *.deb; do dpkg -x "$deb" .; done
export PATH=$dir/usr/bin:$PATH LD_LIBRARY_PATH=$dir/usr/lib/x86_64-linux-gnu:$dir/lib/x86_64-linux-gnu

cat > page.s <<'END'
.arch armv8.5-a+memtag
.globl _start
_start:                                     // the machine's first instruction; no kernel is needed
    ldr x0, =table
    msr ttbr0_el1, x0
    ldr x1, =0x40000701                     // 1 GiB of memory, mapped to itself with attribute 0
    str x1, [x0, 8]
    mov x0, 0xf0                            // attribute 0: normal memory with tags
    msr mair_el1, x0
    ldr x0, =1 << 37 | 1 << 23 | 0x3519     // the top byte of an address is ignored; 39 bits count
    msr tcr_el1, x0
    ldr x0, =1 << 43 | 1 << 2 | 1           // tags, caches and translation on
    mrs x1, sctlr_el1
    orr x0, x0, x1
    msr sctlr_el1, x0
    isb
    ldr x0, =page
    orr x1, x0, 1 << 56
    stg x1, [x1]                            // bytes 0 to 15 get tag 1
    orr x1, x0, 2 << 56
    stg x1, [x1, 32]                        // bytes 32 to 47 get tag 2
    ldg x1, [x0]
    ubfx x1, x1, 56, 4                      // the tag of bytes 0 to 15
    ldr x2, =exit
    str x1, [x2, 8]
    mov x1, x2
    mov x0, 0x18
    hlt 0xf000                              // QEMU exits with that tag
.data
.balign 4096
table: .fill 4096
page: .fill 4096
exit: .quad 0x20026, 0
END
aarch64-linux-gnu-as -o page.o page.s
aarch64-linux-gnu-ld -Ttext=0x40100000 -o page page.o

qemu-system-aarch64 --version | head -1
tag=0; timeout 60 qemu-system-aarch64 -L usr/share/qemu -machine virt,mte=on -cpu max -nodefaults -display none \
    -semihosting -kernel page || tag=$?
echo "bytes 0 to 15 were given tag 1, then bytes 32 to 47 tag 2; bytes 0 to 15 have tag $tag"        # tag 2
test "$tag" = 2
