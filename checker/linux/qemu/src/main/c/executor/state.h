// SPDX-License-Identifier: Apache-2.0
/*
 * Everything that the processes of a program write, their stacks included, is in one locked shared
 * mapping of init's. So reclaim in their cgroup takes only the pages under test, and a kernel that
 * corrupts those does not break the executor. The rest of init is locked too, and the root file
 * system is a ramfs. So whatever is in swap after a program has leaked, even if reclaim ignores
 * cgroups.
 */
#pragma once

#include "host.h"
#include "runtime.h"

enum {
	STACK_SIZE = 15 * 1024,
	MAX_PAGE_SIZE = 1 << 16,
	FIRMWARE_SIZE = MAX_PAGE_SIZE,
	ORDERS = 16
};

#define SHARED_ADDRESS 0x500000UL
/* The address of mappings that last for one call, apart from any range under test. */
#define HELPER_PAGES 0x10000000UL
#define BOUNDARY (1UL << 32)
/* The extra size of a wide mapping, and the distance that mremap.far moves it. */
#define WIDE_SIZE (1UL << 32)
#define FAR_DISTANCE (1UL << 34)

struct thread {
	u8 tracee_stack[1024];
	u8 stack[STACK_SIZE - 2 * sizeof(struct message)];
	struct message message;
	struct process *process;
	struct call call;
	int index;
	int tid;
	int go;
	int priority;
	int tracee;
	/* Where its request for the tags of a range has ended, in granules. */
	u64 copied;
	int repeating;
	/* One bit for each detour since its last result, and the first errno that they have hidden.
	 */
	u32 detours;
	int hidden_error;
	/* Where a fault in a memory access continues, and which fault it was. */
	void *recovery[5];
	int accessing;
	int fault;
} __attribute__((aligned(sizeof(struct message))));

struct process {
	struct thread main;
	/* Makes the calls that interrupt another. */
	struct thread racer;
	/* Reads the events of userfaultfd. */
	struct thread handler;
	/* Whether its end is part of the program. */
	int leaving;
	struct resources {
		int uffd;
		int pipe[2];
		int ring;
		/* io_uring knows a buffer by the address that it had when it was registered. */
		u64 pinned;
		u8 *queues;
		struct submission *submission;
		struct ring_layout layout;
		struct guest {
			int vm, vcpu;
			/* The error from creating the guest. */
			int error;
			/* -1 while it has no slot for the range under test. */
			int logging;
			/* The place of the guest's mailbox in the firmware. */
			u64 mailbox;
			const volatile struct guest_exit *exit;
		} guest;
	} own;
};

static struct shared {
	/* The code, page table and mailboxes of the KVM guests. */
	u8 firmware[FIRMWARE_SIZE];
	/* For direct I/O, by the first and by the second thread of a race. Calls that cannot
	 * race use them for tags and stacks. */
	u8 buffers[2][MAX_PAGE_SIZE];
	struct process processes[PROCESSES];
	struct thread init;
	struct request request;
	struct call setup;
	/* The settings in force. Changing one is slow, so they last until a program needs others.
	 */
	struct call settings;
	int anon_orders[ORDERS];
	int shmem_orders[ORDERS];
	int swap_is_on;
	/* One bit for each knob that has its other value. */
	int tuned;
	/* One bit for each knob that the user has set. */
	int pinned_knobs;
	/* One bit for each THP size whose switch the user has set. */
	int pinned_anon_orders, pinned_shmem_orders;
	/* The top byte of each address in the current call. A call that has one is in no race. */
	u64 address_tag;
	u64 base;
	/* The offset in the file of its first page under test. */
	u64 origin;
	/* The size of a page, or of a huge page in a hugetlb program. */
	u64 unit;
	/* The same file with O_DIRECT, if it is on disk. It has the lower number. */
	int direct_file;
	int file;
	int device_was_mapped;
	int second_cgroup_was_made;
	int pressure_ended;
	int has_poisoned;
	/* Whether a handler has unregistered pages of its own accord since the last result. */
	int handler_gave_up;
	int next;
	int ended;
	int completed;
	int race_length;
	int race_done;
	long race_time;
	/* The first thread of a race, and when it is to preempt the second. */
	struct thread *interrupted;
	long resume_time;
} *const shared = (void *)SHARED_ADDRESS;

static u64 page_size;
/* CLOCK_MONOTONIC minus now(). */
static long clock_offset;
static int reclaim_fd, split_fd, source_fd, device_fd, udmabuf_fd, page_flags_fd, page_count_fd;
static int others_reclaim_fd, kvm_fd, consoles_fd;
/* A file with O_DIRECT. It has a page for each buffer. */
static int scratch_fd;
static u64 device_address;
/* A mapping of source_fd, which holds the granule that dma writes, and from the second page on the
 * source of UFFDIO_COPY. */
static u8 *source;

static struct thread *current_thread(void)
{
	struct thread *self;

	asm volatile("mrs %0, tpidr_el0" : "=r"(self));
	return self;
}

/* Tells the host, with the call's result, that this is not the plain answer of one system call. See
 * Detour.java. hidden is the kernel's negative errno if the result will not show it. */
static void note_detour(int detour, long hidden)
{
	struct thread *self = current_thread();

	self->detours |= 1U << detour;
	if (!self->hidden_error)
		self->hidden_error = -status(hidden);
}

/* Like allow(), for an answer to the call itself. */
static long ignore(int error, long result)
{
	if (result == -error)
		note_detour(DETOUR_ERROR_IGNORED, result);
	return allow(error, result);
}

/* For a call whose system call is not made. */
static long answer_for_kernel(long result)
{
	note_detour(DETOUR_NOT_MADE, 0);
	return result;
}

/* Turns a count of bytes into 0 or a negative errno. */
static long status_of_transfer(long done, u64 wanted)
{
	if (done >= 0 && (u64)done < wanted)
		note_detour(DETOUR_SHORT_COUNT, 0);
	return status(done);
}

/* For a request of an access, which reports only whether it has failed. Returns the result. */
static long note_access_error(long result)
{
	if (result < 0)
		note_detour(DETOUR_ACCESS_ERROR, result);
	return result;
}

static void send(struct thread *self, int type, int size)
{
	self->message.type = type;
	self->message.index = self->index;
	self->message.size = size;
	exchange(&self->message);
}

/* Sends a message at which the host may save the guest. With two CPUs that ends this one's turn, so
 * the turn ends here in any case, and a save changes nothing. */
static void offer_snapshot(struct thread *self, int type)
{
	asm volatile("yield");
	send(self, type, 0);
	asm volatile("yield");
}

/* The thread may have ended. */
static void set_priority(struct thread *thread, int priority)
{
	int policy = (priority ? SCHED_FIFO : SCHED_OTHER) | SCHED_RESET_ON_FORK;

	if (thread->priority == priority)
		return;
	thread->priority = priority;
	check(allow(ESRCH, sys(sched_setscheduler, thread->tid, policy, &priority)),
	      "sched_setscheduler", "");
}

static u64 address_of(int page)
{
	return (shared->base + page * shared->unit) | shared->address_tag;
}

static u64 destination_of(const struct call *call)
{
	return (shared->base + call->to * shared->unit) | (u64)call->to_tag << TAG_SHIFT;
}

/* An address for a system call that must ignore its tag. */
static u64 pointer_to(int page)
{
	u64 tag = shared->setup.tagged ? 1 + page % (TAGS - 1) : 0;

	return address_of(page) | tag << TAG_SHIFT;
}

static u64 position_of(int page)
{
	return shared->origin + page * shared->unit;
}

/* The offset of a granule in its page. In a page larger than 4K they are spread from the first
 * granule to the last. */
static u64 granule_offset(int granule)
{
	u64 stride = shared->unit / GRANULE_SIZE / GRANULES;

	return (granule * stride + granule * (stride - 1) / (GRANULES - 1)) * GRANULE_SIZE;
}

/* The offset that a call adds to its data or tag in a granule of its n-th page. */
static int varied(const struct call *call, int page, int granule)
{
	return (call->vary ? page : 0) +
	       (call->vary == ARG_VARY_BY_GRANULE ? granule + granule / TAGS : 0);
}
