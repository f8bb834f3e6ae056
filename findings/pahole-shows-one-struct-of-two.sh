#!/bin/bash
# Two drivers in one kernel each define a "struct state". "pahole -C state" prints its layout.
# Expected: both structs, or a warning that there are two.
# Actual: only the first, from DWARF as from BTF, so the offsets may be another driver's. Without -C pahole prints both.
# With -I it names each struct's file.
# pahole 1.24 from Debian 12. Needs gcc.
set -euo pipefail
dir=$(mktemp -d); trap 'rm -rf "$dir"' EXIT; cd "$dir"
apt-get -qq -o APT::Sandbox::User=root download pahole=1.24-4.1
dpkg -x pahole_*.deb .

echo 'struct state { int users; } tape;' > tape.c
echo 'struct state { long flags; int users; } disk;' > disk.c
gcc -g -c tape.c disk.c
ld -r -o drivers.o tape.o disk.o
usr/bin/pahole -J drivers.o

echo "pahole $(usr/bin/pahole --version)"
for format in dwarf btf; do
    usr/bin/pahole -F $format -C state drivers.o | tee one.txt      # int users at 0, and not long flags
    test "$(grep -c '^struct state' one.txt)" = 1
    test "$(usr/bin/pahole -F $format drivers.o | grep -c '^struct state')" = 2
done
