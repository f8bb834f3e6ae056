#!/bin/bash
# Linux refuses a module that was built for other structs: with MODVERSIONS, each exported function has a checksum over
# the types that it uses, which genksyms takes from the source. Here a struct becomes packed, which moves its members.
# One would expect another checksum.
# Instead it is the same if the attribute stands behind the struct, as most kernel code has it, and a module reads the
# wrong bytes. If it stands before the name, the struct counts as unknown: it may change in any way. Linux 7.3 can take
# the checksums from debug information instead (GENDWARFKSYMS).
# genksyms of Linux 6.1.176, as Debian 12 has it.
set -euo pipefail
dir=$(mktemp -d); trap 'rm -rf "$dir"' EXIT; cd "$dir"
apt-get -qq -o APT::Sandbox::User=root download linux-kbuild-6.1=6.1.176-1
dpkg -x linux-kbuild-6.1_*.deb .

checksum() {
    printf '%s\n' "$1" 'int read_page(struct page *page) { return 0; }' '__GENKSYMS_EXPORT_SYMBOL(read_page);' |
        usr/lib/linux-kbuild-6.1/scripts/genksyms/genksyms | tr '\n' ' '
    echo "$1"
}
dpkg-deb -f linux-kbuild-6.1_*.deb Version
{
    checksum 'struct page { char flag; int count; };'
    checksum 'struct page { char flag; int count; } __attribute__((packed));'
    checksum 'struct page { int count; char flag; };'
    checksum 'struct __attribute__((packed)) page { char flag; int count; };'
    checksum 'struct __attribute__((packed)) page { int count; char flag; };'
} | tee out.txt
# The checksums of the first two lines are the same, and those of the last two.
mapfile -t sums < <(cut -d' ' -f3 out.txt)
test "${#sums[@]}" = 5
test "${sums[0]}" = "${sums[1]}"
test "${sums[0]}" != "${sums[2]}"
test "${sums[3]}" = "${sums[4]}"
