// SPDX-License-Identifier: Apache-2.0
#include "state.c"

#include "fake.h"

/* Where the fake kernel has its structures. */
#define INIT_TASK (LINEAR + 1 * PAGE)
#define PROCESS (INIT_TASK + 64)
#define THREAD (INIT_TASK + 128)
#define MM (INIT_TASK + 192)
#define ROOT (LINEAR + 2 * PAGE)
#define PAGES (LINEAR + 3 * PAGE)
#define DEVICES (LINEAR + 4 * PAGE)
#define DEVICE (DEVICES + 64)
#define CLUSTER (DEVICES + 128)
#define SHMEM_LIST (DEVICES + 192)
#define XARRAY (DEVICES + 256)
#define TABLE (LINEAR + 5 * PAGE)
#define NODE (LINEAR + 6 * PAGE)

enum {
	PFN = 5,
	TAGGED_BIT = 1,
	ONE_USER = 1 << 8
};

static const struct tables caller = { RAM_BASE + 2 * PAGE, PAGE_BITS + 9, PAGE_BITS };
static int message_size;

void emit(int type, int index, const void *payload, int size)
{
	message_size = size;
}

const struct tables *kernel_tables(void)
{
	return &caller;
}

u64 walk(const struct tables *tables, u64 address, int *shift)
{
	*shift = PAGE_BITS;
	return ((u64 *)physical(tables->root))[address >> PAGE_BITS];
}

static void describe_kernel(void)
{
	static const u64 values[][2] = {
		{ LAYOUT_INIT_TASK, INIT_TASK },  { LAYOUT_TASK_MM, 8 },
		{ LAYOUT_TASK_STATE, 16 },        { LAYOUT_TASK_FLAGS, 24 },
		{ LAYOUT_TASK_NAME, 32 },         { LAYOUT_TASK_WAITS, 1 },
		{ LAYOUT_KERNEL_THREAD, 1 },      { LAYOUT_VMEMMAP, PAGES },
		{ LAYOUT_PAGE_BYTES, 64 },        { LAYOUT_PAGE_HEAD, 8 },
		{ LAYOUT_FOLIO_REFCOUNT, 16 },    { LAYOUT_FOLIO_MAPPING, 24 },
		{ LAYOUT_FOLIO_ORDER, 32 },       { LAYOUT_FOLIO_ENTIRE_MAPCOUNT, 40 },
		{ LAYOUT_PG_TAGGED, TAGGED_BIT }, { LAYOUT_POISON_MASK, 1 << 7 },
		{ LAYOUT_SWAP_INFO, DEVICES },    { LAYOUT_SWAP_TYPES, 1 },
		{ LAYOUT_SWAP_TYPE_SHIFT, 58 },   { LAYOUT_CLUSTERS, 8 },
		{ LAYOUT_CLUSTER_SLOTS, 512 },    { LAYOUT_TABLE_COUNT_SHIFT, 8 },
		{ LAYOUT_TABLE_COUNT_MAX, 15 },   { LAYOUT_SHMEM_SWAPLIST, SHMEM_LIST },
		{ LAYOUT_MTE_PAGES, XARRAY },     { LAYOUT_NODE_SLOTS, 8 },
		{ LAYOUT_NODE_SIZE, 64 },
	};

	for (u64 i = 0; i < sizeof(values) / sizeof(*values); i++)
		layout[values[i][0]] = values[i][1];
}

/* One process, a kernel thread that runs, and a swap device. */
static void boot(const char *thread)
{
	memset(ram, 0, sizeof(ram));
	poke(INIT_TASK, PROCESS);
	poke(PROCESS, THREAD);
	poke(THREAD, INIT_TASK);
	poke(PROCESS + L(TASK_MM), MM);
	poke(MM, ROOT);
	poke(THREAD + L(TASK_FLAGS), L(KERNEL_THREAD));
	strcpy((char *)ram + (THREAD - LINEAR) + L(TASK_NAME), thread);
	poke(DEVICES, DEVICE);
	poke(DEVICE, 512);
	poke(DEVICE + L(CLUSTERS), CLUSTER);
	poke(CLUSTER, TABLE);
	poke(SHMEM_LIST, SHMEM_LIST);
}

/* Makes a call that unmaps PFN, and returns whether the state was read. */
static int step(void)
{
	poke(ROOT, PFN << PAGE_BITS | PTE_VALID);
	state_before_call(1, &caller, &(struct range){ 0, PAGE }, 0);
	poke(ROOT, 0);
	state_after_step();
	return message_size > 0;
}

static void state_is_read_only_at_rest(void)
{
	static const char *const workers[] = { "kswapd0", "khugepaged", "ksmd", "kcompactd1",
		                               "oom_reaper" };

	for (u64 i = 0; i < sizeof(workers) / sizeof(*workers); i++) {
		boot(workers[i]);
		EXPECT(!step());
		poke(THREAD + L(TASK_STATE), L(TASK_WAITS));
		EXPECT(step());
	}
	boot("rcu_preempt");
	EXPECT(step());
	poke(PROCESS + L(TASK_MM), 0);
	EXPECT(!step());
}

static u64 flags_of_tagged_page(const char *thread, int references)
{
	boot(thread);
	poke(page_of(PFN), 1 << TAGGED_BIT);
	poke(page_of(PFN) + L(FOLIO_REFCOUNT), references);
	step();
	return frames[0].flags;
}

static void a_kworker_may_be_about_to_clear_a_free_page(void)
{
	EXPECT(flags_of_tagged_page("rcu_preempt", 0) == (1 << FRAME_FREE | 1 << FRAME_TAGGED));
	EXPECT(flags_of_tagged_page("kworker/0:1", 0) == 1 << FRAME_FREE);
}

static void a_poisoned_page_keeps_its_flags_when_it_is_freed(void)
{
	boot("rcu_preempt");
	poke(page_of(PFN), 1 << TAGGED_BIT | L(POISON_MASK));
	EXPECT(step() && frames[0].flags == 1 << FRAME_FREE);
}

static void a_tail_page_is_as_dirty_as_its_folio(void)
{
	boot("rcu_preempt");
	poke(page_of(PFN) + L(PAGE_HEAD), page_of(4) + 1);
	EXPECT(!state_is_folio_clean(PFN, PAGE_BITS));
	poke(page_of(4) + L(FOLIO_MAPPING), MM);
	EXPECT(state_is_folio_clean(PFN, PAGE_BITS));
	poke(page_of(4), 1 << L(PG_DIRTY));
	EXPECT(!state_is_folio_clean(PFN, PAGE_BITS));
}

static void a_page_without_a_mapping_is_reported(void)
{
	EXPECT(flags_of_tagged_page("rcu_preempt", 1) == 1 << FRAME_OWNERLESS);
}

static void a_slot_without_an_entry_is_shmems_only_if_shmem_has_swapped(void)
{
	struct slot slot = { 3 };

	boot("rcu_preempt");
	poke(TABLE + 3 * sizeof(u64), ONE_USER);
	EXPECT(read_slot(&slot) && slot.use == SLOT_COUNTED);
	poke(SHMEM_LIST, MM);
	EXPECT(read_slot(&slot) && slot.use == SLOT_SHMEM);
	poke(TABLE + 3 * sizeof(u64), 2 * ONE_USER);
	EXPECT(read_slot(&slot) && slot.use == SLOT_COUNTED);
}

static void saved_tags_are_found_in_an_xarray_with_a_cycle(void)
{
	boot("rcu_preempt");
	poke(XARRAY, NODE + INTERNAL);
	poke(NODE + L(NODE_SLOTS), NODE + INTERNAL);
	poke(NODE + L(NODE_SLOTS) + 7 * sizeof(u64), MM);
	EXPECT(step());
	EXPECT(slots[0].entry == 7 && slots[0].saved_tags && slots[0].use == SLOT_FREE);
}

static void a_hugetlb_page_is_one_frame_with_one_mapping(void)
{
	boot("rcu_preempt");
	for (u64 i = 0; i < 4; i++)
		poke(ROOT + i * sizeof(u64), (4 + i) << PAGE_BITS | PTE_VALID);
	state_before_call(1, &caller, &(struct range){ 0, 4 * PAGE }, 2);
	poke(page_of(4), 1 << L(PG_HEAD));
	poke(page_of(4) + L(FOLIO_ORDER), 2);
	poke(page_of(4) + L(FOLIO_REFCOUNT), 1);
	poke(page_of(4) + L(FOLIO_MAPPING), MM);
	EXPECT(read_state(&caller.root, 1) && frame_count == 1 && mapping_count == 1);
	EXPECT(frames[0].mapcount == 1 && frames[0].references == 1);
	EXPECT(is_first_visit(TABLE, PAGE_BITS + 9) && !is_first_visit(TABLE, PAGE_BITS + 9));
	state_forget();
}

static u64 time_now;
static int all_roots;

static u64 clock_now(void)
{
	return time_now;
}

static int has_all_roots(const u64 *roots, int count)
{
	return all_roots;
}

u64 read_register(int reg)
{
	return THREAD;
}

struct tables tables_of(int ttbr)
{
	return caller;
}

static int is_read_at_return(u64 pause)
{
	message_size = 0;
	time_now += pause;
	state_stored(0, 0);
	state_returning(1, has_all_roots);
	return message_size > 0;
}

static void a_users_program_is_read_while_its_other_threads_wait(void)
{
	boot("rcu_preempt");
	state_follow_threads(clock_now);
	EXPECT(!is_read_at_return(0));
	all_roots = 1;
	EXPECT(!is_read_at_return(0));
	EXPECT(is_read_at_return(PAUSE_GROWTH));
	state_entered(2);
	EXPECT(!is_read_at_return(2 * PAUSE_GROWTH));
	poke(THREAD + L(TASK_STATE), L(TASK_WAITS));
	EXPECT(is_read_at_return(0));
}

int main(void)
{
	describe_kernel();
	state_is_read_only_at_rest();
	a_kworker_may_be_about_to_clear_a_free_page();
	a_poisoned_page_keeps_its_flags_when_it_is_freed();
	a_tail_page_is_as_dirty_as_its_folio();
	a_page_without_a_mapping_is_reported();
	a_slot_without_an_entry_is_shmems_only_if_shmem_has_swapped();
	saved_tags_are_found_in_an_xarray_with_a_cycle();
	a_hugetlb_page_is_one_frame_with_one_mapping();
	a_users_program_is_read_while_its_other_threads_wait();
	return failures;
}
