#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# user-program.sh PREFIX SYSROOT HEADERS STEP FILE...
# One step of ProgramBuilder, in the sandbox and in a directory that has the tree's sources in src, and the user's in
# program.
set -eu
prefix=$1 sysroot=$2 headers=$3 step=$4 file=$5
shift 4
work=$PWD
selftests=$work/src/tools/testing/selftests

# A cross compiler looks into its own libc before a sysroot, so every directory is named.
libc=
libraries=-lm
if [ -d "$sysroot" ]; then
  libraries='-lm -lcap -lnuma -luring'
  libc="--sysroot='$sysroot' -B'$sysroot/usr/lib/aarch64-linux-gnu' -nostdinc"
  for directory in "$("${prefix}gcc" -print-file-name=include)" "$sysroot/usr/include/aarch64-linux-gnu" "$sysroot/usr/include"; do
    libc="$libc -idirafter '$directory'"
  done
fi
cat >cc <<END
#!/bin/sh
exec '${prefix}gcc' -isystem '$headers' $libc -idirafter '$selftests' -idirafter '$work/src/tools/include' -static "\$@"
END
chmod +x cc

case $step in
headers)
  make -s -j"$(nproc)" -C src O="$work/objects" ARCH=arm64 CROSS_COMPILE="$prefix" headers
  mv objects/usr/include result
  ;;
file)
  cd program
  # A name that starts with a dash must not pass for an option.
  for file; do
    shift
    set -- "$@" "./$file"
  done
  # shellcheck disable=SC2086 # the libraries are separated by spaces
  ../cc -O1 -march=armv8.5-a+memtag -pthread -o ../result "$@" ../user-runtime.c $libraries
  ;;
selftest)
  cd "src/${file%/*}"
  goal=$PWD/$(basename "$file" .c)
  rm -f "$goal" local_config.*
  make -s ARCH=arm64 CROSS_COMPILE="$prefix" CC="$work/cc" OUTPUT="$PWD" KHDR_INCLUDES="-isystem $headers" "$goal"
  cp "$goal" "$work/result"
  ;;
esac
