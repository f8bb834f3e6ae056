// SPDX-License-Identifier: Apache-2.0
/* A callback for every access makes the guest several times slower, so only a VM of its own has
 * them. It has one CPU. */
#include <stddef.h>
#include <string.h>

#include "protocol.h"

#include "footprint.h"
#include "guest.h"
#include "host.h"
#include "monitor.h"
#include "qemu.h"
#include "state.h"

enum {
	RECENT = 1 << 12,
	INTERRUPTS_MASKED = 1 << 7
};

static struct touch touches[MAX_TOUCHES];
static u32 count;

/* By a hash of its location: the index of a touch, plus 1. */
static u32 recent[RECENT];

static int recording, idle;
static u64 (*call_time)(void);

/* A stretch that cannot be preempted has one number. Every other access has its own. */
static u32 section;
static int was_atomic;

void footprint_begin(u64 (*clock)(void))
{
	call_time = clock;
	memset(recent, 0, sizeof(recent));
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

/* Unless it repeats the last touch of its location, with no preemption point in between. */
static void record(struct touch touch)
{
	u32 *slot = &recent[touch.location / sizeof(u64) % RECENT];
	struct touch *last = *slot ? &touches[*slot - 1] : NULL;

	if (last && last->location == touch.location && last->section == touch.section) {
		last->writes |= touch.writes;
	} else if (count < MAX_TOUCHES) {
		touches[count++] = touch;
		*slot = count;
	}
}

/* data has the rest of the block above the instruction's number. */
static void on_access(unsigned int cpu, u32 access, u64 va, void *data)
{
	enum context context;
	int atomic;

	if (!recording || count == MAX_TOUCHES)
		return;
	context = state_context();
	atomic = context != PREEMPTIBLE || read_register(PSTATE) & INTERRUPTS_MASKED;
	section += !atomic || !was_atomic;
	was_atomic = atomic;
	if (context != IN_INTERRUPT && va >> 55 & 1 && !state_is_private(va))
		record((struct touch){
			.location = va & -sizeof(u64),
			.time = idle ? NO_TIME : (int)(call_time() - ((u64)data >> 32) + 1),
			.section = section,
			.instruction = (u64)data,
			.caller = number_of(read_register(LR)),
			.writes = qemu_plugin_mem_is_store(access),
			.table = monitor_is_table(va),
			.blind = qemu_plugin_mem_is_store(access),
		});
}

/* While the guest is idle its clock goes on, and the count of instructions does not. */
static void on_wfi(unsigned int cpu, void *unused)
{
	idle = 1;
}

/* Without those of tags, which a memory callback breaks in QEMU 10.0. */
static int is_load_or_store(u32 word)
{
	return (word & 0x0a000000) == 0x08000000 && word >> 24 != 0xd9;
}

void footprint_instrument(void *instruction, u64 pc, u32 word, u32 rest)
{
	int base = word >> 5 & 31;

	if (word == WFI)
		qemu_plugin_register_vcpu_insn_exec_cb(instruction, on_wfi, NO_REGISTERS, NULL);
	if (is_load_or_store(word) && base != ZERO_REGISTER && base != FP)
		qemu_plugin_register_vcpu_mem_cb(instruction, on_access, READS_REGISTERS,
		                                 LOADS_AND_STORES,
		                                 (void *)((u64)rest << 32 | number_of(pc)));
}
