// SPDX-License-Identifier: Apache-2.0
/*
 * A QEMU plugin that connects the executor to the host through QEMU's stdin and stdout. The guest's
 * clock stands still while the plugin waits, so a run does not depend on the host's speed. The
 * plugin also reads page tables, counts instructions, and records which kernel code ran. It knows
 * the arm64 architecture, and nothing of Linux.
 */
#define _GNU_SOURCE
#include <link.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "protocol.h"

#include "qemu.h"

enum {
	MAX_BLOCKS = 1 << 19,
	MAX_FRAMES = 24,
	MAX_FD = 64,
	MAX_PTES = 16384,
	MAX_POINTS = 8192,
	BOOT_PERIODS = 40,
	IDLE_BOOT_PERIODS = 6,
	BOOT_PROGRESS_BLOCKS = 200,
	CONTEXTS = 1024,
	CONTEXT_FRAMES = 5,
	POINTS_PER_CONTEXT = 2
};
enum {
	X0,
	FP,
	LR,
	PC,
	TTBR0,
	TTBR1,
	TCR,
	REGISTERS
};
enum {
	PTE_VALID = 1,
	PTE_TABLE = 2,
	PTE_READ_ONLY = 1 << 7
};

#define RAM_BASE 0x40000000UL
#define ADDRESS_MASK ((1UL << 48) - 1)

struct counters {
	/* Instructions since the last message. */
	u64 instructions;
	/* How many more preemption points of the profiled call to look at. */
	u64 points_left;
	u64 ran[MAX_BLOCKS];
};

int qemu_plugin_version;

static u8 *nodes[NODES];
static u64 node_size;
static void *registers[REGISTERS];
static int cpus;
static void *scoreboard;
/* All CPUs share one thread and one clock, so they share the counters too. */
static struct counters *counters;
/* Instructions since the request began. */
static u64 work;
static struct block blocks[MAX_BLOCKS];
static u32 block_count, reported_blocks;
static struct request request;
static struct call calls[MAX_CALLS];
/* One bit for each instruction of a changed line. */
static u8 marks[TEXT_INSTRUCTIONS / 8];
/* The last stays empty. */
static struct setting settings[MAX_SETTINGS + 1];
static int booted;
static int profiled_call;
/* How often the profiled call was in each context. A loop would repeat one many times. */
static u8 visits[CONTEXTS];

static void fail(const char *why)
{
	fprintf(stderr, "pagetwin plugin: %s\n", why);
	_exit(1);
}

static void emit(int type, int index, const void *payload, int size)
{
	int header[] = { type, index, size };

	fwrite(header, sizeof(header), 1, stdout);
	fwrite(payload, size, 1, stdout);
}

/* Ends QEMU when the host is gone. */
static void receive(void *to, size_t size)
{
	if (size && fread(to, size, 1, stdin) != 1)
		_exit(0);
}

static u64 read_register(int which)
{
	static struct array *bytes;

	bytes = bytes ? g_byte_array_set_size(bytes, 0) : g_byte_array_new();
	qemu_plugin_read_register(registers[which], bytes);
	return *(u64 *)bytes->data;
}

static void find_registers(void)
{
	static const char *const names[] = { "x0",        "x29",       "x30",    "pc",
		                             "TTBR0_EL1", "TTBR1_EL1", "TCR_EL1" };
	struct array *all = qemu_plugin_get_registers();
	int found = 0;

	for (unsigned int i = 0; i < all->length; i++) {
		struct register_descriptor *one =
			(void *)(all->data + i * g_array_get_element_size(all));

		for (int which = 0; which < REGISTERS; which++) {
			if (!strcmp(one->name, names[which])) {
				registers[which] = one->handle;
				found |= 1 << which;
			}
		}
	}
	if (found != (1 << REGISTERS) - 1)
		fail("this QEMU does not show the system registers");
}

/* Plugins cannot write to guest memory. Its memfds are open in this process, in the order of the
 * NUMA nodes. */
static void map_memory(void)
{
	int found = 0;

	for (int fd = 0; fd < MAX_FD && found < NODES; fd++) {
		char link[32], name[64] = "";
		struct stat file;

		snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
		if (readlink(link, name, sizeof(name) - 1) < 0 || !strstr(name, "memory-backend") ||
		    fstat(fd, &file))
			continue;
		node_size = file.st_size;
		nodes[found] = mmap(NULL, node_size, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
		found += nodes[found] != MAP_FAILED;
	}
	if (found < NODES)
		fail("cannot map the guest's memory");
}

static void *physical(u64 address)
{
	u64 offset = address - RAM_BASE;

	return offset < NODES * node_size ? nodes[offset / node_size] + offset % node_size : NULL;
}

struct tables {
	u64 root;
	int address_bits;
	int page_bits;
};

static struct tables tables_of(int ttbr)
{
	static const int page_bits[] = { 12, 16, 14, 12 };
	u64 tcr;

	if (!node_size) {
		find_registers();
		map_memory();
	}
	tcr = read_register(TCR);
	return (struct tables){
		/* With 16K pages and 48 address bits, the root has only two entries. */
		.root = read_register(ttbr) & ADDRESS_MASK & -(2 * sizeof(u64)),
		.address_bits = 64 - (tcr >> (ttbr == TTBR0 ? 0 : 16) & 0x3f),
		.page_bits = page_bits[tcr >> 14 & 3],
	};
}

/* The last descriptor on the way to an address, or 0. *shift is the log2 of the size that it
 * covers. */
static u64 walk(const struct tables *tables, u64 address, int *shift)
{
	int index_bits = tables->page_bits - 3;
	u64 table = tables->root;

	address &= ~0UL >> (64 - tables->address_bits);
	*shift = tables->address_bits - 1 -
	         (tables->address_bits - 1 - tables->page_bits) % index_bits;
	for (;; *shift -= index_bits) {
		u64 *entry =
			physical(table + (address >> *shift) % (1 << index_bits) * sizeof(u64));

		if (!entry)
			return 0;
		if (*shift <= tables->page_bits || !(*entry & PTE_VALID) || !(*entry & PTE_TABLE))
			return *entry;
		table = *entry & ADDRESS_MASK & -(1UL << tables->page_bits);
	}
}

static void *translate(const struct tables *tables, u64 address, u64 forbidden_bits)
{
	int shift;
	u64 entry = walk(tables, address, &shift);

	if (!(entry & PTE_VALID) || entry & forbidden_bits)
		return NULL;
	return physical((entry & ADDRESS_MASK & -(1UL << shift)) + address % (1UL << shift));
}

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

static void emit_coverage(void)
{
	static struct block ran[MAX_BLOCKS];
	int count = 0;

	for (u32 i = 0; i < block_count; i++) {
		if (counters->ran[i])
			ran[count++] = blocks[i];
		counters->ran[i] = 0;
	}
	emit(MESSAGE_COVERAGE, 0, ran, count * sizeof(*ran));
	emit(MESSAGE_WORK, 0, &work, sizeof(work));
	work = 0;
}

static void next_request(struct message *message)
{
	booted = 1;
	if (request.type != REQUEST_READ)
		emit_coverage();
	emit(MESSAGE_READY, 0, &message->result, sizeof(message->result));
	fflush(stdout);
	/* The console is on stderr. This tells the host that it has seen all that the request
	 * printed. */
	fputc(END_OF_CONSOLE, stderr);
	receive(&request, sizeof(request));
	receive(calls, request.calls * sizeof(*calls));
	message->request = request;
}

static void on_hypercall(unsigned int cpu, void *unused)
{
	struct tables tables = tables_of(TTBR0);
	u64 address = read_register(X0);
	struct message *message =
		address % sizeof(*message) ? NULL : translate(&tables, address, PTE_READ_ONLY);

	if (!message || message->done)
		return;
	counters->points_left = 0;
	work += counters->instructions;
	counters->instructions = 0;
	if (message->type == MESSAGE_READY) {
		next_request(message);
	} else if (message->type == MESSAGE_FETCH_SETTING) {
		message->setting = settings[message->index % (MAX_SETTINGS + 1)];
	} else if (message->type == MESSAGE_FETCH) {
		message->call = calls[message->index % MAX_CALLS];
	} else if (message->type == MESSAGE_PAGE_TABLES) {
		emit_page_tables(&tables, message);
	} else if (message->type == MESSAGE_BEGIN) {
		profiled_call = message->index;
		counters->points_left = MAX_POINTS;
		memset(visits, 0, sizeof(visits));
	} else if (message->size <= sizeof(message->text)) {
		emit(message->type, message->index, message->text, message->size);
	}
	if (message->type == MESSAGE_RESULT && reported_blocks < block_count) {
		emit(MESSAGE_TRANSLATED, message->index, blocks + reported_blocks,
		     (block_count - reported_blocks) * sizeof(*blocks));
		reported_blocks = block_count;
	}
	if (message->type == MESSAGE_STALL)
		fflush(stdout);
	message->done = 1;
}

/* Appends the kernel's return addresses, by its frame pointers. Returns the new depth. */
static int unwind(u64 *stack, int depth, int max_depth)
{
	struct tables tables = tables_of(TTBR1);
	u64 frame = read_register(FP);
	u64 *record;

	while (depth < max_depth && frame >> 63 && frame % 16 == 0 &&
	       (record = translate(&tables, frame, 0))) {
		frame = record[0];
		stack[depth++] = record[1];
	}
	return depth;
}

/* A boot may take many times as long as a call, but it keeps reaching new code. */
static int boot_goes_on(void)
{
	static int periods, idle_periods;
	static u32 old_blocks;

	idle_periods = block_count - old_blocks < BOOT_PROGRESS_BLOCKS ? idle_periods + 1 : 0;
	old_blocks = block_count;
	return ++periods < BOOT_PERIODS && idle_periods < IDLE_BOOT_PERIODS;
}

/* Reports the kernel stack, and ends QEMU. */
static void on_stall(unsigned int cpu, void *unused)
{
	u64 stack[MAX_FRAMES] = { 0 };
	int depth = unwind(stack, 1, MAX_FRAMES);

	stack[0] = read_register(PC);
	counters->instructions = 0;
	if (!booted && boot_goes_on())
		return;
	emit_coverage();
	emit(MESSAGE_STALL, 0, stack, depth * sizeof(*stack));
	fflush(stdout);
	_exit(0);
}

/* The first marked instruction of a block, or 0. */
static u32 mark_in(const struct block *block)
{
	for (u32 i = block->first; i < block->first + block->count; i++) {
		if (marks[i % TEXT_INSTRUCTIONS / 8] >> i % 8 & 1)
			return i;
	}
	return 0;
}

static void on_point(unsigned int cpu, void *data)
{
	const struct block *block = data;
	struct point point = { counters->instructions, 0, block->first };
	u64 stack[CONTEXT_FRAMES];

	if (!counters->points_left)
		return;
	counters->points_left--;
	point.mark = mark_in(block);
	stack[0] = read_register(LR);
	for (int depth = unwind(stack, 1, CONTEXT_FRAMES); depth; depth--)
		point.context = point.context * 1000003 + stack[depth - 1] / sizeof(u32);
	if (visits[point.context % CONTEXTS] < POINTS_PER_CONTEXT) {
		visits[point.context % CONTEXTS]++;
		emit(MESSAGE_POINT, profiled_call, &point, sizeof(point));
	}
}

/* Whether another thread may find something new after this instruction. Locks are dropped by a
 * store-release, or by an atomic operation with release semantics alone. Only another CPU can
 * look while a spinlock is held, which is when PTEs are exchanged and TLBs invalidated. */
static int opens_window(u32 instruction)
{
	int stlr = (instruction & 0x3ffffc00) == 0x089ffc00;
	int atomic_release = (instruction & 0x3fe00c00) == 0x38600000;
	int swp = (instruction & 0xff20fc00) == 0xf8208000;
	int tlbi = (instruction & 0xfff8f000) == 0xd5088000;

	return stlr || atomic_release || (cpus > 1 && (swp || tlbi));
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

	counters->ran[block - blocks] = 1;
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
static void instrument_inline(void *block, struct block *record, u64 count, int point)
{
	qemu_plugin_register_vcpu_tb_exec_inline_per_vcpu(block, INLINE_ADD, COUNTER(instructions),
	                                                  count);
	qemu_plugin_register_vcpu_tb_exec_cond_cb(block, on_stall, READS_REGISTERS, IF_GREATER,
	                                          COUNTER(instructions), STALL_INSTRUCTIONS, NULL);
	if (record)
		qemu_plugin_register_vcpu_tb_exec_inline_per_vcpu(block, INLINE_STORE,
		                                                  COUNTER(ran[record - blocks]), 1);
	if (point)
		qemu_plugin_register_vcpu_tb_exec_cond_cb(block, on_point, READS_REGISTERS,
		                                          IF_GREATER, COUNTER(points_left), 0,
		                                          record);
}

static void on_translate(void *block, void *unused)
{
	u64 address = qemu_plugin_tb_vaddr(block);
	u32 count = qemu_plugin_tb_n_insns(block);
	struct block *record = NULL;
	int point = 0;

	counters = qemu_plugin_scoreboard_find(scoreboard, 0);
	if (address >> 63) {
		if (block_count == MAX_BLOCKS)
			fail("too many translated blocks");
		record = &blocks[block_count++];
		*record = (struct block){ address / sizeof(u32) % TEXT_INSTRUCTIONS, count };
		point = mark_in(record) != 0;
	}
	for (u32 i = 0; i < count; i++) {
		void *instruction = qemu_plugin_tb_get_insn(block, i);
		u32 word = 0;

		qemu_plugin_insn_data(instruction, &word, sizeof(word));
		if (record)
			point |= opens_window(word);
		else if (word == HYPERCALL)
			qemu_plugin_register_vcpu_insn_exec_cb(instruction, on_hypercall,
			                                       READS_REGISTERS, NULL);
	}
	(cpus == 1 ? instrument_inline : instrument_with_calls)(block, record, count, point);
}

static void on_translate_with_id(u64 id, void *block)
{
	on_translate(block, NULL);
}

static void on_exit_of_qemu(void)
{
	emit_coverage();
	fflush(stdout);
}

/* Goes by the line that --version prints. The first object is the program itself. */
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
	receive(marks, size);
	receive(&size, sizeof(size));
	receive(settings, size);
	cpus = machine->cpus;
	scoreboard = qemu_plugin_scoreboard_new(sizeof(struct counters));
	if (qemu_plugin_version == INTERFACE_WITH_IDS)
		qemu_plugin_register_vcpu_tb_trans_cb(id, on_translate_with_id, NULL);
	else
		qemu_plugin_register_vcpu_tb_trans_cb(id, on_translate, NULL);
	qemu_plugin_register_atexit_cb(id, on_exit_of_qemu, NULL);
	return 0;
}
