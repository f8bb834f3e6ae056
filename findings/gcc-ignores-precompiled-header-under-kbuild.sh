#!/bin/bash
# gcc 12.2.0. kbuild passes another -DKBUILD_MODNAME to each file. A header names it only in a macro that it never
# expands.
# Expected: the definition cannot have affected the header, so its precompiled form is used.
# Actual: gcc silently parses the header again. It is used if the same macro is defined after the #include.
set -euo pipefail
dir=$(mktemp -d); trap 'rm -rf "$dir"' EXIT; cd "$dir"
apt-get -qq -o APT::Sandbox::User=root download {gcc,cpp}-12-aarch64-linux-gnu=12.2.0-14cross1
for package in *.deb; do dpkg -x "$package" .; done
gcc=(usr/bin/aarch64-linux-gnu-gcc-12 -nostdinc)

echo '#define OWNER KBUILD_MODNAME' >common.h
"${gcc[@]}" -x c-header common.h
printf '#include "common.h"\n' >before.c
printf '#include "common.h"\n#define KBUILD_MODNAME 1\n' >after.c
used() { [[ $("${gcc[@]}" -H -fsyntax-only "$@" 2>&1) == '!'* ]] && echo used || echo ignored; }
out="unrelated -D: $(used -DOTHER=1 before.c), -DKBUILD_MODNAME: $(used -DKBUILD_MODNAME=1 before.c), #define: $(used after.c)"
echo "$out"
[[ $out == 'unrelated -D: used, -DKBUILD_MODNAME: ignored, #define: used' ]]
