#!/bin/bash
# Capstone disassembles an arm64 function that sets a memory tag (MTE): nop, stg, nop, ret.
# Expected: four instructions, or an error at the one that it does not know.
# Actual: the list ends before stg with no error, as if the function were one instruction long. It does the same at the
# atomic instructions of Armv8.1 (casal), so with most of an arm64 kernel. Ask for skipdata, and look for ".byte".
# Capstone 4.0.2 from Debian 12.
set -euo pipefail
dir=$(mktemp -d); trap 'rm -rf "$dir"' EXIT; cd "$dir"
apt-get -qq -o APT::Sandbox::User=root download python3-capstone=4.0.2-5 libcapstone4=4.0.2-5
for deb in *.deb; do dpkg -x "$deb" .; done
export PYTHONPATH=$dir/usr/lib/python3/dist-packages LD_LIBRARY_PATH=$dir/usr/lib/x86_64-linux-gnu

cat > disassemble.py <<'END'
from capstone import CS_ARCH_ARM64, CS_MODE_ARM, Cs, __version__
from struct import pack

NOP, STG, CASAL, RET = 0xd503201f, 0xd9200800, 0x88e0fc41, 0xd65f03c0
arm64 = Cs(CS_ARCH_ARM64, CS_MODE_ARM)

def names(*words):
    return [i.mnemonic for i in arm64.disasm(pack(f"<{len(words)}I", *words), 0)]

print("Capstone", __version__)
print("stg:", names(NOP, STG, NOP, RET))
print("casal:", names(NOP, CASAL, NOP, RET))
arm64.skipdata = True
print("skipdata:", names(NOP, STG, NOP, RET))
END
python3 disassemble.py | tee out.txt
# stg: ['nop']
# casal: ['nop']
# skipdata: ['nop', '.byte', 'nop', 'ret']
grep -qF "stg: ['nop']" out.txt
grep -qF "casal: ['nop']" out.txt
