#!/bin/bash
# A program for arm64 Linux keeps a tag in the top byte of a pointer, as programs with memory tags do. The processor
# ignores that byte when it reads memory. Unicorn emulates the program.
# Expected: the read succeeds, as under Linux or QEMU's user mode.
# Actual: that memory is "unmapped", and telling the processor to ignore the byte (TBI0 in TCR_EL1) changes nothing.
# What helps is to map the same memory again for each tag, with mem_map_ptr.
# Unicorn 2.0.1 from Debian 12.
set -euo pipefail
dir=$(mktemp -d); trap 'rm -rf "$dir"' EXIT; cd "$dir"
apt-get -qq -o APT::Sandbox::User=root download python3-unicorn=2.0.1.post1-1 libunicorn2=2.0.1.post1-1+b1 \
    python3-pkg-resources=66.1.1-1+deb12u2
for deb in *.deb; do dpkg -x "$deb" .; done
export PYTHONPATH=$dir/usr/lib/python3/dist-packages LD_LIBRARY_PATH=$dir/usr/lib/x86_64-linux-gnu

cat > read.py <<'END'
from ctypes import addressof, create_string_buffer
from struct import pack
from unicorn import UC_ARCH_ARM64, UC_MODE_ARM, UC_PROT_ALL, Uc, UcError, __version__
from unicorn.arm64_const import UC_ARM64_REG_CP_REG, UC_ARM64_REG_X0, UC_ARM64_REG_X1

TCR_EL1 = (2, 0, 3, 0, 2)
TAG = 3 << 56
page = create_string_buffer(pack("<I4xQ", 0xf9400020, 42), 4096)        # ldr x0, [x1]; at 8 the number 42

def read(pointer, bases=(0x1000,)):
    machine = Uc(UC_ARCH_ARM64, UC_MODE_ARM)
    machine.reg_write(UC_ARM64_REG_CP_REG, TCR_EL1 + (1 << 37,))
    for base in bases:
        machine.mem_map_ptr(base, 4096, UC_PROT_ALL, addressof(page))
    machine.reg_write(UC_ARM64_REG_X1, pointer)
    try:
        machine.emu_start(0x1000, 0x1004)
        return machine.reg_read(UC_ARM64_REG_X0)
    except UcError as error:
        return error

print("Unicorn", __version__)
print("without a tag:", read(0x1008))
print("with tag 3:", read(TAG | 0x1008))
print("mapped for tag 3:", read(TAG | 0x1008, (0x1000, TAG | 0x1000)))
END
python3 read.py | tee out.txt
# without a tag: 42
# with tag 3: Invalid memory read (UC_ERR_READ_UNMAPPED)
# mapped for tag 3: 42
grep -qx 'without a tag: 42' out.txt
grep -q '^with tag 3: .*UC_ERR_READ_UNMAPPED' out.txt
