// SPDX-License-Identifier: Apache-2.0
/* A callback for every access makes the guest several times slower, so only a VM of its own has
 * them. It has one CPU. */
#include <stddef.h>

#include "protocol.h"

#include "footprint.h"
#include "guest.h"
#include "host.h"
#include "qemu.h"
#include "state.h"

enum {

	INTERRUPTS_MASKED = 1 << 7
};

static struct touch touches[MAX_TOUCHES];
static u32 count;

static int recording, idle;
static u64 (*call_time)(void);

/* A stretch that cannot be preempted has one number. Every other access has its own. */
static u32 section;
static int was_atomic;

void footprint_begin(u64 (*clock)(void))
{
	call_time = clock;
	count = idle = was_atomic = 0;
	recording = 1;
}

void footprint_emit(int call)
{
	if (recording)
		emit(MESSAGE_FOOTPRINT, call, touches, count * sizeof(*touches));
	recording = 0;
}

static u32 number_of(u64 address)
{
	return address / sizeof(u32) % TEXT_INSTRUCTIONS;
}

/* data has the rest of the block above the instruction's number. */
static void record(int shared, void *data)
{
	enum context context;
	int atomic;

	if (!recording || count == MAX_TOUCHES)
		return;
	context = state_context();
	atomic = context != PREEMPTIBLE || read_register(PSTATE) & INTERRUPTS_MASKED;
	section += !atomic || !was_atomic;
	was_atomic = atomic;
	if (context != IN_INTERRUPT && shared)
		touches[count++] = (struct touch){
			.time = idle ? NO_TIME : (int)(call_time() - ((u64)data >> 32) + 1),
			.section = section,
			.instruction = (u64)data,
		};
}

static void on_access(unsigned int cpu, u32 access, u64 va, void *data)
{
	if (recording)
		record(va >> 55 & 1 && !state_is_private(va), data);
}

static void on_page_access(unsigned int cpu, void *data)
{
	record(1, data);
}

/* While the guest is idle its clock goes on, and the count of instructions does not. */
static void on_wfi(unsigned int cpu, void *unused)
{
	idle = 1;
}

/* Excludes loads and stores of tags, which a memory callback breaks in QEMU 10.0. */
static int is_load_or_store(u32 word)
{
	return (word & 0x0a000000) == 0x08000000 && word >> 24 != 0xd9;
}

/* Matches loads and stores of tags, and DC ZVA, GVA and GZVA. */
static int accesses_page(u32 word)
{
	u32 operation = word & ~0x1f;

	return word >> 24 == 0xd9 || operation == 0xd50b7420 || operation == 0xd50b7460 ||
	       operation == 0xd50b7480;
}

void footprint_instrument(void *instruction, u64 pc, u32 word, u32 rest)
{
	void *data = (void *)((u64)rest << 32 | number_of(pc));
	int base = word >> 5 & 31;

	if (word == WFI)
		qemu_plugin_register_vcpu_insn_exec_cb(instruction, on_wfi, NO_REGISTERS, NULL);
	if (is_load_or_store(word) && base != ZERO_REGISTER && base != FP)
		qemu_plugin_register_vcpu_mem_cb(instruction, on_access, READS_REGISTERS,
		                                 LOADS_AND_STORES, data);
	if (accesses_page(word))
		qemu_plugin_register_vcpu_insn_exec_cb(instruction, on_page_access, READS_REGISTERS,
		                                       data);
}
