// SPDX-License-Identifier: Apache-2.0
#include <stdio.h>
#include <string.h>

#include "protocol.h"

#include "guest.h"
#include "hooks.h"
#include "host.h"

enum {
	MAX_DEPTH = 64,
	/* The PC and the link register. */
	REGISTER_FRAMES = 2,
	MAX_LINE = 1024,
	RUN_STATE_DEBUG = 0
};

/* The beginnings of two structures of printk's ring buffer, as they are since Linux 5.10. */
struct printk_record {
	u64 info, text;
};

struct printk_info {
	u64 sequence, time;
	u16 length;
};

/* The beginning of struct pt_regs, which is part of the ptrace ABI. */
struct saved_registers {
	u64 x[ZERO_REGISTER], sp, pc;
};

/* The payload of MESSAGE_ENTRY. */
struct entry {
	/* The PC, the link register, and then the return addresses. */
	u64 stack[MAX_DEPTH];
};

/* This function is not part of QEMU's plugin interface. */
int vm_stop(int state) __attribute__((weak));

/* A HOOK_ value for each instruction. */
static u8 hooks[TEXT_INSTRUCTIONS];
static u32 hook_count;
static int chosen_call, latest_call;
/* The calls under way, each with its thread's TPIDR_EL0. A race has two. */
static struct {
	int call;
	u64 thread;
} running[2];
/* For each CPU, the address of the printk_record that it is filling. */
static u64 records[2];

/* Where the thread of the chosen call was last seen, outside interrupts. */
static struct preemption {
	int wanted;
	/* The return address of the interrupt handler. A stack that has it is in an interrupt. */
	u64 handler_return;
	struct entry last_seen;
	int depth;
} preemption;

static void emit_stack(int call, const struct entry *entry, int depth)
{
	emit(MESSAGE_ENTRY, call, entry, depth * sizeof(u64));
}

void hooks_receive(int call)
{
	u32 hook[2];

	receive(&hook_count, sizeof(hook_count));
	for (u32 i = 0; i < hook_count; i++) {
		receive(hook, sizeof(hook));
		hooks[hook[0]] = hook[1];
		preemption.wanted |= hook[1] == HOOK_INTERRUPT;
	}
	chosen_call = call;
	latest_call = 0;
	memset(running, 0, sizeof(running));
}

void hooks_clear(void)
{
	if (!hook_count)
		return;
	memset(hooks, HOOK_NONE, sizeof(hooks));
	preemption = (struct preemption){};
	hook_count = 0;
}

void hooks_begin_call(int call)
{
	int slot = running[0].call != 0;

	if (!hook_count)
		return;
	if (preemption.wanted && call > chosen_call) {
		if (running[0].call == chosen_call && preemption.depth)
			emit_stack(chosen_call, &preemption.last_seen, preemption.depth);
		preemption.wanted = 0;
	}
	running[slot].call = latest_call = call;
	running[slot].thread = read_register(TPIDR_EL0);
}

void hooks_end_call(int call)
{
	for (int i = 0; i < 2; i++) {
		if (running[i].call == call)
			running[i].call = 0;
	}
}

/* The call that the running thread is in, or 0. */
static int own_call(void)
{
	for (int i = 0; i < 2; i++) {
		if (running[i].call && running[i].thread == read_register(TPIDR_EL0))
			return running[i].call;
	}
	return 0;
}

/* Reads kernel memory. Unmapped bytes read as 0. */
static void read_kernel(void *to, u64 address, u64 size)
{
	for (u64 i = 0; i < size; i++) {
		u8 *byte = physical(translate(kernel_tables(), address + i, 0));

		((u8 *)to)[i] = byte ? *byte : 0;
	}
}

static void emit_log(u64 address)
{
	struct printk_record record;
	struct printk_info info;
	struct {
		u64 sequence;
		char text[MAX_LINE];
	} line;
	int length;

	read_kernel(&record, address, sizeof(record));
	read_kernel(&info, record.info, sizeof(info));
	length = info.length < MAX_LINE ? info.length : MAX_LINE;
	line.sequence = info.sequence;
	read_kernel(line.text, record.text, length);
	emit(MESSAGE_LOG, own_call() ?: latest_call, &line, sizeof(line.sequence) + length);
}

/* At the entry of an interrupt handler, whose argument has the interrupted registers. */
static void note_interrupted_stack(void)
{
	struct saved_registers saved;

	read_kernel(&saved, read_register(X0), sizeof(saved));
	preemption.handler_return = read_register(LR);
	preemption.last_seen = (struct entry){ { saved.pc, saved.x[LR] } };
	preemption.depth = 0;
	if (saved.pc >> 63)
		preemption.depth =
			unwind_from(kernel_tables(), saved.x[FP], preemption.last_seen.stack,
		                    REGISTER_FRAMES, MAX_DEPTH);
}

/* Before each block that the thread of the chosen call runs. */
static void follow_thread(u32 first, u32 length)
{
	struct entry now = { { (first + length - 1) * sizeof(u32), read_register(LR) } };
	int depth = unwind(kernel_tables(), now.stack, REGISTER_FRAMES, MAX_DEPTH);

	if (hooks[first] == HOOK_INTERRUPT) {
		note_interrupted_stack();
		return;
	}
	for (int i = 0; i < depth; i++) {
		if (preemption.handler_return && now.stack[i] == preemption.handler_return)
			return;
	}
	preemption.last_seen = now;
	preemption.depth = depth;
}

/* The CPU stops at the end of its block, until gdb continues it. */
static void stop_for_gdb(void)
{
	if (!vm_stop)
		fail("this QEMU does not export vm_stop; setup --fetch-tools gets one that does");
	chosen_call = MAX_CALLS;
	vm_stop(RUN_STATE_DEBUG);
	emit(MESSAGE_STOPPED, latest_call, "", 0);
	fflush(stdout);
}

int hooks_run(unsigned int cpu, u32 instruction, u32 length)
{
	if (preemption.wanted) {
		if (own_call() == chosen_call)
			follow_thread(instruction, length);
		return 1;
	}
	switch (hook_count ? hooks[instruction] : HOOK_NONE) {
	case HOOK_NONE:
		return 0;
	case HOOK_RESERVE:
		records[cpu] = read_register(X0 + 2);
		break;
	case HOOK_COMMIT:
		emit_log(records[cpu]);
		break;
	case HOOK_STOP:
		if (latest_call >= chosen_call)
			stop_for_gdb();
		break;
	}
	return 1;
}
