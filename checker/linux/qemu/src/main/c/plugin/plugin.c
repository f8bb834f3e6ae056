// SPDX-License-Identifier: Apache-2.0
/*
 * A QEMU plugin that connects the executor to the host through QEMU's stdin and stdout. The guest's
 * clock is suspended while the plugin waits, so a run does not depend on the host's speed. The
 * plugin also watches page tables, counts instructions, and records which kernel code ran. It knows
 * the arm64 architecture, and only state.c and hooks.c know Linux's structures.
 */
#define _GNU_SOURCE
#include <link.h>
#include <malloc.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "protocol.h"

#include "fastpath.h"
#include "footprint.h"
#include "guest.h"
#include "hooks.h"
#include "host.h"
#include "monitor.h"
#include "qemu.h"
#include "snapshot.h"
#include "state.h"

enum {
	MAX_BLOCKS = 1 << 19,
	MAX_FRAMES = 24,
	MAX_PTES = 16384,
	MAX_POINTS = 8192,
	BOOT_PERIODS = 40,
	IDLE_BOOT_PERIODS = 6,
	HIBERNATION_PERIODS = 12,
	BOOT_PROGRESS_BLOCKS = 200,
	CONTEXTS = 1024,
	CONTEXT_FRAMES = 5,
	POINTS_PER_CONTEXT = 2,
	HELD_TURNS = 32
};

#define MSR_TTBR1 0xd5182020
#define MRS_FAR 0xd5386000
#define SMC 0xd4000003
#define PSCI_SYSTEM_RESET 0x84000009

struct counters {
	/* Instructions since the last message. */
	u64 instructions;
	/* How many more preemption points of the profiled call to look at. */
	u64 points_left;
	u64 ran[MAX_BLOCKS];
};

int qemu_plugin_version;

static int cpus;
static void *scoreboard;
/* All CPUs share one thread and one clock, so they share the counters too. */
static struct counters *counters;
/* Instructions since the request began. */
static u64 work;
/* The work done for all earlier requests. */
static u64 earlier_work;
/* Running totals, and their values when the latest call began. */
static struct cost cost, cost_before;
static int current_call = NO_CALL;
/* The pages of the latest call. */
static struct range current_range;
/* The first call of the step that is under way. */
static int unfinished_call = NO_CALL;
static struct block blocks[MAX_BLOCKS];
static u32 block_count;
/* The blocks that have run in this request, in the order of their first run. */
static u32 reached[MAX_BLOCKS];
static u32 reached_count, reported_count;
static struct request request;
static struct call calls[MAX_CALLS];
/* One bit for each instruction of a changed line. */
static u8 changed_code[TEXT_INSTRUCTIONS / 8];
/* The user's settings, ended by an empty one. */
static struct setting settings[MAX_SETTINGS + 1];
static int booted;
static int monitoring, footprints, fast_paths;
/* What this QEMU lacks for snapshots, or NULL. */
static const char *lacking;
/* After a save or a restore, the guest repeats a hypercall that the host has already seen. */
static int repeating;
/* Whether the latest call hibernates, and has yet to resume. */
static int hibernating;
/* How many more stall periods the latest call may take. */
static int grace_periods;
static int profiled_call;
/* Whether the profiled call awaits its interrupt, and when a CPU was last at the vector. */
static int awaits_interrupt;
static u64 vector_time;
/* How often the profiled call was in each context. A loop would repeat one many times. */
static u8 visits[CONTEXTS];

/* The state of a race with resume_flush. No guest timer can stop a CPU under a spinlock. */
static struct race {
	void *racer;
	int call, flushes_left, invalidating;
	/* How many more turns the CPU that is to wait gives away. The other may need its lock. */
	int turns;
} race;

static void emit_page_tables(const struct tables *tables, const struct message *message)
{
	static u64 entries[MAX_PTES];
	u64 count = 0;
	int shift;

	for (; count < message->range.size >> tables->page_bits && count < MAX_PTES; count++)
		entries[count] =
			walk(tables, message->range.address + (count << tables->page_bits), &shift);
	emit(MESSAGE_PAGE_TABLES, message->index, entries, count * sizeof(*entries));
}

/* Counts the tables below a table whose entries cover 2^shift bytes each. */
static int count_tables(const struct tables *tables, u64 table, int shift, int index_bits)
{
	u64 *entries = shift > tables->page_bits ? physical(table) : NULL;
	int count = 0, bits = tables->page_bits - 3;

	for (int i = 0; entries && i < 1 << index_bits; i++) {
		u64 next = entries[i] & ADDRESS_MASK & -(1UL << tables->page_bits);

		if (entries[i] & PTE_VALID && entries[i] & PTE_TABLE)
			count += 1 + count_tables(tables, next, shift - bits, bits);
	}
	return count;
}

static void emit_kernel_page_tables(void)
{
	const struct tables *kernel = kernel_tables();
	int shift = root_shift(kernel);
	char text[16];

	emit(MESSAGE_TEXT, 0, text,
	     sprintf(text, "%d",
	             count_tables(kernel, kernel->root, shift, kernel->address_bits - shift)));
}

/* Sends the blocks that have first run since the last such message. */
static void emit_coverage(int call)
{
	static struct block fresh[MAX_BLOCKS];
	int count = 0;

	while (reported_count < reached_count)
		fresh[count++] = blocks[reached[reported_count++]];
	emit(MESSAGE_COVERAGE, call, fresh, count * sizeof(*fresh));
}

static u64 call_time(void)
{
	return work + counters->instructions - cost_before.instructions;
}

static u64 total_time(void)
{
	return earlier_work + work + counters->instructions;
}

/* In a race only the call that began last has a cost. */
static void emit_cost(int call)
{
	struct cost spent = { work - cost_before.instructions,
		              cost.invalidations - cost_before.invalidations,
		              cost.faults - cost_before.faults,
		              cost.local_invalidations - cost_before.local_invalidations };

	if (call == current_call)
		emit(MESSAGE_COST, call, &spent, sizeof(spent));
}

/* Ends the answer to a request with a message of this type. */
static void finish_request(int type, const void *payload, int size)
{
	footprint_emit(current_call);
	emit_coverage(NO_CALL);
	monitor_emit(NO_CALL);
	for (u32 i = 0; i < reached_count; i++)
		counters->ran[reached[i]] = 0;
	reached_count = 0;
	reported_count = 0;
	emit(MESSAGE_WORK, 0, &work, sizeof(work));
	earlier_work += work;
	work = 0;
	current_call = NO_CALL;
	unfinished_call = NO_CALL;
	race = (struct race){};
	state_forget();
	hibernating = grace_periods = 0;
	hooks_clear();
	emit(type, 0, payload, size);
	fflush(stdout);
	/* The console is on stderr. This tells the host that it has seen all that the request
	 * printed. */
	fputc(END_OF_CONSOLE, stderr);
}

/* A save or a restore has no answer, and does not return. */
static void next_request(unsigned int cpu, void *host_pc)
{
	receive(&request, sizeof(request));
	if (request.type == REQUEST_HOOKS) {
		hooks_receive(request.argument);
		receive(&request, sizeof(request));
	}
	receive(calls, request.calls * sizeof(*calls));
	repeating = request.type == REQUEST_SAVE || request.type == REQUEST_RESTORE;
	if (repeating)
		counters->instructions = 0;
	if (request.type == REQUEST_SAVE)
		snapshot_save(cpu, request.argument, host_pc);
	if (request.type == REQUEST_RESTORE)
		snapshot_restore(cpu, request.argument);
}

/* The guest cannot go on. The host either restores it, or ends QEMU. */
static void stop_guest(unsigned int cpu, int type, const void *payload, int size)
{
	work += counters->instructions;
	counters->points_left = awaits_interrupt = 0;
	/* The code that led to a stall or a panic belongs to the call that never returned. */
	if (unfinished_call != NO_CALL)
		emit_coverage(unfinished_call);
	finish_request(type, payload, size);
	next_request(cpu, NULL);
	fail("found a request for a guest that has stopped");
}

static void answer(unsigned int cpu, const struct tables *tables, struct message *message)
{
	switch (message->type) {
	case MESSAGE_READY:
		message->request = request;
		if (request.type != REQUEST_PROCEED)
			state_follow_threads(request.type == REQUEST_EXECUTE ? total_time : NULL);
		if (request.type == REQUEST_READ && !strcmp(request.path, KERNEL_PAGE_TABLES))
			emit_kernel_page_tables();
		break;
	case MESSAGE_WORK:
		message->result.value = work;
		break;
	case MESSAGE_FETCH_SETTING:
		message->setting = settings[message->index % (MAX_SETTINGS + 1)];
		break;
	case MESSAGE_STEP:
	case MESSAGE_FETCH:
		message->call = calls[message->index < (u32)request.calls ? message->index : 0];
		break;
	case MESSAGE_PAGE_TABLES:
		emit_page_tables(tables, message);
		break;
	case MESSAGE_BEGIN:
		if (!footprints && cpus == 1)
			state_before_call(message->index, tables, &message->range,
			                  calls[0].hugetlb);
		footprint_emit(current_call);
		current_call = message->index;
		current_range = message->range;
		if (unfinished_call == NO_CALL)
			unfinished_call = current_call;
		hibernating = calls[message->index % MAX_CALLS].type == CALL_HIBERNATE;
		grace_periods = hibernating ? HIBERNATION_PERIODS : 0;
		hooks_begin_call(current_call);
		if (cpus > 1 && !lacking && current_call < request.calls &&
		    calls[current_call].resume_flush)
			race = (struct race){ running_cpu(), current_call,
				              calls[current_call].resume_flush,
				              .turns = HELD_TURNS };
		cost_before = cost;
		cost_before.instructions = work;
		if (!request.profile)
			break;
		if (footprints)
			footprint_begin(call_time);
		profiled_call = message->index;
		counters->points_left = MAX_POINTS;
		awaits_interrupt = 1;
		vector_time = 0;
		memset(visits, 0, sizeof(visits));
		break;
	case MESSAGE_STALL:
		stop_guest(cpu, MESSAGE_STALL, NULL, 0);
		break;
	default:
		if (message->size <= sizeof(message->text))
			emit(message->type, message->index, message->text, message->size);
		if (message->type == MESSAGE_RESULT) {
			footprint_emit(current_call);
			if (message->index == (u32)race.call)
				race = (struct race){};
			hooks_end_call(message->index);
			emit_cost(message->index);
			emit_coverage(message->index);
			monitor_emit(message->index);
		}
	}
}

/* rest is the number of instructions from this one to the end of its block. */
static void on_hypercall(unsigned int cpu, void *rest)
{
	struct tables tables = tables_of(TTBR0);
	u64 address = read_register(X0);
	u64 frame =
		address % sizeof(struct message) ? 0 : translate(&tables, address, PTE_READ_ONLY);
	struct message *message = physical(frame);

	if (!message || message->done)
		return;
	fastpath_note_hypercall();
	counters->points_left = awaits_interrupt = 0;
	work += counters->instructions - (u64)rest;
	counters->instructions = (u64)rest;
	if (message->type == MESSAGE_STEP) {
		unfinished_call = NO_CALL;
		state_after_step();
	}
	if (message->type == MESSAGE_READY ||
	    (message->type == MESSAGE_STEP &&
	     (repeating || message->index == (u32)request.argument))) {
		booted = 1;
		if (!repeating)
			finish_request(message->type, &message->result, sizeof(message->result));
		next_request(cpu, __builtin_return_address(0));
	}
	snapshot_announce(frame);
	answer(cpu, &tables, message);
	message->done = 1;
}

/* A panic ends in a reset. */
static void on_firmware_call(unsigned int cpu, void *unused)
{
	if (read_register(X0) == PSCI_SYSTEM_RESET)
		stop_guest(cpu, MESSAGE_RESET, NULL, 0);
}

/* A resume begins by switching the kernel's page tables from a low address. After a power cycle
 * the tags would be gone by then. */
static void on_switch_of_kernel(unsigned int cpu, void *unused)
{
	if (hibernating && !lacking)
		snapshot_clear_tags();
	hibernating = 0;
}

/* A boot may take many times as long as a call, but it keeps reaching new code. */
static int boot_makes_progress(void)
{
	static int periods, idle_periods;
	static u32 old_blocks;

	idle_periods = block_count - old_blocks < BOOT_PROGRESS_BLOCKS ? idle_periods + 1 : 0;
	old_blocks = block_count;
	return ++periods < BOOT_PERIODS && idle_periods < IDLE_BOOT_PERIODS;
}

/* Reports the kernel stack. */
static void on_stall(unsigned int cpu, void *unused)
{
	u64 stack[MAX_FRAMES] = { 0 };
	struct tables kernel = tables_of(TTBR1);
	int depth = unwind(&kernel, stack, 1, MAX_FRAMES);

	stack[0] = read_register(PC);
	if (grace_periods) {
		grace_periods--;
		work += counters->instructions;
	} else if (booted || !boot_makes_progress()) {
		stop_guest(cpu, MESSAGE_STALL, stack, depth * sizeof(*stack));
	}
	counters->instructions = 0;
}

static int is_changed(u32 instruction)
{
	return changed_code[instruction % TEXT_INSTRUCTIONS / 8] >> instruction % 8 & 1;
}

/* The first changed instruction of a block, or 0. */
static u32 first_changed_in(const struct block *block)
{
	for (u32 i = block->first; i < block->first + block->count; i++) {
		if (is_changed(i))
			return i;
	}
	return 0;
}

static void on_point(unsigned int cpu, void *data)
{
	const struct block *block = data;
	struct point point = { counters->instructions, 0, block->first };
	u64 stack[CONTEXT_FRAMES];
	struct tables kernel;

	if (!counters->points_left)
		return;
	counters->points_left--;
	point.mark = first_changed_in(block);
	stack[0] = read_register(LR);
	kernel = tables_of(TTBR1);
	for (int depth = unwind(&kernel, stack, 1, CONTEXT_FRAMES); depth; depth--)
		point.context = point.context * 1000003 + stack[depth - 1] / sizeof(u32);
	if (visits[point.context % CONTEXTS] < POINTS_PER_CONTEXT) {
		visits[point.context % CONTEXTS]++;
		emit(MESSAGE_POINT, profiled_call, &point, sizeof(point));
	}
}

/* A read of ICC_IAR1_EL1, with which each handler starts. */
static int acknowledges_interrupt(u32 instruction)
{
	return (instruction & ~0x1f) == 0xd538cc00;
}

/* Each vector starts with a branch, or by making room on the stack. */
static int may_be_interrupt_vector(u64 address, u32 instruction)
{
	enum {
		FROM_KERNEL = 0x280,
		FROM_USER = 0x480,
		TABLE_SIZE = 0x800
	};

	return (address % TABLE_SIZE == FROM_KERNEL || address % TABLE_SIZE == FROM_USER) &&
	       (instruction >> 26 == 5 || (instruction & 0xff0003ff) == 0xd10003ff);
}

static void on_vector(unsigned int cpu, void *block_length)
{
	enum {
		ALL_MASKED = 0xf << 6
	};

	if (awaits_interrupt && (read_register(PSTATE) & ALL_MASKED) == ALL_MASKED)
		vector_time = counters->instructions - (u64)block_length;
}

/* Other code can look like a vector, so only the acknowledgement proves an interrupt. */
static void on_interrupt(unsigned int cpu, void *unused)
{
	if (awaits_interrupt && vector_time) {
		emit(MESSAGE_INTERRUPT, profiled_call, &vector_time, sizeof(vector_time));
		awaits_interrupt = 0;
	}
}

/* The handler of a fault reads its address once. The executor's own faults are at other pages. */
static void on_fault(unsigned int cpu, void *unused)
{
	const u64 untagged = ~0UL >> 8;

	if ((read_register(FAR) & untagged) - current_range.address < current_range.size)
		cost.faults++;
}

/* A lower CRm stands for the inner or the outer shareable domain. */
static int is_local_tlbi(u32 word)
{
	u32 crm = word >> 8 & 0xf;

	return crm >= 6;
}

static void on_invalidation(unsigned int cpu, void *word)
{
	cost.invalidations++;
	cost.local_invalidations += is_local_tlbi((u64)word);
	race.invalidating |= race.flushes_left && running_cpu() == race.racer;
}

/* The first thread waits until the racer is at its flush, and then the racer waits. */
static void wait_for_turn(void *host_pc)
{
	if (race.turns && (running_cpu() == race.racer) == !race.flushes_left) {
		race.turns--;
		pass_turn(host_pc);
	}
}

static int is_full_dsb(u32 instruction)
{
	return (instruction & 0xfffff3ff) == 0xd503339f;
}

static void on_full_dsb(unsigned int cpu, void *unused)
{
	if (!race.invalidating || running_cpu() != race.racer)
		return;
	race.invalidating = 0;
	if (!--race.flushes_left)
		race.turns = HELD_TURNS;
	wait_for_turn(__builtin_return_address(0));
}

/* Whether another thread may find something new after this instruction. Locks are dropped by a
 * store-release, or by an atomic operation with release semantics alone. Only another CPU can
 * look while a spinlock is held, which is when PTEs are exchanged and TLBs invalidated. */
static int opens_window(u32 instruction)
{
	int stlr = (instruction & 0x3ffffc00) == 0x089ffc00;
	int atomic_release = (instruction & 0x3fe00c00) == 0x38600000;
	int swp = (instruction & 0xff20fc00) == 0xf8208000;

	return stlr || atomic_release || (cpus > 1 && (swp || is_tlbi(instruction)));
}

static void on_first_run(unsigned int cpu, void *data)
{
	u32 number = (struct block *)data - blocks;

	/* A block with a hook stays new, so that each run of it comes here. */
	if (blocks[number].count < BRANCH_NOT_TAKEN &&
	    hooks_run(cpu, blocks[number].first, blocks[number].count))
		return;
	counters->ran[number] = 1;
	reached[reached_count++] = number;
}

static void on_user_block(unsigned int cpu, void *count)
{
	counters->instructions += (u64)count;
	if (counters->instructions > STALL_INSTRUCTIONS)
		on_stall(cpu, NULL);
}

static void on_kernel_block(unsigned int cpu, void *data)
{
	const struct block *block = data;

	wait_for_turn(__builtin_return_address(0));
	if (!counters->ran[block - blocks])
		on_first_run(cpu, data);
	on_user_block(cpu, (void *)(u64)block->count);
}

/* A user block has no record. */
static void instrument_with_calls(void *block, struct block *record, u64 count, int point)
{
	qemu_plugin_register_vcpu_tb_exec_cb(block, record ? on_kernel_block : on_user_block,
	                                     READS_REGISTERS, record ?: (void *)count);
	if (point)
		qemu_plugin_register_vcpu_tb_exec_cb(block, on_point, READS_REGISTERS, record);
}

#define COUNTER(member) ((struct counter){ scoreboard, offsetof(struct counters, member) })

/* Faster, but inline counters are per CPU. */
static void instrument_inline(void *block, struct block *record, u64 count, int point, int loops)
{
	qemu_plugin_register_vcpu_tb_exec_inline_per_vcpu(block, INLINE_ADD, COUNTER(instructions),
	                                                  count);
	if (loops)
		qemu_plugin_register_vcpu_tb_exec_cond_cb(block, on_stall, READS_REGISTERS,
		                                          IF_GREATER, COUNTER(instructions),
		                                          STALL_INSTRUCTIONS, NULL);
	if (record)
		qemu_plugin_register_vcpu_tb_exec_cond_cb(block, on_first_run, READS_REGISTERS,
		                                          IF_EQUAL, COUNTER(ran[record - blocks]),
		                                          0, record);
	if (point)
		qemu_plugin_register_vcpu_tb_exec_cond_cb(block, on_point, READS_REGISTERS,
		                                          IF_GREATER, COUNTER(points_left), 0,
		                                          record);
}

/* QEMU translates a block again after each change of a static key in it, and after each undoing. */
static struct block *record_of(u32 first, u32 count)
{
	static struct block *table[2 * MAX_BLOCKS];
	u32 slot = (first * 2654435761U + count) % (2 * MAX_BLOCKS);

	for (; table[slot]; slot = (slot + 1) % (2 * MAX_BLOCKS)) {
		if (table[slot]->first == first && table[slot]->count == count)
			return table[slot];
	}
	if (block_count == MAX_BLOCKS)
		fail("too many translated blocks");
	blocks[block_count] = (struct block){ first, count };
	table[slot] = &blocks[block_count++];
	return table[slot];
}

/* B.cond. */
static int tests_flags(u32 instruction)
{
	return (instruction & 0xff000010) == 0x54000000;
}

/* CBZ, CBNZ, TBZ and TBNZ. */
static int tests_register(u32 instruction)
{
	return (instruction & 0x7c000000) == 0x34000000;
}

/* Tests a block's last instruction. True for at least one block of any endless loop. */
static int may_close_loop(u32 last)
{
	int bl = last >> 26 == 0x25, tests_bit = tests_register(last) && last >> 25 & 1;
	int distance = (int)(last << (tests_bit ? 13 : 8)) >> (tests_bit ? 18 : 13);

	return !bl && !((tests_flags(last) || tests_register(last)) && distance > 0);
}

static int condition_holds(int condition)
{
	u32 flags = read_register(PSTATE) >> 28;
	int n = flags >> 3, z = flags >> 2 & 1, c = flags >> 1 & 1, v = flags & 1;
	int holds[] = { z, c, n, v, c && !z, n == v, n == v && !z, 1 };

	return holds[condition / 2] ^ (condition & 1);
}

static int is_taken(u32 branch)
{
	int wide = branch >> 31, one_bit = branch >> 25 & 1, unless_zero = branch >> 24 & 1;
	u64 whole_register = wide ? ~0UL : ~0U;
	u64 tested = one_bit ? 1UL << (32 * wide + (branch >> 19 & 31)) : whole_register;

	if (tests_flags(branch))
		return condition_holds(branch & 15);
	return ((branch & 31) != ZERO_REGISTER && read_register(branch & 31) & tested) ==
	       unless_zero;
}

/* The outcome is reported like a block. data is the branch, above its number. */
static void on_changed_branch(unsigned int cpu, void *data)
{
	struct block *outcome =
		record_of((u64)data, is_taken((u64)data >> 32) ? BRANCH_TAKEN : BRANCH_NOT_TAKEN);

	if (!counters->ran[outcome - blocks])
		on_first_run(cpu, outcome);
}

/* QEMU 10.0 clears counters for 16 CPUs, 64 MB in one allocation, and few of them are ever used.
 * They are still zero, and read as that afterwards. */
static void release_scoreboard_pages(void)
{
	u8 *memory = qemu_plugin_scoreboard_find(scoreboard, 0);
	u64 page = getpagesize(), skipped = -(u64)memory % page;

	madvise(memory + skipped, (malloc_usable_size(memory) - skipped) & -page, MADV_DONTNEED);
}

static void on_translate(void *block, void *unused)
{
	u64 address = qemu_plugin_tb_vaddr(block);
	u32 count = qemu_plugin_tb_n_insns(block);
	struct block *record = NULL;
	int point = 0;
	u32 word = 0;

	if (!counters) {
		monitor_prepare(map_memory(!lacking), cpus);
		if (fast_paths && fastpath_install(address)) {
			emit(MESSAGE_FAST_PATHS, 0, "", 0);
			release_scoreboard_pages();
		}
	}
	counters = qemu_plugin_scoreboard_find(scoreboard, 0);
	if (address >> 63) {
		record = record_of(address / sizeof(u32) % TEXT_INSTRUCTIONS, count);
		point = first_changed_in(record) != 0;
	}
	for (u32 i = 0; i < count; i++) {
		void *instruction = qemu_plugin_tb_get_insn(block, i);

		qemu_plugin_insn_data(instruction, &word, sizeof(word));
		point |= record && opens_window(word);
		if (record && (is_tlbi(word) || acknowledges_interrupt(word)))
			qemu_plugin_register_vcpu_insn_exec_cb(
				instruction, is_tlbi(word) ? on_invalidation : on_interrupt,
				NO_REGISTERS, (void *)(u64)word);
		if (record && (word & ~31U) == MRS_FAR)
			qemu_plugin_register_vcpu_insn_exec_cb(instruction, on_fault,
			                                       READS_REGISTERS, NULL);
		if (record && cpus > 1 && is_full_dsb(word))
			qemu_plugin_register_vcpu_insn_exec_cb(instruction, on_full_dsb,
			                                       READS_REGISTERS, NULL);
		if (record && !i && may_be_interrupt_vector(address, word))
			qemu_plugin_register_vcpu_insn_exec_cb(instruction, on_vector,
			                                       READS_REGISTERS, (void *)(u64)count);
		if (record && is_changed(record->first + i) &&
		    (tests_flags(word) || tests_register(word)))
			qemu_plugin_register_vcpu_insn_exec_cb(
				instruction, on_changed_branch, READS_REGISTERS,
				(void *)((u64)word << 32 | (record->first + i)));
		if (record && footprints)
			footprint_instrument(instruction, address + i * sizeof(word), word,
			                     count - i);
		if (record && monitoring)
			monitor_instrument(instruction, address + i * sizeof(word), word);
		else if (monitoring)
			monitor_instrument_user(instruction, word);
		if (!record && (word & ~31U) == MSR_TTBR1)
			qemu_plugin_register_vcpu_insn_exec_cb(instruction, on_switch_of_kernel,
			                                       NO_REGISTERS, NULL);
		if (word == (record ? SMC : HYPERCALL))
			qemu_plugin_register_vcpu_insn_exec_cb(
				instruction, record ? on_firmware_call : on_hypercall,
				READS_REGISTERS, (void *)(u64)(count - i));
	}
	if (cpus == 1)
		instrument_inline(block, record, count, point, may_close_loop(word));
	else
		instrument_with_calls(block, record, count, point);
}

static void on_translate_with_id(u64 id, void *block)
{
	on_translate(block, NULL);
}

/* Tells the host's trial that the plugin has run. */
static void on_exit_of_qemu(void)
{
	emit_coverage(NO_CALL);
	fflush(stdout);
}

/* Finds the plugin interface from QEMU's --version banner. The first object is QEMU itself. */
static int interface_of(struct dl_phdr_info *program, size_t size, void *unused)
{
	static const char banner[] = "QEMU emulator version ";
	int major, minor;

	for (int i = 0; i < program->dlpi_phnum; i++) {
		const ElfW(Phdr) *segment = &program->dlpi_phdr[i];
		const char *line;

		if (segment->p_type != PT_LOAD || !(segment->p_flags & PF_R))
			continue;
		line = memmem((void *)(program->dlpi_addr + segment->p_vaddr), segment->p_filesz,
		              banner, strlen(banner));
		if (line && sscanf(line + strlen(banner), "%d.%d", &major, &minor) == 2)
			return major > 11 || (major == 11 && minor >= 1) ? INTERFACE_WITHOUT_IDS
			                                                 : INTERFACE_WITH_IDS;
	}
	fail("cannot find the version of this QEMU");
	return 0;
}

/* No version of the interface is accepted by both QEMU 10.0 and 11.1, and QEMU tells its own only
 * after it has checked ours. */
__attribute__((constructor)) static void choose_interface(void)
{
	qemu_plugin_version = dl_iterate_phdr(interface_of, NULL);
}

int qemu_plugin_install(u64 id, const struct machine *machine, int argc, char **argv)
{
	static char buffer[1 << 16];
	u32 size;

	setvbuf(stdout, buffer, _IOFBF, sizeof(buffer));
	receive(&size, sizeof(size));
	receive(changed_code, size);
	receive(&size, sizeof(size));
	receive(settings, size);
	cpus = machine->cpus;
	for (int i = 0; i < argc; i++) {
		footprints |= !strcmp(argv[i], "footprints=on");
		fast_paths |= !strcmp(argv[i], "fastpaths=on");
		if (!strncmp(argv[i], "layout=", strlen("layout="))) {
			monitoring = 1;
			state_prepare(argv[i]);
		}
	}
	lacking = snapshot_prepare();
	if (lacking)
		emit(MESSAGE_LACKING, 0, lacking, strlen(lacking));
	scoreboard = qemu_plugin_scoreboard_new(sizeof(struct counters));
	if (qemu_plugin_version == INTERFACE_WITH_IDS)
		qemu_plugin_register_vcpu_tb_trans_cb(id, on_translate_with_id, NULL);
	else
		qemu_plugin_register_vcpu_tb_trans_cb(id, on_translate, NULL);
	qemu_plugin_register_atexit_cb(id, on_exit_of_qemu, NULL);
	return 0;
}
