#!/usr/bin/env bash
# build.sh WORK: for selftests.py, builds the kernel in WORK/selftests-linux, and WORK/root.img with its arm64/mte and
# mm selftests.
set -euo pipefail
here=$(dirname "$(realpath "${BASH_SOURCE[0]}")")
work=$(realpath "$1")
root=$work/root
export ARCH=arm64 CROSS_COMPILE=aarch64-linux-gnu- PATH=$PATH:/sbin

# The guest's shell and libraries are arm64 packages of the host's release. Nothing is installed on the host.
mkdir -p "$work"/apt/lists/partial "$root"/{bin,dev,proc,sys,tmp,mnt,tests}
cd "$work/apt"
apt=(apt-get -qq -o APT::Architecture=arm64 -o APT::Architectures=arm64 -o Dir::State="$PWD" -o Dir::Cache="$PWD"
  -o Dir::State::status=/dev/null)
"${apt[@]}" update
"${apt[@]}" download busybox-static libc6-dev linux-libc-dev libcap-dev libnuma-dev liburing-dev
for package in *.deb; do
  dpkg-deb -x "$package" sysroot
done
find sysroot -type f -path '*bin/busybox' -exec cp {} "$root/bin" \;
ln -sf busybox "$root/bin/sh"
cp "$here/init" "$root"

cd "$work/selftests-linux"
# Linux 6.12.122 does not link with NET and without INET. Only TCP uses the object at fault.
sed -i 's/ request_sock.o//' net/core/Makefile
cat "$here/../../qemu/src/main/resources/dev/pagetwin/checker/linux/guest/setup/kernel.config" \
  tools/testing/selftests/mm/config "$here/kernel.config" >../wanted.config
make -s KCONFIG_ALLCONFIG=../wanted.config allnoconfig
make -s -j"$(nproc)" Image modules headers
cp lib/test_hmm.ko "$root/tests"

# One word, because the probe for liburing drops a compiler's options.
printf '#!/bin/sh\nexec %sgcc --sysroot=%q -static "$@"\n' "$CROSS_COMPILE" "$work/apt/sysroot" >"$work/cc"
chmod +x "$work/cc"
tests=$PWD/tools/testing/selftests
make -s -j"$(nproc)" -C "$tests/mm" CC="$work/cc" OUTPUT="$root/tests"
CFLAGS="-O2 -I$tests -I$PWD/tools/include -isystem $PWD/usr/include" \
  make -s -j"$(nproc)" -C "$tests/arm64/mte" CC="$work/cc" OUTPUT="$root/tests"

truncate -s 512M "$work/swap.img"
mke2fs -qF -t ext4 -b 4096 -E lazy_itable_init=0 -d "$root" "$work/root.tmp" 512M
mv "$work/root.tmp" "$work/root.img"
