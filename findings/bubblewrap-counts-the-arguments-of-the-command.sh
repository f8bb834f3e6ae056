#!/bin/bash
# bubblewrap 0.12.0. Linux limits a command line by its bytes, usually to 2 MB.
# Expected: a command that runs outside the sandbox also starts inside, such as one that names many source files.
# Actual: bwrap refuses more than 9,000 arguments, and counts those of the command with its own.
set -euo pipefail
dir=$(mktemp -d); trap 'rm -rf "$dir"' EXIT; cd "$dir"
apt-get -qq -o APT::Sandbox::User=root download bubblewrap=0.12.0-1~deb12u1
dpkg -x ./*.deb .

mapfile -t words < <(seq 9000)
/bin/true "${words[@]}"
out=$(usr/bin/bwrap --ro-bind / / -- /bin/true "${words[@]}" 2>&1) || true
echo "$out"
[[ $out == *'Exceeded maximum number of arguments 9000'* ]]
