// SPDX-License-Identifier: Apache-2.0
/* Snapshots of the guest, restored in place. */

/* Hidden, or a QEMU function with the same name would be called instead. */
#pragma GCC visibility push(hidden)

/* A QEMU that can load modules exports its internals. They are weak, so that any other loads the
 * plugin. */
#define DECLARE_INTERNAL(type, name, suffix) extern __attribute__((weak)) type name suffix;

/* Returns a symbol's size in bytes, or 0 if it is not known. */
u64 size_of_symbol(const void *address);

/* Replaces a function in QEMU's tables of addresses. Returns whether it is in one. */
_Bool redirect(void *from, void *to);

/* Zeroed memory that goes back in time with the guest. Call it once, before the first save. */
void *snapshot_allocate(u64 size);

/* Call this before the guest starts. Returns the name of something that this QEMU lacks, or NULL.
 * The functions below need it to be NULL. */
const char *snapshot_prepare(void);

/* The RAM of a NUMA node. Writes through this mapping are undone by a restore. */
u8 *snapshot_ram(int node);

/* A promise, before the first save: after each save and each restore, a page of RAM is announced
 * before it or its tags are written. Both empty QEMU's TLBs. */
void snapshot_expect_announcements(void);

/* Announces a write to a physical address. Needs snapshot_expect_announcements(). */
void snapshot_announce(u64 address);

/* Gives every granule of RAM this tag. */
void snapshot_fill_tags(int tag);

/* Clears the tags of each page that has others than STALE_TAG. Only after the first save. */
void snapshot_clear_tags(void);

/* Returns the current CPU. A callback's own number may name the CPU that translated it. */
void *running_cpu(void);

/* Lets the next CPU run, before the instruction whose callback returns to host_pc. It does not
 * return, and that callback comes again. */
void pass_turn(void *host_pc);

/* Saves the state before the instruction whose callback returns to host_pc. That instruction then
 * runs again. The initial state is saved first, and once. */
void snapshot_save(int cpu, int snapshot, void *host_pc) __attribute__((noreturn));

/* Works in any callback from translated code. Restoring the initial state drops the saved point. */
void snapshot_restore(int cpu, int snapshot) __attribute__((noreturn));

#pragma GCC visibility pop
