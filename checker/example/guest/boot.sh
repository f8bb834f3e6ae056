#!/usr/bin/env bash
# boot.sh IMAGE [MODULE...] PROGRAM: a runner for "pagetwin memory". It boots an arm64 kernel with MTE, swap and folios
# of 64K, and runs PROGRAM on a virtio port, since a serial one is slow. The kernel's messages go to standard error.
# The modules are loaded in order, for a kernel that lacks VIRTIO_PCI, VIRTIO_CONSOLE, or both of ZRAM and BLK_DEV_RAM.
set -euo pipefail
if (($# < 2)); then
  echo "usage: boot.sh IMAGE [MODULE...] PROGRAM" >&2
  exit 2
fi

root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
aarch64-linux-gnu-gcc -O1 -static -o "$root/init" "$(dirname "${BASH_SOURCE[0]}")/init.c"
cp "${@: -1}" "$root/program"
for ((i = 2; i < $#; i++)); do cp "${!i}" "$root/$((100 + i)).ko"; done
(cd "$root" && files=(*) && printf '%s\n' "${files[@]}" | cpio --quiet -o -H newc >initrd)

# QEMU is killed if the kernel hangs, so no file may wait for it.
exec 3<"$root/initrd"
rm -rf "$root"

# With -icount, a busy host does not drown the guest in timer ticks. A kernel that oopses ends the run.
exec qemu-system-aarch64 -machine virt,mte=on -cpu max,pauth=off,sve=off,sme=off -icount shift=0 -m 512 \
  -nodefaults -nic none -display none -no-reboot -chardev file,id=log,path=/dev/stderr,append=on -serial chardev:log \
  -chardev stdio,id=port,signal=off -device virtio-serial-pci -device virtserialport,chardev=port \
  -kernel "$1" -initrd /dev/fd/3 \
  -append 'console=ttyAMA0 quiet panic=-1 oops=panic cryptomgr.notests kpti=0 mitigations=off pagetwin_guest=1'
