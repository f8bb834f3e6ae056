#!/bin/bash
# "bpftool btf dump ... format c" turns a kernel's types into a header, known as vmlinux.h.
# Expected: each struct has the same layout as in the kernel.
# Actual: a one-byte enum takes four bytes, which moves the members after it. Linux 6.12 has one in struct inode and in
# struct bio. BPF programs that relocate their accesses still work; other users of the header read the wrong fields.
# "pahole -F btf --compile" is correct.
# bpftool 7.1 from Debian 12 with Linux 6.1.176. Needs gcc.
set -euo pipefail
dir=$(mktemp -d); trap 'rm -rf "$dir"' EXIT; cd "$dir"
apt-get -qq -o APT::Sandbox::User=root download bpftool=7.1.0+6.1.176-1 pahole=1.24-4.1
for deb in *.deb; do dpkg -x "$deb" .; done

cat > kernel.h <<'END'
enum hint { NONE, SHORT, LONG } __attribute__((packed));
struct request { enum hint hint; char status; short priority; };
END
cat > layout.c <<'END'
#include <stddef.h>
#include <stdio.h>
#include HEADER
struct request request;
#define AT(field) offsetof(struct request, field)
int main(void) { printf("status %zu, priority %zu\n", AT(status), AT(priority)); }
END
gcc -g -c -DHEADER='"kernel.h"' layout.c
usr/bin/pahole -J layout.o
usr/sbin/bpftool btf dump file layout.o format c > bpftool.h
usr/bin/pahole -F btf --compile layout.o > pahole.h

usr/sbin/bpftool version | head -1
for header in kernel pahole bpftool; do
    gcc -o layout -DHEADER="\"$header.h\"" layout.c
    echo "$header.h: $(./layout)"
done | tee out.txt
# kernel.h: status 1, priority 2
# pahole.h: status 1, priority 2
# bpftool.h: status 4, priority 6
grep -qx 'pahole.h: status 1, priority 2' out.txt
grep -qx 'bpftool.h: status 4, priority 6' out.txt
