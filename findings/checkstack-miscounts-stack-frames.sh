#!/bin/bash
# "make checkstack" reads a kernel's machine code and lists the functions with the largest stack frames.
# Expected: about the sizes that gcc reports with -fstack-usage.
# Actual: on x86-64 a frame is counted again for each epilogue, so 400 bytes with three returns rank above 700 bytes. On
# arm64, frames of 4 KB and more are missing, because gcc takes their size from a register. Use -fstack-usage and
# -Wframe-larger-than.
# checkstack.pl of Linux 6.1.176, gcc 12.2 from Debian 12. Needs gcc.
set -euo pipefail
dir=$(mktemp -d); trap 'rm -rf "$dir"' EXIT; cd "$dir"
apt-get -qq -o APT::Sandbox::User=root download linux-kbuild-6.1=6.1.176-1 binutils-aarch64-linux-gnu=2.40-2 \
    {gcc,cpp}-12-aarch64-linux-gnu=12.2.0-14cross1
for deb in *.deb; do dpkg -x "$deb" .; done
export PATH=$dir/usr/bin:$PATH LD_LIBRARY_PATH=$dir/usr/lib/x86_64-linux-gnu

cat > driver.c <<'END'
int fill(char *buffer, int value);

int read_disk(int n)
{
	char buffer[400];

	if (fill(buffer, n) < 0)
		return buffer[1];
	if (fill(buffer, 1) < 0)
		return buffer[2] + n;
	return fill(buffer, 2);
}

int read_tape(int n)
{
	char buffer[700];

	return fill(buffer, n);
}

int read_page(int n)
{
	char buffer[4096];

	return fill(buffer, n);
}
END
check() {
    "$2gcc$3" -O2 -fstack-usage -c driver.c
    "$2objdump" -d driver.o | perl usr/lib/linux-kbuild-6.1/scripts/checkstack.pl "$1" > list.txt
    echo "$1, gcc: $(sed 's/.*://' driver.su | awk '{ print $1, $2 }' | sort -k2nr | paste -sd, | sed 's|,|, |g')"
    echo "$1, checkstack: $(awk '{ print $2, $NF }' list.txt | paste -sd, | sed 's|,|, |g')"
}
{
    check x86_64 '' ''
    check aarch64 aarch64-linux-gnu- -12
} | tee out.txt
cmp out.txt - <<'END'
x86_64, gcc: read_page 4112, read_tape 720, read_disk 432
x86_64, checkstack: read_page 8208, read_disk 1632, read_tape 1424
aarch64, gcc: read_page 4112, read_tape 720, read_disk 432
aarch64, checkstack: read_tape 720, read_disk 432
END
