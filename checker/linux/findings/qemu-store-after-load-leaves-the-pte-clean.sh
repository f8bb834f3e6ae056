#!/bin/bash
# QEMU 11.1.3, -cpu max, with hardware dirty bits. Linux turns permission indirection (FEAT_S1PIE) on where it finds it.
# Expected: a store to a writable, clean page marks its descriptor dirty, whether or not the page was read before.
# Actual: with permission indirection the descriptor stays clean if a load came first. Without it it works as expected.
set -euo pipefail
dir=$(mktemp -d); trap 'rm -rf "$dir"' EXIT; cd "$dir"
mirror=$(apt-get indextargets --no-release-info --format '$(RELEASE) $(SITE)' | awk '$1 ~ /-updates$/ { print $2; exit }')
mkdir -p etc/apt/{apt.conf.d,preferences.d} var/lib/{apt/lists/partial,dpkg} var/cache/apt/archives/partial root
echo "deb [check-valid-until=no signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror sid main" >etc/apt/sources.list
printf 'Dir "%s/"; Dir::State::status "/dev/null"; APT::Sandbox::User "";\n' "$dir" >apt.conf
export APT_CONFIG=$dir/apt.conf
apt-get -qq update
apt-get -qq -y --download-only --no-install-recommends install qemu-system-arm=1:11.1.3+ds-1 binutils-aarch64-linux-gnu >/dev/null
for deb in var/cache/apt/archives/*.deb; do dpkg -x "$deb" root; done
run() { root/usr/lib/x86_64-linux-gnu/ld-linux-x86-64.so.2 --library-path root/usr/lib/x86_64-linux-gnu "root/usr/bin/$1" "${@:2}"; }

cat >dirty.s <<'END'
.globl _start
_start:
    ldr x9, =table
    msr ttbr0_el1, x9
    ldr x1, =0x40000701                         // 1 GiB of memory, mapped to itself
    str x1, [x9, 8]
    ldr x1, =1 << 51 | 1 << 7 | 0x40000701      // and again at 2 GiB, writable and clean
    str x1, [x9, 16]
    mov x0, 0xff
    msr mair_el1, x0
    ldr x0, =3 << 39 | 1 << 23 | 0x3519         // hardware sets the access flag and the dirty state
    msr tcr_el1, x0
.if INDIRECT
    ldr x0, =0x0c0e                             // PIR_EL1: index 0 is read, write, execute; index 2 is read, write
    msr s3_0_c10_c2_3, x0
    mov x0, 2                                   // TCR2_EL1.PIE
    msr s3_0_c2_c0_3, x0
.endif
    mrs x0, sctlr_el1
    orr x0, x0, 1
    msr sctlr_el1, x0
    isb
    ldr x0, =word + 0x40000000
.if LOAD
    ldr x1, [x0]
.endif
    str xzr, [x0]
    dsb sy
    ldr x1, [x9, 16]
    ubfx x1, x1, 7, 1
    ldr x2, =exit
    str x1, [x2, 8]
    mov x1, x2
    mov x0, 0x18
    hlt 0xf000                                  // QEMU exits with 1 if the descriptor is still clean
.data
.balign 4096
table: .fill 4096
word: .quad 0
exit: .quad 0x20026, 0
END
state() {
  run aarch64-linux-gnu-as --defsym INDIRECT="$1" --defsym LOAD="$2" -o dirty.o dirty.s
  run aarch64-linux-gnu-ld -Ttext=0x40100000 -o dirty dirty.o
  local status=0
  run qemu-system-aarch64 -L root/usr/share/qemu -machine virt -cpu max -nodefaults -display none -semihosting -kernel dirty || status=$?
  case $status in 0) echo dirty ;; 1) echo clean ;; *) echo "status $status" ;; esac
}
out="direct: store $(state 0 0), load and store $(state 0 1); indirect: store $(state 1 0), load and store $(state 1 1)"
echo "$out"
[[ $out == 'direct: store dirty, load and store dirty; indirect: store dirty, load and store clean' ]]
