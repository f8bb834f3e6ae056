// SPDX-License-Identifier: Apache-2.0
#include "monitor.c"

#include "fake.h"

#define ROOT (LINEAR + 2 * PAGE)
#define DATA (LINEAR + 8 * PAGE)
#define DC_ZVA_X0 0xd50b7420UL
#define DIRTY (RAM_BASE + 8UL * PAGE | PTE_VALID | PTE_TABLE | PTE_DBM)
#define CLEAN (DIRTY | PTE_READ_ONLY)

static u64 registers[REGISTERS] = { [SP] = LINEAR + RAM_SIZE };

u64 read_register(int reg)
{
	return registers[reg];
}

struct tables tables_of(int ttbr)
{
	return (struct tables){ RAM_BASE + 2 * PAGE, PAGE_BITS + 9, PAGE_BITS };
}

const struct tables *kernel_tables(void)
{
	return NULL;
}

int unwind(const struct tables *tables, u64 *stack, int depth, int max_depth)
{
	return depth;
}

void fail(const char *why)
{
	puts(why);
	exit(1);
}

void *snapshot_allocate(u64 size)
{
	return calloc(size, 1);
}

int state_follows_threads(void)
{
	return 0;
}

void state_entered(u64 thread)
{
}

void state_stored(u64 va, u64 old_pte)
{
}

void state_returning(u64 thread, int (*complete)(const u64 *roots, int count))
{
}

int state_is_folio_clean(u64 pfn, int bits)
{
	return 1;
}

_Bool qemu_plugin_mem_is_store(u32 access)
{
	return access;
}

unsigned int qemu_plugin_mem_size_shift(u32 access)
{
	return 3;
}

/* Returns the number of events. */
static u64 clear(u64 address, u64 size)
{
	event_count = 0;
	for (registers[X0] = address; registers[X0] < address + size; registers[X0] += ZVA_SIZE)
		on_fill(0, (void *)DC_ZVA_X0);
	return event_count;
}

static u64 store(u64 descriptor, u64 atomic)
{
	event_count = 0;
	poke(ROOT, descriptor);
	on_access(0, 1, ROOT, (void *)(LINEAR | atomic));
	return event_count;
}

static void only_a_page_that_is_cleared_whole_is_filled(void)
{
	EXPECT(clear(DATA, PAGE) == 1 && events[0].type == EVENT_FILL);
	EXPECT(clear(DATA + PAGE / 2, PAGE / 2) == 0);
	EXPECT(clear(DATA, PAGE / 2) == 0);
}

static void a_plain_store_of_a_clean_entry_is_reported_though_it_seems_unchanged(void)
{
	EXPECT(store(DIRTY, 0) == 1);
	EXPECT(store(DIRTY, 0) == 0);
	EXPECT(store(CLEAN, ATOMIC) == 1);
	EXPECT(store(CLEAN, ATOMIC) == 0);
	EXPECT(store(CLEAN, 0) == 1 && events[0].was == CLEAN && !events[0].atomic);
}

static void the_first_unlock_after_a_change_reports_clean_folios(void)
{
	on_unlock(0, NULL);
	store(CLEAN | SOFTWARE_DIRTY, ATOMIC);
	on_unlock(0, NULL);
	EXPECT(event_count == 2 && events[1].type == EVENT_UNLOCK);
	store(CLEAN, ATOMIC);
	on_unlock(0, NULL);
	EXPECT(event_count == 3 && events[1].type == EVENT_CLEAN_FOLIO &&
	       events[1].address == output_of(CLEAN));
	event_count = 0;
	on_unlock(0, NULL);
	EXPECT(event_count == 0);
}

/* mremap moves whole tables in this way. */
static void a_table_that_moves_takes_its_entries_from_the_old_place(void)
{
	u64 pmd = RAM_BASE + 10 * PAGE, link = RAM_BASE + 11 * PAGE | PTE_VALID | PTE_TABLE;

	poke(LINEAR + 10 * PAGE, link);
	poke(LINEAR + 11 * PAGE + sizeof(u64), DIRTY);
	follow((struct table){ .address = pmd, .shift = PAGE_BITS + 9, .entries = 512 }, 0);
	change(pmd + sizeof(u64), link, 0);
	event_count = 0;
	change(pmd, 0, 0);
	EXPECT(event_count == 2 && events[1].address == PAGE && events[1].was == DIRTY &&
	       !events[1].now);
}

static void cpus_are_told_apart_by_their_own_data(void)
{
	for (u64 turn = 0; turn < 4; turn++) {
		event_count = 0;
		registers[TPIDR] = turn % 2 * PAGE;
		on_dsb(0, NULL);
		EXPECT(events[0].cpu == turn % 2);
	}
}

static void a_swap_entry_is_reported_when_it_comes_and_goes(void)
{
	event_count = 0;
	change(RAM_BASE + 11 * PAGE, PAGE, 0);
	change(RAM_BASE + 11 * PAGE, 0, 0);
	EXPECT(event_count == 2 && events[1].type == EVENT_PLACEHOLDER && events[0].now &&
	       !events[1].now);
}

static void an_address_space_ends_with_its_last_entry(void)
{
	u64 roots[] = { RAM_BASE + 10 * PAGE, RAM_BASE + 2 * PAGE };

	EXPECT(has_every_root(roots, 2) && !has_every_root(roots, 1));
	EXPECT(store(0, ATOMIC) == 2 && events[1].type == EVENT_END);
	EXPECT(has_every_root(roots, 1));
}

/* Returns the number of events, once another thread has entered the kernel too. */
static u64 system_call(u64 number, u64 third)
{
	event_count = 0;
	registers[X0] = 5UL << 56 | PAGE;
	registers[X0 + 2] = third;
	registers[X0 + 8] = number;
	on_svc(0, NULL);
	on_syndrome(0, NULL);
	registers[SP] -= 1 << STACK_BITS;
	on_syndrome(0, NULL);
	return event_count;
}

static void only_calls_that_revoke_access_are_reported(void)
{
	enum {
		MUNMAP = 215,
		MREMAP = 216,
		MPROTECT = 226,
		MADVISE = 233
	};

	EXPECT(system_call(MUNMAP, 3) == 1 && events[0].atomic && events[0].address == PAGE);
	registers[X0 + 1] = PAGE;
	EXPECT(system_call(MREMAP, 0) == 1 && !events[0].now);
	EXPECT(system_call(MPROTECT, 0) == 1 && events[0].atomic);
	EXPECT(system_call(MPROTECT, 1 /* read */) == 1 && !events[0].atomic);
	EXPECT(system_call(MPROTECT, 3 /* and write */) == 0);
	EXPECT(system_call(MADVISE, 4 /* DONTNEED */) == 1 && events[0].atomic);
	EXPECT(system_call(MADVISE, 8 /* FREE */) == 1 && !events[0].atomic);
	EXPECT(system_call(MADVISE, 20 /* COLD */) == 0);
}

static void only_the_first_barrier_after_tags_is_reported(void)
{
	EXPECT(orders_stores(0xd5033abf /* dmb ishst */) && orders_stores(0xc89ffc01 /* stlr */));
	EXPECT(orders_stores(0xc8e1fc02 /* casal */) && orders_stores(0xf8e13002 /* ldsetal */));
	EXPECT(!orders_stores(0xd50339bf /* dmb ishld */) && !orders_stores(0xc8dffc01 /* ldar */));
	EXPECT(!orders_stores(0xd50336bf /* dmb nshst */) &&
	       !orders_stores(0xf821301f /* stset */));
	registers[X0] = DATA;
	on_fill(0, (void *)0xd9a00000UL /* stgm x0, [x0] */);
	for (u64 turn = 0; turn < 2; turn++) {
		event_count = 0;
		on_order(0, NULL);
		EXPECT(event_count == !turn);
	}
}

int main(void)
{
	monitor_prepare(RAM_SIZE, 2);
	on_eret(0, NULL);
	only_a_page_that_is_cleared_whole_is_filled();
	a_plain_store_of_a_clean_entry_is_reported_though_it_seems_unchanged();
	the_first_unlock_after_a_change_reports_clean_folios();
	a_table_that_moves_takes_its_entries_from_the_old_place();
	cpus_are_told_apart_by_their_own_data();
	a_swap_entry_is_reported_when_it_comes_and_goes();
	an_address_space_ends_with_its_last_entry();
	only_calls_that_revoke_access_are_reported();
	only_the_first_barrier_after_tags_is_reported();
	return failures;
}
