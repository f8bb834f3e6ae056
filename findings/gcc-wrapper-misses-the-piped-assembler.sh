#!/bin/bash
# gcc 12.2.0. Its manual says that -wrapper runs all subcommands under a program. kbuild can be given -pipe.
# Expected: the compiler proper and the assembler both go through the wrapper, with or without -pipe.
# Actual: with -pipe only cc1 does, and the assembler is started directly. gcc says nothing.
set -euo pipefail
dir=$(mktemp -d); trap 'rm -rf "$dir"' EXIT; cd "$dir"
apt-get -qq -o APT::Sandbox::User=root download {gcc,cpp}-12-aarch64-linux-gnu=12.2.0-14cross1 binutils-aarch64-linux-gnu=2.40-2
for package in *.deb; do dpkg -x "$package" .; done
LD_LIBRARY_PATH=$dir/usr/lib/$(uname -m)-linux-gnu
export LD_LIBRARY_PATH

printf '#!/bin/sh\necho "${1##*/}" >>seen\nexec "$@"\n' >wrapper
chmod +x wrapper
echo 'int x;' >a.c
wrapped() { : >seen; usr/bin/aarch64-linux-gnu-gcc-12 -nostdinc -wrapper ./wrapper "$@" -c a.c && xargs <seen; }
out="plain: $(wrapped); -pipe: $(wrapped -pipe)"
echo "$out"
[[ $out == 'plain: cc1 as; -pipe: cc1' ]]
