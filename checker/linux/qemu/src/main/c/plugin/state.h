// SPDX-License-Identifier: Apache-2.0
/* Reads a part of Linux's state after each step. GuestState.java describes it. */

#pragma GCC visibility push(hidden)

/* Takes the plugin's argument. Without it, or without a layout in it, nothing is read. */
void state_prepare(const char *argument);

/* Notes the frames and swap slots at the ends of a call's range. order is that of its hugetlb
 * pages, or 0. */
void state_before_call(int call, const struct tables *caller, const struct range *range, int order);

/* Sends the state, if a call has begun since the last time. */
void state_after_step(void);

/* A user's program announces no calls, so its state is read at returns to user space. The clock
 * counts instructions; NULL ends this. */
void state_follow_threads(u64 (*clock)(void));
int state_follows_threads(void);

/* A thread has begun a system call or a fault. */
void state_entered(u64 thread);

/* An entry for this address has changed. old_pte is 0 at upper levels. */
void state_stored(u64 va, u64 old_pte);

/* Sends the state, if one is due and the kernel is at rest. complete tells whether some roots
 * include every address space that has run and still exists. */
void state_returning(u64 thread, int (*complete)(const u64 *roots, int count));

/* Drops the notes of a step that does not end. */
void state_forget(void);

/* Whether every allocation and free of pages calls the function at this address. */
int state_is_allocator_hook(u64 address);

u64 state_frame_of(u64 page, int page_bits);

/* False without a layout, and for a frame that is neither anonymous nor in a file. */
int state_is_folio_clean(u64 pfn, int page_bits);

enum context {
	PREEMPTIBLE,
	ATOMIC_CONTEXT,
	IN_INTERRUPT
};

/* The context of the running kernel code, from its preempt_count. */
enum context state_context(void);

/* Whether no other thread has a use for this address: the stack, the task or per-CPU data. */
int state_is_private(u64 address);

#pragma GCC visibility pop
