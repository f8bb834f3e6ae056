// SPDX-License-Identifier: Apache-2.0
/* The guest has one CPU and is in user mode, so no spinlock is held. */
#include <stdlib.h>
#include <string.h>

#include "protocol.h"

#include "guest.h"
#include "host.h"
#include "state.h"

enum {
	MAX_ADDRESSES = 4,
	MAX_FRAMES = 12,
	MAX_SLOTS = 2 * MAX_FRAMES + 1,
	MAX_MAPPINGS = 1024,
	MAX_PMD_TABLES = 1024,
	MAX_TASKS = 1024,
	MAX_NODES = 1 << 16,
	OFFSET_BITS = 48,
	/* Bits of a task's state, as tracing shows them. */
	STOPPED_OR_TRACED = 0xc,
	DEAD = 0x80,
	/* Each pause between readings is longer by so many instructions, so a short program gets
	 * many readings and a long one pays little. */
	PAUSE_GROWTH = 2000,
	/* The low bits of an XArray's entry that points to a node. Small ones are markers. */
	INTERNAL = 2,
	MAX_MARKER = 4096
};

#define CONTIGUOUS (1UL << 52)
#define L(name) layout[LAYOUT_##name]

static u64 layout[LAYOUT_VALUES];
static struct tables kernel, user;

/* The step's first call, and the addresses that it has named so far. */
static int first_call = NO_CALL;
static u64 addresses[MAX_ADDRESSES];
static u64 address_count;
/* If not 0, each frame is the first of a hugetlb page, and stands for all of it. */
static int hugetlb_order;

static struct frame frames[MAX_FRAMES];
static struct slot slots[MAX_SLOTS];
static struct mapping mappings[MAX_MAPPINGS];
static u64 pmd_tables[MAX_PMD_TABLES];
static u64 frame_count, slot_count, mapping_count, pmd_table_count;

/* Whether a kworker may be in the middle of freeing a page. */
static int worker_busy;
static int nodes_left;

/* The folio of each frame. */
static struct folio {
	u64 first, pages;
	/* The references of its other pages, to be taken from its count. */
	long others;
	int mapped_whole;
} folios[MAX_FRAMES];

/* The sampling of a user's program. No snapshot is taken while one runs. */
static struct {
	u64 (*clock)(void);
	u64 due, readings;
	/* A sample of the entries that have changed since the last reading. */
	u64 stores, addresses[MAX_ADDRESSES], old_ptes[MAX_ADDRESSES];
	/* The threads that are in a system call or a fault. */
	int threads;
	struct entrant {
		u64 thread, task;
	} inside[MAX_TASKS];
} program;

void state_prepare(const char *argument)
{
	char *end = strchr(argument, '=');

	for (int i = 0; i < LAYOUT_VALUES && end && *end; i++)
		layout[i] = strtoul(end + 1, &end, 16);
}

/* 0 if nothing is mapped there. */
static u64 peek(u64 address, int size)
{
	void *from = address >> 63 ? physical(translate(&kernel, address, 0)) : NULL;
	u64 value = 0;

	if (from && address % size == 0)
		memcpy(&value, from, size);
	return value;
}

static u64 word(u64 address)
{
	return peek(address, sizeof(u64));
}

static long counter(u64 address)
{
	return (int)peek(address, sizeof(int));
}

static u64 page_of(u64 pfn)
{
	return L(VMEMMAP) +
	       (pfn - ((long)word(L(MEMSTART_ADDR)) >> user.page_bits)) * L(PAGE_BYTES);
}

static u64 head_of(u64 page)
{
	u64 link = word(page + L(PAGE_HEAD));

	return link & 1 ? link - 1 : page;
}

static int has(u64 page, u64 flag)
{
	return word(page) >> flag & 1;
}

static int is_present(u64 descriptor)
{
	return descriptor & PTE_VALID || descriptor & L(PRESENT_INVALID);
}

static u64 pfn_of(u64 descriptor, int shift)
{
	return (descriptor & ADDRESS_MASK & -(1UL << shift)) >> user.page_bits;
}

static u64 swap_entry(u64 type, u64 offset)
{
	return L(SWAP_INFO) && type < L(SWAP_TYPES) ? type << OFFSET_BITS | offset : 0;
}

/* 0 for a migration entry or a marker. */
static u64 swap_entry_in(u64 pte)
{
	return swap_entry(pte >> L(PTE_TYPE_SHIFT) & ((1UL << L(PTE_TYPE_BITS)) - 1),
	                  pte >> L(PTE_OFFSET_SHIFT) & ((1UL << L(PTE_OFFSET_BITS)) - 1));
}

/* Converts a swp_entry_t. */
static u64 swap_entry_of(u64 value)
{
	return swap_entry(value >> L(SWAP_TYPE_SHIFT), value & ((1UL << L(SWAP_TYPE_SHIFT)) - 1));
}

static struct slot *find_slot(u64 entry)
{
	for (struct slot *slot = slots; slot < slots + slot_count; slot++) {
		if (slot->entry == entry)
			return slot;
	}
	return NULL;
}

static void add_slot(u64 entry, u64 limit)
{
	if (entry && !find_slot(entry) && slot_count < limit)
		slots[slot_count++] = (struct slot){ entry };
}

static void sample(const struct tables *tables, u64 address)
{
	int shift;
	u64 entry = walk(tables, address, &shift);
	u64 pfn = pfn_of(entry, shift) + (address % (1UL << shift) >> user.page_bits);

	pfn &= -(1UL << hugetlb_order);
	if (!is_present(entry) && shift == user.page_bits)
		add_slot(swap_entry_in(entry), MAX_FRAMES);
	if (!is_present(entry) || entry & L(SPECIAL) || frame_count == MAX_FRAMES)
		return;
	for (u64 i = 0; i < frame_count; i++) {
		if (frames[i].pfn == pfn)
			return;
	}
	frames[frame_count++] = (struct frame){ pfn };
}

void state_before_call(int call, const struct tables *caller, const struct range *range, int order)
{
	if (!L(INIT_TASK))
		return;
	user = *caller;
	hugetlb_order = order;
	first_call = first_call == NO_CALL ? call : first_call;
	for (int end = 0; end < 2 && address_count < MAX_ADDRESSES; end++) {
		addresses[address_count] =
			range->address + end * (range->size - (1UL << user.page_bits));
		sample(caller, addresses[address_count++]);
	}
}

static int is_named(u64 task, const char *prefix)
{
	for (u64 i = 0; prefix[i]; i++) {
		if (peek(task + L(TASK_NAME) + i, 1) != (u64)prefix[i])
			return 0;
	}
	return 1;
}

/* These kernel threads change user mappings, and can be preempted while they do. */
static int works_on_user_memory(u64 task)
{
	if (counter(task + L(TASK_STATE)) & L(TASK_WAITS))
		return 0;
	worker_busy |= is_named(task, "kworker");
	return is_named(task, "kswapd") || is_named(task, "khugepaged") || is_named(task, "ksmd") ||
	       is_named(task, "kcompactd") || is_named(task, "oom_reaper");
}

/* Finds the root of each address space. Returns their number, or 0 unless the kernel is at rest. */
static int find_roots(u64 *roots)
{
	u64 list = L(INIT_TASK) + L(TASK_LIST);
	int count = 0, tasks = 0;

	worker_busy = 0;
	for (u64 link = word(list); link != list; link = word(link)) {
		u64 task = link - L(TASK_LIST);
		u64 mm = word(task + L(TASK_MM));
		int thread = counter(task + L(TASK_FLAGS)) & L(KERNEL_THREAD);
		int known = 0;

		if (program.clock && !mm && counter(task + L(TASK_STATE)) == DEAD)
			thread = 1;
		/* A process without an address space may still be tearing it down. */
		if (++tasks > MAX_TASKS || (thread ? works_on_user_memory(task) : !mm))
			return 0;
		if (thread)
			continue;
		roots[count] = translate(&kernel, word(mm + L(MM_PGD)), 0);
		while (roots[known] != roots[count])
			known++;
		count += known == count;
	}
	return count;
}

/* Returns 0 if it is no user page, such as the huge zero page or one that a slab has by now. */
static int read_frame(struct frame *frame, struct folio *folio)
{
	u64 page = page_of(frame->pfn), head = head_of(page),
	    mapping = word(head + L(FOLIO_MAPPING));
	u64 index = (page - head) / L(PAGE_BYTES);
	long references = counter(head + L(FOLIO_REFCOUNT));
	int large = has(head, L(PG_HEAD)), anonymous = !!(mapping & L(MAPPING_ANON));
	int cached = has(head, L(PG_SWAPBACKED)) && has(head, L(PG_SWAPCACHE));

	*folio = (struct folio){ frame->pfn - index,
		                 large ? 1UL << peek(head + L(FOLIO_ORDER), 1) : 1 };
	frame->flags = has(page, L(PG_TAGGED)) << FRAME_TAGGED |
	               has(page, L(PG_TAG_LOCK)) << FRAME_TAG_LOCK | !references << FRAME_FREE;
	/* Only the page allocator clears flags. It takes no page of the hugetlb pool, and no
	 * poisoned one. */
	if (!references && (worker_busy || hugetlb_order || word(page) & L(POISON_MASK)))
		frame->flags = 1 << FRAME_FREE;
	if (!references)
		return 1;
	if (hugetlb_order) {
		frame->flags |= anonymous << FRAME_ANONYMOUS;
		frame->flags |= (anonymous && has(head, L(PG_EXCLUSIVE))) << FRAME_EXCLUSIVE;
		frame->mapcount = counter(head + L(FOLIO_ENTIRE_MAPCOUNT)) + 1;
		frame->references = references;
		return mapping && folio->pages == 1UL << hugetlb_order;
	}
	if (!mapping && !large && !cached) {
		frame->flags = 1 << FRAME_OWNERLESS;
		/* A user's program also maps the vDSO and the rings of io_uring. */
		return !program.clock || counter(page + L(PAGE_MAPCOUNT)) < 0;
	}
	if (!mapping || !(has(head, L(PG_LRU)) || has(head, L(PG_SWAPBACKED))))
		return 0;
	frame->flags |= anonymous << FRAME_ANONYMOUS;
	frame->flags |= (anonymous && has(page, L(PG_EXCLUSIVE))) << FRAME_EXCLUSIVE;
	frame->mapcount = counter(page + L(PAGE_MAPCOUNT)) + 1 +
	                  (large ? counter(head + L(FOLIO_ENTIRE_MAPCOUNT)) + 1 : 0);
	/* A large folio does not say which of its pages are pinned. */
	frame->flags |= (!large && references - (long)frame->mapcount >= (long)L(PIN_BIAS))
	                << FRAME_PINNED;
	frame->references = references;
	frame->slot = cached ? swap_entry_of(word(head + L(FOLIO_SWAP)) + index) : 0;
	folio->others = (cached || !anonymous) * (folio->pages - 1) + (cached && !frame->slot);
	add_slot(frame->slot, MAX_SLOTS);
	return 1;
}

static int slot_use(u64 value, u64 count)
{
	if (!value)
		return SLOT_FREE;
	return count ? SLOT_COUNTED : SLOT_CACHED;
}

/* Both readers return 0 if the count is too large for its field. */
static int read_swap_map(struct slot *slot, u64 device, u64 offset)
{
	u64 map = word(device + L(SWAP_MAP)), value = map ? peek(map + offset, 1) : 0;

	slot->count = value & ~L(SWAP_CACHED);
	slot->use = slot_use(value, slot->count);
	if (slot->count == L(SWAP_SHMEM)) {
		slot->use = SLOT_SHMEM;
		slot->count = 1;
	}
	return slot->count <= L(SWAP_COUNT_MAX);
}

static int read_swap_table(struct slot *slot, u64 device, u64 offset)
{
	u64 clusters = word(device + L(CLUSTERS));
	u64 table =
		word(clusters + offset / L(CLUSTER_SLOTS) * L(CLUSTER_BYTES) + L(CLUSTER_TABLE));
	u64 value = word(table + offset % L(CLUSTER_SLOTS) * sizeof(u64));
	int entries = 0;

	slot->count = value >> L(TABLE_COUNT_SHIFT);
	slot->use = slot_use(value, slot->count);
	for (u64 i = 0; i < mapping_count && i < MAX_MAPPINGS; i++)
		entries += mappings[i].slot == slot->entry;
	/* The table does not mark the slots of shmem. While that has any, this may be one. */
	if (slot->count == 1 && !entries && word(L(SHMEM_SWAPLIST)) != L(SHMEM_SWAPLIST))
		slot->use = SLOT_SHMEM;
	return slot->count < L(TABLE_COUNT_MAX);
}

static int read_slot(struct slot *slot)
{
	u64 device = word(L(SWAP_INFO) + (slot->entry >> OFFSET_BITS) * sizeof(u64));
	u64 offset = slot->entry % (1UL << OFFSET_BITS);

	if (offset >= (u32)counter(device + L(SWAP_SLOTS)))
		return 1;
	return (L(SWAP_CACHED) ? read_swap_map : read_swap_table)(slot, device, offset);
}

/* Marks the slots that have saved tags. Any slot may have leaked them, so a free one joins the
 * others. */
static void find_saved_tags(u64 entry, u64 index, int parent_shift)
{
	u64 node = entry - INTERNAL;
	struct slot slot = { swap_entry_of(index) }, *known;

	if (entry % 4 == INTERNAL) {
		int shift = peek(node + L(NODE_SHIFT), 1);
		/* Slabs are physically contiguous. */
		u64 *children = physical(translate(&kernel, node + L(NODE_SLOTS), 0));

		/* The kernel may have corrupted it. */
		if (entry <= MAX_MARKER || !children || shift >= parent_shift || nodes_left-- <= 0)
			return;
		for (u64 i = 0; i < L(NODE_SIZE); i++) {
			if (children[i])
				find_saved_tags(children[i], index + (i << shift), shift);
		}
		return;
	}
	if (!entry || !slot.entry)
		return;
	read_slot(&slot);
	if (slot.use == SLOT_FREE)
		add_slot(slot.entry, MAX_SLOTS);
	known = find_slot(slot.entry);
	if (known)
		known->saved_tags = 1;
}

static void add_mapping(struct mapping mapping)
{
	if (mapping_count++ < MAX_MAPPINGS)
		mappings[mapping_count - 1] = mapping;
}

/* 2 stands for any number but 1. */
static int folios_in_block(u64 pfn, u64 pages)
{
	return 1 + (head_of(page_of(pfn & -pages)) != head_of(page_of(pfn | (pages - 1))));
}

static void visit_present(int process, u64 address, u64 entry, int shift)
{
	u64 first = pfn_of(entry, shift), pages = 1UL << (shift - user.page_bits);
	int contpte = pages == 1 && entry & PTE_VALID && entry & CONTIGUOUS;
	u64 block = contpte ? CONT_PTES(user.page_bits) : pages;

	for (u64 i = 0; i < frame_count && !(entry & L(SPECIAL)); i++) {
		u64 pfn = frames[i].pfn;

		if (pfn - first < pages) {
			folios[i].mapped_whole |= pages > 1;
			add_mapping((struct mapping){
				process, address + ((pfn - first) << user.page_bits), entry, pfn,
				.block_folios = block > 1 ? folios_in_block(pfn, block) : 0 });
		} else if (!hugetlb_order && first - folios[i].first < folios[i].pages) {
			folios[i].others++;
		}
	}
}

/* Processes may share a table of hugetlb PMDs, whose entries then count once. */
static int is_first_visit(u64 table, int shift)
{
	if (!hugetlb_order || shift != 2 * user.page_bits - 3)
		return 1;
	for (u64 i = 0; i < pmd_table_count && i < MAX_PMD_TABLES; i++) {
		if (pmd_tables[i] == table)
			return 0;
	}
	pmd_tables[pmd_table_count++ % MAX_PMD_TABLES] = table;
	return 1;
}

static void visit_table(int process, u64 table, u64 address, int shift, u64 entries)
{
	int index_bits = user.page_bits - 3, leaf = shift == user.page_bits;
	u64 *contents = is_first_visit(table, shift) ? physical(table) : NULL;

	for (u64 i = 0; contents && i < entries; i++) {
		u64 entry = contents[i], va = address + (i << shift);

		if (!entry)
			continue;
		if (!leaf && entry & PTE_VALID && entry & PTE_TABLE)
			visit_table(process, entry & ADDRESS_MASK & -(1UL << user.page_bits), va,
			            shift - index_bits, 1 << index_bits);
		else if (is_present(entry))
			visit_present(process, va, entry, shift);
		else if (leaf && slot_count && find_slot(swap_entry_in(entry)))
			add_mapping((struct mapping){ process, va, entry,
			                              .slot = swap_entry_in(entry),
			                              .exclusive = entry & L(PTE_EXCLUSIVE) });
	}
}

/* Returns 0 if there is too much to report. */
static int read_state(const u64 *roots, int processes)
{
	int shift = root_shift(&user);
	u64 kept = 0;

	for (int i = 0; i < processes; i++) {
		user.root = roots[i];
		for (u64 at = 0; at < address_count; at++)
			sample(&user, addresses[at]);
	}
	for (u64 i = 0; i < frame_count; i++) {
		frames[kept] = frames[i];
		kept += read_frame(&frames[kept], &folios[kept]);
	}
	frame_count = kept;
	nodes_left = MAX_NODES;
	if (L(MTE_PAGES))
		find_saved_tags(word(L(MTE_PAGES) + L(XARRAY_HEAD)), 0, 64);
	for (int i = 0; i < processes && frame_count + slot_count; i++)
		visit_table(i, roots[i], 0, shift, 1UL << (user.address_bits - shift));
	for (u64 i = 0; i < frame_count; i++) {
		struct frame *frame = &frames[i];

		frame->references -= frame->references ? folios[i].others : 0;
		/* A PMD mapping keeps that flag in the folio's first page. */
		if (folios[i].mapped_whole && frame->flags >> FRAME_ANONYMOUS & 1)
			frame->flags = (frame->flags & ~(1 << FRAME_EXCLUSIVE)) |
			               has(page_of(folios[i].first), L(PG_EXCLUSIVE))
			                       << FRAME_EXCLUSIVE;
	}
	for (u64 i = 0; i < slot_count; i++) {
		if (!read_slot(&slots[i]))
			return 0;
	}
	return mapping_count <= MAX_MAPPINGS && pmd_table_count <= MAX_PMD_TABLES;
}

static u8 *append(u8 *end, u64 count, const void *elements, u64 size)
{
	memcpy(end, &count, sizeof(count));
	memcpy(end + sizeof(count), elements, count * size);
	return end + sizeof(count) + count * size;
}

void state_after_step(void)
{
	static u8 message[3 * sizeof(u64) + sizeof(frames) + sizeof(slots) + sizeof(mappings)];
	static u64 roots[MAX_TASKS];
	u8 *end = message;
	int processes;

	if (first_call == NO_CALL)
		return;
	kernel = *kernel_tables();
	processes = find_roots(roots);
	if (processes && read_state(roots, processes)) {
		end = append(end, frame_count, frames, sizeof(*frames));
		end = append(end, slot_count, slots, sizeof(*slots));
		end = append(end, mapping_count, mappings, sizeof(*mappings));
	}
	emit(MESSAGE_STATE, first_call, message, end - message);
	state_forget();
}

void state_follow_threads(u64 (*clock)(void))
{
	program.clock = L(INIT_TASK) ? clock : NULL;
	program.due = program.readings = program.stores = program.threads = 0;
}

int state_follows_threads(void)
{
	return program.clock != NULL;
}

void state_entered(u64 thread)
{
	if (program.threads == MAX_TASKS)
		program.clock = NULL;
	else
		program.inside[program.threads++] =
			(struct entrant){ thread, read_register(SP_EL0) };
}

/* Reservoir sampling, with a hash for a random number. */
void state_stored(u64 va, u64 old_pte)
{
	u64 at = program.stores;

	if (!program.clock)
		return;
	if (program.stores++ >= MAX_ADDRESSES)
		at = ((at + program.readings) * 0x9e3779b97f4a7c15 >> 32) % program.stores;
	if (at < MAX_ADDRESSES) {
		program.addresses[at] = va;
		program.old_ptes[at] = old_pte;
	}
}

/* Returns whether no other thread is in the middle of its work in the kernel. */
static int leave_kernel(u64 thread)
{
	int at_rest = 1;

	for (int i = program.threads; i--;) {
		struct entrant *entrant = &program.inside[i];
		long state =
			entrant->thread == thread ? DEAD : counter(entrant->task + L(TASK_STATE));

		if (state == DEAD)
			*entrant = program.inside[--program.threads];
		else if (!(state & (L(TASK_WAITS) | STOPPED_OR_TRACED)))
			at_rest = 0;
	}
	return at_rest;
}

void state_returning(u64 thread, int (*complete)(const u64 *roots, int count))
{
	static u64 roots[MAX_TASKS];

	kernel = *kernel_tables();
	if (!leave_kernel(thread) || !program.stores || program.clock() < program.due)
		return;
	program.due = program.clock() + ++program.readings * PAUSE_GROWTH;
	/* An address space outlives its process while another thread or the kernel uses it. */
	if (!complete(roots, find_roots(roots)))
		return;
	user = tables_of(TTBR0);
	for (u64 i = 0; i < program.stores && i < MAX_ADDRESSES; i++) {
		addresses[address_count++] = program.addresses[i];
		if (!is_present(program.old_ptes[i]))
			add_slot(swap_entry_in(program.old_ptes[i]), MAX_FRAMES);
	}
	program.stores = 0;
	first_call = program.readings;
	state_after_step();
}

void state_forget(void)
{
	first_call = NO_CALL;
	address_count = frame_count = slot_count = mapping_count = pmd_table_count = 0;
	hugetlb_order = 0;
}

int state_is_allocator_hook(u64 address)
{
	return address == L(__PAGE_TABLE_CHECK_ZERO) && L(PAGE_BYTES);
}

u64 state_frame_of(u64 page, int page_bits)
{
	kernel = *kernel_tables();
	return (page - L(VMEMMAP)) / L(PAGE_BYTES) + ((long)word(L(MEMSTART_ADDR)) >> page_bits);
}

int state_is_folio_clean(u64 pfn, int page_bits)
{
	u64 head;

	if (!L(INIT_TASK))
		return 0;
	kernel = *kernel_tables();
	user.page_bits = page_bits;
	head = head_of(page_of(pfn));
	return word(head + L(FOLIO_MAPPING)) && !has(head, L(PG_DIRTY));
}

enum context state_context(void)
{
	static u64 task;
	static const int *count;
	u64 current = read_register(SP_EL0);

	if (current != task) {
		task = current;
		count = physical(translate(kernel_tables(), task + L(PREEMPT_COUNT), 0));
	}
	/* The entry code runs before the kernel has a current task. */
	if (!count || !(task >> 63) || *count & L(INTERRUPT_MASK))
		return IN_INTERRUPT;
	return *count ? ATOMIC_CONTEXT : PREEMPTIBLE;
}

int state_is_private(u64 address)
{
	static u64 per_cpu, size;

	if (!per_cpu) {
		kernel = *kernel_tables();
		per_cpu = L(__PER_CPU_START) + read_register(TPIDR);
		size = counter(L(PCPU_UNIT_SIZE));
	}
	return address - per_cpu < size || address - read_register(SP_EL0) < L(TASK_BYTES) ||
	       (address ^ (read_register(SP) - 1)) < L(STACK_BYTES);
}
