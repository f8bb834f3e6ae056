#!/bin/bash
# Distributions run dwz to deduplicate debug information. pahole then prints a program's struct layouts.
# Expected: the same output as before dwz, or a warning.
# Actual: pahole prints no struct and exits 0, and finds none by name. It mentions dwz only for simpler files, with two
# sources. GDB's "ptype /o" reads them all.
# pahole 1.24 and dwz 0.15 from Debian 12. Needs gcc.
set -euo pipefail
dir=$(mktemp -d); trap 'rm -rf "$dir"' EXIT; cd "$dir"
apt-get -qq -o APT::Sandbox::User=root download pahole=1.24-4.1 dwz=0.15-1
for deb in *.deb; do dpkg -x "$deb" .; done

cat > page.h <<'END'
struct page { unsigned long flags, index; int count, mapcount; void *mapping, *data; };
struct folio { struct page first; long pages; int order; };
END
for use in cache swap zero; do printf '#include "page.h"\nstruct folio %s;\n' $use > $use.c; done
echo 'int main(void) {}' > main.c
gcc -g -o program cache.c swap.c zero.c main.c
usr/bin/dwz -o small program

echo "pahole $(usr/bin/pahole --version)"
for program in program small; do
    usr/bin/pahole $program > structs.txt 2>&1
    echo "$program: exit $?, $(grep -c ^struct structs.txt || true) structs, $(wc -l < structs.txt) lines"
done | tee out.txt
# program: exit 0, 2 structs, 20 lines
# small: exit 0, 0 structs, 0 lines
grep -q '^program: exit 0, 2 structs' out.txt
grep -qx 'small: exit 0, 0 structs, 0 lines' out.txt
