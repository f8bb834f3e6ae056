#!/bin/bash
# BTF describes types to the kernel and to BPF programs. GCC writes it itself with -gbtf, with no need of pahole -J.
# Expected: an enum has all the enumerators of its source.
# Actual: an enumerator that needs more than 32 bits is dropped without a warning, though the type has 8 bytes. BTF
# could not encode it when GCC 12 was released. It can now, and pahole -J keeps it.
# GCC 12.2, pahole 1.24 from Debian 12.
set -euo pipefail
dir=$(mktemp -d); trap 'rm -rf "$dir"' EXIT; cd "$dir"
apt-get -qq -o APT::Sandbox::User=root download gcc-12=12.2.0-14+deb12u1 cpp-12=12.2.0-14+deb12u1 pahole=1.24-4.1
for deb in *.deb; do dpkg -x "$deb" .; done
export PATH=$dir/usr/bin:$PATH

echo 'enum limit { NONE, SMALL, HUGE = 1ull << 40 } limit;' > types.c
gcc-12 --version | head -1
gcc-12 -c -gbtf -o gcc.o types.c
gcc-12 -c -g -o pahole.o types.c
pahole -J pahole.o

echo "pahole $(pahole --version)"
pahole -F btf -C limit gcc.o | tee gcc.txt              # NONE, SMALL
pahole -F btf -C limit pahole.o | tee pahole.txt        # NONE, SMALL, HUGE = 1099511627776
grep -q SMALL gcc.txt
test "$(grep -c HUGE gcc.txt)" = 0
grep -q 'HUGE  = 1099511627776' pahole.txt
