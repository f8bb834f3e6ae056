#!/bin/bash
# A patch changes a line of a driver, brings new firmware for it, and renames a second driver. lsdiff tells which files
# a patch touches, filterdiff takes some out, and interdiff shows what is new in the next version of the patch.
# Expected: each tool sees all three files, or prints a warning.
# Actual: they only know files with changed lines of text. lsdiff lists one file. "filterdiff -x" leaves the firmware
# in, and "filterdiff -i" never finds it. If the next version has other firmware, interdiff shows no difference. To list
# the files, use "git apply --numstat"; to compare two versions, apply each to a branch of its own.
# patchutils 0.4.2 from Debian 12. Needs git.
set -euo pipefail
dir=$(mktemp -d); trap 'rm -rf "$dir"' EXIT; cd "$dir"
apt-get -qq -o APT::Sandbox::User=root download patchutils=0.4.2-1
dpkg -x patchutils_*.deb .
export PATH=$dir/usr/bin:$PATH

git init -q tree; cd tree
git config user.name Me; git config user.email me@example.org
echo 'int speed = 1;' > disk.c
echo 'int speed = 2;' > tape.c
git add .; git commit -q -m old
echo 'int speed = 3;' > disk.c
git mv tape.c reel.c
printf 'one\0' > disk.fw
git add .; git commit -q -m new
git format-patch -q -1 --stdout > ../v1.patch
printf 'two\0' > disk.fw
git commit -q -a --amend -m new
git format-patch -q -1 --stdout > ../v2.patch
cd ..

lsdiff --version
{
    echo "git: $(git apply --numstat v1.patch | cut -f3 | xargs)"
    echo "lsdiff: $(lsdiff --strip=1 v1.patch | xargs)"
    echo "without disk.fw: $(filterdiff -p1 -x disk.fw v1.patch | grep '^diff.*disk.fw')"
    echo "only disk.fw: $(filterdiff -p1 -i disk.fw v1.patch | wc -l) lines"
    echo "git, from v1 to v2: $(git -C tree diff --name-only 'HEAD@{1}' HEAD)"
    echo "interdiff: $(interdiff v1.patch v2.patch | wc -l) lines"
} | tee out.txt
cmp out.txt - <<'END'
git: disk.c disk.fw reel.c
lsdiff: disk.c
without disk.fw: diff --git a/disk.fw b/disk.fw
only disk.fw: 0 lines
git, from v1 to v2: disk.fw
interdiff: 0 lines
END
