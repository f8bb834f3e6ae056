#!/bin/bash
# QEMU 10.0.13, two CPUs, a plugin with a callback on one instruction that each CPU runs once.
# Expected: the callback's vcpu_index is the CPU that runs the instruction, with one host thread as with two.
# Actual: with thread=single both calls get the index of the CPU that has translated the code. With thread=multi it
# works as expected.
set -euo pipefail
dir=$(mktemp -d); trap 'rm -rf "$dir"' EXIT; cd "$dir"
mirror=$(apt-get indextargets --no-release-info --format '$(RELEASE) $(SITE)' | awk '$1 ~ /-updates$/ { print $2; exit }')
mkdir -p etc/apt/{apt.conf.d,preferences.d} var/lib/{apt/lists/partial,dpkg} var/cache/apt/archives/partial root
echo "deb [check-valid-until=no signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror trixie main" >etc/apt/sources.list
printf 'Dir "%s/"; Dir::State::status "/dev/null"; APT::Sandbox::User "";\n' "$dir" >apt.conf
export APT_CONFIG=$dir/apt.conf
apt-get -qq update
apt-get -qq -y --download-only --no-install-recommends install qemu-system-arm=1:10.0.13+ds-0+deb13u1 binutils-aarch64-linux-gnu >/dev/null
for deb in var/cache/apt/archives/*.deb; do dpkg -x "$deb" root; done
run() { root/usr/lib/x86_64-linux-gnu/ld-linux-x86-64.so.2 --library-path root/usr/lib/x86_64-linux-gnu "root/usr/bin/$1" "${@:2}"; }

cat >both.s <<'END'
.globl _start
_start:
    bl shared
    ldr x0, =0xc4000003                         // PSCI: start CPU 1
    mov x1, 1
    adr x2, second
    hvc 0
1:  wfi
    b 1b
second:
    bl shared
    ldr x0, =0x84000008                         // PSCI: power off
    hvc 0
    b 1b
shared:
    movz xzr, 0x1234
    ret
END
cat >index.c <<'END'
#include <stdio.h>
unsigned long qemu_plugin_tb_n_insns(void *), qemu_plugin_insn_data(void *, void *, unsigned long);
void *qemu_plugin_tb_get_insn(void *, unsigned long);
void qemu_plugin_register_vcpu_insn_exec_cb(void *, void *, int, void *), qemu_plugin_register_vcpu_tb_trans_cb(unsigned long, void *);
int qemu_plugin_version = 4;

static void runs(unsigned int cpu, void *unused) { printf(" %u", cpu); fflush(stdout); }

static void translated(unsigned long id, void *block)
{
	for (unsigned long i = 0; i < qemu_plugin_tb_n_insns(block); i++) {
		unsigned int word;

		qemu_plugin_insn_data(qemu_plugin_tb_get_insn(block, i), &word, 4);
		if (word == 0xd282469f)
			qemu_plugin_register_vcpu_insn_exec_cb(qemu_plugin_tb_get_insn(block, i), runs, 0, NULL);
	}
}

int qemu_plugin_install(unsigned long id) { qemu_plugin_register_vcpu_tb_trans_cb(id, translated); return 0; }
END
cc -shared -fPIC -o index.so index.c
run aarch64-linux-gnu-as -o both.o both.s
run aarch64-linux-gnu-ld -Ttext=0x40100000 -o both both.o
indexes() {
  run qemu-system-aarch64 -L root/usr/share/qemu -machine virt -cpu cortex-a57 -smp 2 -accel "tcg,thread=$1" -nodefaults -display none \
    -plugin ./index.so -kernel both
}
out="multi:$(indexes multi); single:$(indexes single)"
echo "$out"
[[ $out == 'multi: 0 1; single: 0 0' ]]
