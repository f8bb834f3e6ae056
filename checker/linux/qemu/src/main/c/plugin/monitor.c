// SPDX-License-Identifier: Apache-2.0
/*
 * A callback comes after its store, so the old value of an entry is taken from a copy of its table.
 * The tables of an address space are copied when it first runs in user mode, and followed until its
 * root is empty.
 */
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "protocol.h"

#include "guest.h"
#include "host.h"
#include "monitor.h"
#include "qemu.h"
#include "snapshot.h"
#include "state.h"

enum {
	MAX_CPUS = 8,
	MAX_TABLES = 1 << 16,
	COPIES_SIZE = 1 << 28,
	/* Tables are looked up by pieces of RAM of the smallest page size. */
	UNIT_BITS = 12,
	CACHE_SIZE = 8192,
	/* A cached translation is its virtual unit, above the physical one. */
	CACHE_UNIT_BITS = 26,
	/* The bytes that DC ZVA clears on the CPUs that guests get. */
	ZVA_SIZE = 64,
	/* Kernel stacks are at least this large and aligned, and no more of one is used. */
	STACK_BITS = 14,
	TAG_BITS = 8,
	MAX_ERRNO = 4095,
	TCR_ASID_IN_TTBR1 = 1 << 22
};
#define SOFTWARE_DIRTY (1UL << 55)
/* In the lowest bit of the address of a store instruction. */
enum {
	ATOMIC = 1
};

/* Tables are named by their index, and 0 is none. */
struct table {
	u64 address;
	/* The address of the first entry, and the log2 of the size that each entry covers. */
	u64 va;
	u8 shift;
	/* A root table has one bit for each CPU that has run it. */
	u8 cpus;
	u16 asid;
	u16 root;
	/* The next table in this unit (roots can be smaller than a page), or in the free list. */
	u16 next;
	u32 entries;
};

/* All of this is part of the snapshots. */
static struct state {
	u32 used;
	u16 free;
	u16 roots;
	/* The page whose first bytes were cleared last. memset() may stop before its end. */
	u64 clearing;
	/* Whether tags were written since the last EVENT_ORDER. */
	u8 unordered;
	u16 asids[MAX_CPUS];
	u8 switched[MAX_CPUS];
	/* Whether each CPU has changed a valid entry since its last EVENT_UNLOCK. */
	u8 updating[MAX_CPUS];
	/* Each CPU's revoking call, from its SVC until the kernel stack tells its thread. */
	struct event revoking[MAX_CPUS];
	struct table tables[MAX_TABLES];
} *state;
static u8 *copies;
static u16 *first_in_unit;

static u64 units;
static int cpus;
/* The page size and the BBM level are 0 until the first process runs. */
static int page_bits, bbm_level;

static struct event *events;
static u64 event_count, event_room;
/* The first event of each CPU that is updating. */
static u64 update_start[MAX_CPUS];

/* The instruction whose callback is running. Its stack is read when the first event needs it. */
static struct event origin;

void monitor_prepare(u64 ram_size, int cpu_count)
{
	cpus = cpu_count;
	units = ram_size >> UNIT_BITS;
	copies = snapshot_allocate(COPIES_SIZE + sizeof(*state) + units * sizeof(*first_in_unit));
	state = (struct state *)(copies + COPIES_SIZE);
	first_in_unit = (u16 *)(state + 1);
	memset(state->switched, 1, sizeof(state->switched));
}

void monitor_emit(int call)
{
	enum {
		PER_MESSAGE = 1 << 16
	};

	for (u64 done = 0; done < event_count; done += PER_MESSAGE) {
		u64 count = event_count - done < PER_MESSAGE ? event_count - done : PER_MESSAGE;

		emit(MESSAGE_EVENTS, call, events + done, count * sizeof(*events));
	}
	event_count = 0;
	memset(update_start, 0, sizeof(update_start));
}

/* With one thread for all CPUs, QEMU 10.0 tells a callback which CPU has translated its block, not
 * which runs it. So CPUs are numbered by the address of their own data, as they first appear. */
static int current_cpu(void)
{
	static u64 areas[MAX_CPUS];
	static int known;
	u64 area = cpus > 1 ? read_register(TPIDR) : 0;
	int cpu = 0;

	while (cpu < known && areas[cpu] != area)
		cpu++;
	if (cpu == MAX_CPUS)
		fail("found more CPUs than the guest has");
	areas[cpu] = area;
	known += cpu == known;
	return cpu;
}

static u64 current_thread(void)
{
	return (read_register(SP) - 1) >> STACK_BITS;
}

static void begin(u64 pc)
{
	origin = (struct event){ .cpu = current_cpu(),
		                 .bbm_level = bbm_level,
		                 .page_bits = page_bits,
		                 .stack = { pc } };
}

/* A barrier or a return that repeats the last event says nothing new. */
static void record(const struct event *event)
{
	if (event_count && !event->stack[0] &&
	    !memcmp(event, &events[event_count - 1], sizeof(*event)))
		return;
	if (event_count == event_room) {
		event_room = 2 * event_room + 1024;
		events = realloc(events, event_room * sizeof(*events));
		if (!events)
			fail("out of memory for events");
	}
	events[event_count++] = *event;
}

static struct event located(int type)
{
	if (!origin.thread) {
		origin.thread = current_thread();
		origin.stack[1] = read_register(LR);
		unwind(kernel_tables(), origin.stack, 2, EVENT_FRAMES);
	}
	origin.type = type;
	return origin;
}

static u64 *copy_of(const struct table *table)
{
	return (u64 *)(copies + ((u64)(table - state->tables) << page_bits));
}

static u64 unit_of(u64 address)
{
	return (address - RAM_BASE) >> UNIT_BITS;
}

/* The table that has an entry at this physical address, or NULL. */
static struct table *table_at(u64 address)
{
	u16 index = unit_of(address) < units ? first_in_unit[unit_of(address)] : 0;

	for (; index; index = state->tables[index].next) {
		struct table *table = &state->tables[index];

		if (address - table->address < table->entries * sizeof(u64))
			return table;
	}
	return NULL;
}

static int is_link(const struct table *table, u64 descriptor)
{
	return table->shift > page_bits && descriptor & PTE_VALID && descriptor & PTE_TABLE;
}

static u64 output_of(u64 descriptor)
{
	return descriptor & ADDRESS_MASK & -(1UL << page_bits);
}

static u64 va_of(const struct table *table, u64 index)
{
	return table->va + (index << table->shift);
}

static void report_store(const struct table *table, u64 index, u64 was, u64 now, int atomic)
{
	struct event event = located(EVENT_STORE);

	event.shift = table->shift;
	event.asid = state->tables[table->root].asid;
	event.cpus = state->tables[table->root].cpus;
	event.address = va_of(table, index);
	event.was = was;
	event.now = now;
	event.atomic = atomic;
	if (was & PTE_VALID && !state->updating[event.cpu]) {
		state->updating[event.cpu] = 1;
		update_start[event.cpu] = event_count;
	}
	record(&event);
}

static void report_placeholder(const struct table *table, u64 index, u64 now)
{
	struct event event = origin;

	event.type = EVENT_PLACEHOLDER;
	event.thread = current_thread();
	event.shift = table->shift;
	event.asid = state->tables[table->root].asid;
	event.address = va_of(table, index);
	event.now = now;
	record(&event);
}

/* The table below an entry. hugetlb may share one, and it then belongs to the last that linked it.
 */
static struct table *below(const struct table *table, u64 index, u64 descriptor)
{
	struct table *child = is_link(table, descriptor) ? table_at(output_of(descriptor)) : NULL;

	return child && child->root == table->root && child->va == va_of(table, index) &&
	                       child->shift < table->shift
	               ? child
	               : NULL;
}

/* Stops following a table and those below it. With report, their entries count as cleared. */
static void drop(struct table *table, int report)
{
	u64 *contents = physical(table->address);
	u16 self = table - state->tables;

	for (u64 i = 0; i < table->entries; i++) {
		u64 entry = copy_of(table)[i];
		struct table *child = below(table, i, entry);

		if (report && entry & PTE_VALID)
			report_store(table, i, contents[i], 0, /* atomic= */ 1);
		if (child)
			drop(child, report);
	}
	for (u64 at = 0; at < table->entries * sizeof(u64); at += 1 << UNIT_BITS) {
		u16 *link = &first_in_unit[unit_of(table->address + at)];

		while (*link && *link != self)
			link = &state->tables[*link].next;
		*link = *link ? table->next : 0;
	}
	state->roots -= table->root == self;
	table->next = state->free;
	state->free = self;
}

static u16 unused_table(void)
{
	u16 index = state->free;

	if (index)
		state->free = state->tables[index].next;
	else if (++state->used < COPIES_SIZE >> page_bits)
		index = state->used;
	else
		fail("too many page tables");
	return index;
}

static void follow_link(const struct table *table, u64 index, int report);

/* Starts following a table and those below it. With report, their entries count as new. */
static struct table *follow(struct table model, int report)
{
	u64 *contents = physical(model.address);
	struct table *table = table_at(model.address);
	u16 self;

	if (!contents)
		return NULL;
	if (table)
		drop(table, /* report= */ 0);
	self = unused_table();
	table = &state->tables[self];
	*table = model;
	table->root = model.root ?: self;
	state->roots += !model.root;
	table->next = first_in_unit[unit_of(model.address)];
	for (u64 at = 0; at < table->entries * sizeof(u64); at += 1 << UNIT_BITS)
		first_in_unit[unit_of(model.address + at)] = self;
	memcpy(copy_of(table), contents, table->entries * sizeof(u64));
	for (u64 i = 0; i < table->entries; i++) {
		if (report && contents[i] & PTE_VALID)
			report_store(table, i, 0, contents[i], /* atomic= */ 1);
		follow_link(table, i, report);
	}
	return table;
}

static void follow_link(const struct table *table, u64 index, int report)
{
	u64 entry = copy_of(table)[index];
	int index_bits = page_bits - 3;

	if (is_link(table, entry))
		follow((struct table){ .address = output_of(entry),
		                       .va = va_of(table, index),
		                       .shift = table->shift - index_bits,
		                       .root = table->root,
		                       .entries = 1 << index_bits },
		       report);
}

static int is_empty(const struct table *table)
{
	for (u64 i = 0; i < table->entries; i++) {
		if (copy_of(table)[i])
			return 0;
	}
	return 1;
}

/* Reports the entries of a table that was linked twice, as in mremap, and lost its first link. */
static void report_unlinked(const struct table *table, u64 index, u64 link)
{
	const struct table *moved = table_at(output_of(link));
	struct table old = { .va = va_of(table, index),
		             .shift = table->shift - (page_bits - 3),
		             .root = table->root };

	for (u64 i = 0; moved && moved->shift == old.shift && i < moved->entries; i++) {
		u64 entry = copy_of(moved)[i];

		if (entry & PTE_VALID)
			report_store(&old, i, entry, 0, /* atomic= */ 1);
		if (is_link(&old, entry))
			report_unlinked(&old, i, entry);
	}
}

static int is_clean(u64 descriptor)
{
	return descriptor & PTE_VALID && descriptor & PTE_DBM && descriptor & PTE_READ_ONLY;
}

/* Handles a store of this value to a page table entry. */
static void change(u64 address, u64 now, int atomic)
{
	struct table *table = table_at(address);
	u64 index = table ? (address - table->address) / sizeof(u64) : 0;
	u64 was = table ? copy_of(table)[index] : now;
	struct table *child;

	/* Hardware may have made a clean entry dirty since it was copied. */
	if (!table || (was == now && (atomic || !is_clean(now))))
		return;
	copy_of(table)[index] = now;
	state_stored(va_of(table, index), table->shift == page_bits ? was : 0);
	if ((was | now) & PTE_VALID)
		report_store(table, index, was, now, atomic);
	else if (table->shift == page_bits)
		report_placeholder(table, index, now);
	if (is_link(table, was) && is_link(table, now) && output_of(was) == output_of(now))
		return;
	child = below(table, index, was);
	if (child)
		drop(child, /* report= */ 1);
	else if (is_link(table, was))
		report_unlinked(table, index, was);
	follow_link(table, index, /* report= */ 1);
	/* The address space has ended, and its root will be freed. */
	if (!now && table == &state->tables[table->root] && is_empty(table)) {
		struct event event = located(EVENT_END);

		event.asid = table->asid;
		record(&event);
		drop(table, /* report= */ 0);
	}
}

static void report_fill(int type, u64 address, int whole_page)
{
	struct event event = located(type);

	event.address = address;
	event.atomic = whole_page;
	record(&event);
}

/* False only if no table is at this address. A wrong entry of the cache can only be for memory that
 * is mapped a second time, and page tables are not written through such mappings. */
static int may_be_table(u64 va)
{
	static u64 cache[CACHE_SIZE];
	u64 *entry = &cache[(va >> UNIT_BITS) % CACHE_SIZE];
	u64 key = va >> UNIT_BITS << CACHE_UNIT_BITS;
	u64 unit = *entry ^ key;

	if (unit >> CACHE_UNIT_BITS) {
		unit = unit_of(translate(kernel_tables(), va, 0));
		if (unit >= units)
			return 0;
		*entry = key | unit;
	}
	return first_in_unit[unit];
}

/* Bit 55 selects TTBR1. The bits above it may be a tag. */
static int is_kernel_address(u64 va)
{
	return va >> 55 & 1;
}

static int starts_page(u64 va)
{
	return va % (1UL << page_bits) == 0;
}

static __attribute__((noinline)) void access_table(u32 access, u64 va, int atomic)
{
	u64 address = translate(kernel_tables(), va, 0) & -sizeof(u64);
	u64 end = address + (1 << qemu_plugin_mem_size_shift(access));
	struct table *table;

	for (; address < end && (table = table_at(address)); address += sizeof(u64)) {
		u64 *copy = copy_of(table) + (address - table->address) / sizeof(u64);
		u64 now = *(u64 *)physical(address);

		if (qemu_plugin_mem_is_store(access))
			change(address, now, atomic);
		else if (*copy & now & PTE_VALID && output_of(*copy) == output_of(now))
			/* Hardware has set the access flag or the dirty state without a callback.
			 */
			*copy = now;
	}
}

/* An atomic operation comes here after its load, and again after its store. */
static void on_access(unsigned int cpu, u32 access, u64 va, void *data)
{
	if (page_bits && is_kernel_address(va) && may_be_table(va)) {
		begin((u64)data & -sizeof(u32));
		access_table(access, va, (u64)data & ATOMIC);
	}
}

static void on_copy(unsigned int cpu, u32 access, u64 va, void *data)
{
	if (page_bits && starts_page(va)) {
		begin((u64)data & -sizeof(u32));
		report_fill(EVENT_FILL, translate(kernel_tables(), va, 0), /* whole_page= */ 1);
	}
	on_access(cpu, access, va, data);
}

/* Reads a register operand, in a callback that gets its instruction as data. */
static u64 operand(void *word, int lowest_bit)
{
	int number = (u64)word >> lowest_bit & 31;

	return number == ZERO_REGISTER ? 0 : read_register(number);
}

/* data has the low half of the instruction's address above the instruction, since QEMU updates the
 * PC only between blocks. */
static void begin_at(void *data)
{
	begin((read_register(PC) & -(1UL << 32)) | (u64)data >> 32);
}

static int is_dc(u32 word, int op2)
{
	return (word & ~31U) == (0xd50b7400 | op2 << 5);
}

static int clears_data(u32 word)
{
	return is_dc(word, 1) /* ZVA */ || is_dc(word, 4) /* GZVA */;
}

static int writes_all_tags(u32 word)
{
	return is_dc(word, 3) /* GVA */ || is_dc(word, 4) ||
	       (word & 0xff7ffc00) == 0xd9200000 /* STGM */;
}

/* STG, STZG, ST2G and STZ2G. */
static int writes_tag(u32 word)
{
	return (word & 0xff200000) == 0xd9200000 && word & 0xc00;
}

/* Memory callbacks miss DC, and make QEMU 10.0 lose the tags of the others. */
static void on_fill(unsigned int cpu, void *data)
{
	u32 word = (u64)data;
	u64 va = page_bits ? operand(data, word >> 24 == 0xd9 ? 5 : 0) : 0;
	int ends_clearing =
		clears_data(word) && va + ZVA_SIZE == state->clearing + (1UL << page_bits);
	int clears_table = is_kernel_address(va) && clears_data(word) && may_be_table(va);
	int starts_tags = starts_page(va) && (writes_all_tags(word) || writes_tag(word));
	u64 address;

	if (starts_page(va) && clears_data(word))
		state->clearing = va;
	if (!is_kernel_address(va) || !(ends_clearing || clears_table || starts_tags))
		return;
	begin_at(data);
	address = translate(kernel_tables(), va, 0) & -ZVA_SIZE;
	for (u64 at = address; clears_table && at < address + ZVA_SIZE; at += sizeof(u64))
		change(at, 0, /* atomic= */ 0);
	if (ends_clearing) {
		state->clearing = 0;
		report_fill(EVENT_FILL, address, /* whole_page= */ 1);
	}
	if (starts_tags) {
		state->unordered = 1;
		report_fill(EVENT_TAG_FILL, address, writes_all_tags(word));
	}
}

/* A release orders only its own store, but with a later acquire it orders all. So each counts. */
static int orders_stores(u32 word)
{
	return ((word & 0xfffff2ff) == 0xd50332bf /* DMB */ && (word >> 10 & 3) != 1 /* NSH */) ||
	       (word & 0x3f408000) == 0x08008000 /* STLR, STLXR, CASL */ ||
	       (word & 0x3fe08000) == 0x08e08000 /* CASAL */ ||
	       (word & 0x3f600c00) == 0x38600000 /* SWPL, LDADDAL and so on */;
}

static void on_order(unsigned int cpu, void *unused)
{
	if (!state->unordered)
		return;
	state->unordered = 0;
	record(&(struct event){
		.type = EVENT_ORDER, .bbm_level = bbm_level, .page_bits = page_bits });
}

/* STLRB, with which a spinlock is dropped. */
static int unlocks(u32 word)
{
	return (word & 0xfffffc00) == 0x089ffc00;
}

/* Reports which of the new clean entries map a clean folio, now that others may look. */
static void on_unlock(unsigned int cpu, void *unused)
{
	static const u8 none[MAX_CPUS];

	if (!memcmp(state->updating, none, sizeof(none)) || !state->updating[current_cpu()])
		return;
	begin(0);
	state->updating[origin.cpu] = 0;
	origin.thread = current_thread();
	origin.type = EVENT_CLEAN_FOLIO;
	for (u64 i = update_start[origin.cpu], end = event_count; i < end; i++) {
		u64 now = events[i].type == EVENT_STORE ? events[i].now : 0;

		origin.address = output_of(now);
		if (now & PTE_VALID && now & PTE_READ_ONLY && !(now & SOFTWARE_DIRTY) &&
		    state_is_folio_clean(origin.address >> page_bits, page_bits))
			record(&origin);
	}
	origin.type = EVENT_UNLOCK;
	record(&origin);
}

/* The allocator function's arguments are a struct page and an order. */
static void on_allocator(unsigned int cpu, void *data)
{
	struct event event;

	if (!page_bits)
		return;
	begin_at(data);
	event = located(EVENT_RECYCLE);
	event.address = state_frame_of(read_register(X0), page_bits) << page_bits;
	event.now = (u32)read_register(X0 + 1);
	record(&event);
}

static void on_tlbi(unsigned int cpu, void *data)
{
	struct event event;

	if (!page_bits)
		return;
	begin_at(data);
	event = located(EVENT_TLBI);
	event.was = (u32)(u64)data;
	event.now = operand(data, 0);
	record(&event);
}

static void on_dsb(unsigned int cpu, void *data)
{
	if (!page_bits)
		return;
	begin(0);
	origin.type = EVENT_DSB;
	origin.was = (u32)(u64)data;
	record(&origin);
}

static void on_wfi(unsigned int cpu, void *unused)
{
	if (!page_bits || cpus > 1)
		return;
	begin(0);
	origin.type = EVENT_IDLE;
	record(&origin);
}

static void on_ttbr(unsigned int cpu, void *unused)
{
	if (page_bits)
		state->switched[current_cpu()] = 1;
}

static void enter_address_space(int cpu)
{
	struct tables user = tables_of(TTBR0);
	struct table *root;

	page_bits = user.page_bits;
	bbm_level = read_register(MMFR2) >> 52 & 15;
	state->switched[cpu] = 0;
	state->asids[cpu] =
		read_register(read_register(TCR) & TCR_ASID_IN_TTBR1 ? TTBR1 : TTBR0) >> 48;
	root = table_at(user.root)
	               ?: follow((struct table){ .address = user.root,
	                                         .shift = root_shift(&user),
	                                         .entries = 1 << (user.address_bits -
	                                                          root_shift(&user)) },
	                         0);
	if (root) {
		root->asid = state->asids[cpu];
		root->cpus |= 1 << cpu;
	}
}

static int has_every_root(const u64 *roots, int count)
{
	int followed = 0;

	while (count--)
		followed += table_at(roots[count]) != NULL;
	return followed == state->roots;
}

static int is_from_user_mode(void)
{
	enum {
		MODE = 0xf
	};

	return !(read_register(SPSR) & MODE);
}

/* Notes the system calls that take access away from a range. The numbers are Linux's. */
static void on_svc(unsigned int cpu, void *unused)
{
	enum {
		MUNMAP = 215,
		MREMAP = 216,
		MPROTECT = 226,
		MADVISE = 233
	};
	enum {
		WRITE = 2,
		ANY_ACCESS = 7
	};
	enum {
		DONTNEED = 4,
		FREE = 8,
		DONTNEED_LOCKED = 24
	};
	u32 number = read_register(X0 + 8), how = read_register(X0 + 2);
	int reads = number == MUNMAP || number == MREMAP ||
	            (number == MPROTECT && !(how & ANY_ACCESS)) ||
	            (number == MADVISE && (how == DONTNEED || how == DONTNEED_LOCKED));
	int writes = (number == MPROTECT && !(how & WRITE)) || (number == MADVISE && how == FREE);

	if (!page_bits || !(reads || writes))
		return;
	begin(0);
	origin.type = EVENT_REVOKE;
	origin.asid = state->asids[origin.cpu];
	origin.address = read_register(X0) << TAG_BITS >> TAG_BITS;
	/* mremap may leave its range in place, so only the entries that it removes count. */
	origin.now = number == MREMAP ? 0 : read_register(X0 + 1);
	origin.atomic = reads;
	state->revoking[origin.cpu] = origin;
}

/* The handler of a system call or a fault first reads ESR_EL1. */
static void on_syndrome(unsigned int cpu, void *unused)
{
	struct event *call = &state->revoking[page_bits ? current_cpu() : 0];

	if (call->type == EVENT_REVOKE) {
		call->thread = current_thread();
		record(call);
		*call = (struct event){};
	}
	if (state_follows_threads() && is_from_user_mode())
		state_entered(current_thread());
}

static void on_eret(unsigned int cpu, void *unused)
{
	if (!is_from_user_mode())
		return;
	if (state->switched[current_cpu()])
		enter_address_space(current_cpu());
	begin(0);
	origin.type = EVENT_RETURN;
	origin.now = read_register(X0) >= -(u64)MAX_ERRNO;
	origin.asid = state->asids[origin.cpu];
	origin.thread = current_thread();
	record(&origin);
	if (state_follows_threads())
		state_returning(origin.thread, has_every_root);
}

static cpu_callback *callback_for(u32 word)
{
	if (is_tlbi(word))
		return on_tlbi;
	/* A DSB that orders stores. */
	if ((word & 0xfffff2ff) == 0xd503329f)
		return on_dsb;
	if ((word & 0xffffffc0) == 0xd5182000 /* MSR TTBR0_EL1 or TTBR1_EL1 */)
		return on_ttbr;
	if ((word & ~31U) == 0xd5385200 /* MRS ESR_EL1 */)
		return on_syndrome;
	if (unlocks(word))
		return on_unlock;
	if (word == WFI)
		return on_wfi;
	if (word == 0xd69f03e0 /* ERET */)
		return on_eret;
	return clears_data(word) || writes_all_tags(word) || writes_tag(word) ? on_fill : NULL;
}

/* SWP and the other read-modify-write operations, CAS, and STXR. */
static int is_atomic(u32 word)
{
	return (word & 0xff200c00) == 0xf8200000 || (word & 0xffa00000) == 0xc8a00000 ||
	       (word & 0xffc00000) == 0xc8000000;
}

/* STR, STP and STLR. Not STTR, which writes no page table: with a memory callback on it,
 * copy_to_user() in QEMU 10.0 runs past a wrong tag. */
static int is_plain_store(u32 word)
{
	if ((word & 0xffe00c00) == 0xf8000800 /* STTR */)
		return 0;
	return (word & 0xfec00000) == 0xf8000000 || (word & 0xfe400000) == 0xa8000000 ||
	       (word & 0xffe00000) == 0xc8800000;
}

void monitor_instrument_user(void *instruction, u32 word)
{
	if (word == 0xd4000001 /* SVC #0 */)
		qemu_plugin_register_vcpu_insn_exec_cb(instruction, on_svc, READS_REGISTERS, NULL);
}

void monitor_instrument(void *instruction, u64 pc, u32 word)
{
	cpu_callback *callback = callback_for(word);
	int base = word >> 5 & 31;
	int stnp = (word & 0xffc00000) == 0xa8000000;

	if (callback)
		qemu_plugin_register_vcpu_insn_exec_cb(instruction, callback, READS_REGISTERS,
		                                       (void *)(pc << 32 | word));
	if (orders_stores(word))
		qemu_plugin_register_vcpu_insn_exec_cb(instruction, on_order, NO_REGISTERS, NULL);
	if (state_is_allocator_hook(pc))
		qemu_plugin_register_vcpu_insn_exec_cb(instruction, on_allocator, READS_REGISTERS,
		                                       (void *)(pc << 32));
	/* Only accesses of 64 bits or more matter, and none to the stack. */
	if (base == ZERO_REGISTER || base == FP)
		return;
	if (is_atomic(word))
		qemu_plugin_register_vcpu_mem_cb(instruction, on_access, READS_REGISTERS,
		                                 LOADS_AND_STORES, (void *)(pc | ATOMIC));
	else if (is_plain_store(word))
		qemu_plugin_register_vcpu_mem_cb(instruction, stnp ? on_copy : on_access,
		                                 READS_REGISTERS, STORES, (void *)pc);
}
