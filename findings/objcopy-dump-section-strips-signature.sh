#!/bin/bash
# A kernel module is signed for Secure Boot. "objcopy --dump-section .modinfo=FILE disk.ko" extracts its metadata.
# Expected: the module is only read, since the manual says only "dumps the contents".
# Actual: objcopy silently rewrites the module without its signature, which follows the ELF data, and exits 0. A kernel
# that requires signatures rejects it. Any other appended data is lost too. Name an output file to keep the module
# intact.
# objcopy 2.40 from Debian 12. Needs gcc.
set -euo pipefail
dir=$(mktemp -d); trap 'rm -rf "$dir"' EXIT; cd "$dir"
apt-get -qq -o APT::Sandbox::User=root download binutils-x86-64-linux-gnu=2.40-2 libbinutils=2.40-2 \
    linux-kbuild-6.1=6.1.176-1 kmod openssl libssl3
for deb in *.deb; do dpkg -x "$deb" .; done
export LD_LIBRARY_PATH=$dir/lib/x86_64-linux-gnu:$dir/usr/lib/x86_64-linux-gnu
ln -s bin/kmod modinfo

printf '%s\n' '__attribute__((section(".modinfo"))) char license[] = "license=GPL";' | gcc -c -o disk.ko -x c -
usr/bin/openssl req -x509 -newkey rsa:2048 -nodes -subj '/CN=Our own key' -keyout key.pem -out cert.pem 2> /dev/null
usr/lib/linux-kbuild-6.1/scripts/sign-file sha256 key.pem cert.pem disk.ko

objcopy() { usr/bin/x86_64-linux-gnu-objcopy "$@"; }
signer() { ./modinfo -F signer disk.ko | grep . || echo nobody; }
objcopy --version | head -1
{
    echo "signed by $(signer)"
    objcopy --dump-section .modinfo=info disk.ko copy.ko
    echo "read with a second file: signed by $(signer)"
    objcopy --dump-section .modinfo=info disk.ko
    echo "read without: signed by $(signer)"
} 2>&1 | tee out.txt
cmp out.txt - <<'END'
signed by Our own key
read with a second file: signed by Our own key
read without: signed by nobody
END
grep -qa 'license=GPL' info
