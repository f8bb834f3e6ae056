#!/bin/bash
# A thin archive (ar T) holds the paths mm/init.o and fs/init.o. The second is recompiled, and the Makefile rule "ar
# rcsT $@ $?" updates the archive.
# Expected: the archive holds both, as before.
# Actual: mm/init.o is gone and fs/init.o appears twice: GNU ar compares names without their directories. Add P, as
# Linux does. A regular archive has no paths at all: delete and recreate it.
# ar 2.40 from Debian 12. Needs gcc.
set -euo pipefail
dir=$(mktemp -d); trap 'rm -rf "$dir"' EXIT; cd "$dir"
apt-get -qq -o APT::Sandbox::User=root download binutils-x86-64-linux-gnu=2.40-2 libbinutils=2.40-2
for deb in *.deb; do dpkg -x "$deb" .; done
export LD_LIBRARY_PATH=$dir/usr/lib/x86_64-linux-gnu

mkdir mm fs
echo 'int mm_ready;' | gcc -c -o mm/init.o -x c -
echo 'int fs_ready;' | gcc -c -o fs/init.o -x c -
ar() { usr/bin/x86_64-linux-gnu-ar "$@"; }

ar --version | head -1
for options in rcsT rcsTP; do
    rm -f lib.a
    ar $options lib.a mm/init.o fs/init.o
    ar $options lib.a fs/init.o
    echo "$options: $(ar t lib.a | xargs)"
done | tee out.txt
# rcsT: fs/init.o fs/init.o
# rcsTP: mm/init.o fs/init.o
grep -qx 'rcsT: fs/init.o fs/init.o' out.txt
grep -qx 'rcsTP: mm/init.o fs/init.o' out.txt
