#!/bin/bash
# With MODVERSIONS, genksyms computes a checksum over the types of each exported function, and Linux rejects a module
# whose checksums differ. Here a struct becomes packed, which moves its members.
# Expected: a different checksum.
# Actual: it is unchanged if the attribute follows the struct, as in most kernel code, so a module reads the wrong
# bytes. If the attribute precedes the name, the struct counts as unknown and may change in any way. Linux 7.3 can
# compute the checksums from debug information (GENDWARFKSYMS).
# genksyms of Linux 6.1.176 from Debian 12.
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
