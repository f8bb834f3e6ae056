// SPDX-License-Identifier: Apache-2.0
/* The calls of a program. Each returns 0, the number that it has read, or a negative errno. */
#pragma once

#include "access.h"
#include "image.h"
#include "kvm.h"
#include "mte.h"
#include "observe.h"
#include "state.h"
#include "system.h"

#define KSWAPD_TIME (1500 * MICROSECOND)
#define KSWAPD_RETRY_TIME (20 * MILLISECOND)
/* The most base pages for which inspect reads an entry each. */
#define INSPECTED_PAGES 512

static const u8 advice[CALL_TYPES] = {
	[CALL_DONTNEED] = MADV_DONTNEED,
	[CALL_DONTNEED_LOCKED] = MADV_DONTNEED_LOCKED,
	[CALL_FREE] = MADV_FREE,
	[CALL_DONTFORK] = MADV_DONTFORK,
	[CALL_DOFORK] = MADV_DOFORK,
	[CALL_WIPEONFORK] = MADV_WIPEONFORK,
	[CALL_KEEPONFORK] = MADV_KEEPONFORK,
	[CALL_GUARD_INSTALL] = MADV_GUARD_INSTALL,
	[CALL_GUARD_REMOVE] = MADV_GUARD_REMOVE,
	[CALL_REMOVE] = MADV_REMOVE,
	[CALL_PAGEOUT] = MADV_PAGEOUT,
	[CALL_COLD] = MADV_COLD,
	[CALL_WILLNEED] = MADV_WILLNEED,
	[CALL_POPULATE_READ] = MADV_POPULATE_READ,
	[CALL_POPULATE_WRITE] = MADV_POPULATE_WRITE,
	[CALL_HUGEPAGE] = MADV_HUGEPAGE,
	[CALL_NOHUGEPAGE] = MADV_NOHUGEPAGE,
	[CALL_UNMERGEABLE] = MADV_UNMERGEABLE,
	[CALL_COLLAPSE] = MADV_COLLAPSE,
	[CALL_SOFT_OFFLINE] = MADV_SOFT_OFFLINE,
};

static int protection(const struct call *call)
{
	static const int bits[] = { [ARG_PROT_RW] = PROT_READ | PROT_WRITE,
		                    [ARG_PROT_RO] = PROT_READ,
		                    [ARG_PROT_NONE] = 0,
		                    [ARG_PROT_RX] = PROT_READ | PROT_EXEC };

	return bits[call->prot] | (call->mte ? PROT_MTE : 0) |
	       (shared->setup.file == ARG_FILE_TEXT ? PROT_EXEC : 0);
}

static long do_mmap(const struct call *call)
{
	static const int kinds[] = {
		[ARG_MAP_ANON] = MAP_PRIVATE | MAP_ANONYMOUS,
		[ARG_MAP_SHARED] = MAP_SHARED,
		[ARG_MAP_PRIVATE] = MAP_PRIVATE,
		[ARG_MAP_DROPPABLE] = MAP_DROPPABLE | MAP_ANONYMOUS,
	};
	u64 flags = MAP_FIXED | kinds[call->map] | (call->populate ? MAP_POPULATE : 0) |
	            (call->noreserve || call->wide ? MAP_NORESERVE : 0) |
	            (call->growsdown ? MAP_GROWSDOWN : 0);
	u64 size = call->len * shared->unit;
	u64 offset = call->off * shared->unit;

	if (shared->setup.hugetlb)
		flags |= MAP_HUGETLB | huge_flag();
	shared->device_was_mapped |= call->device;
	if (call->device)
		return status(sys(mmap, address_of(call->va), size, protection(call), flags,
		                  device_fd, device_address + offset));
	offset = call->beyond ? MAX_FILE_SIZE & -shared->unit : position_of(call->off);
	return status(sys(mmap, address_of(call->va), size + call->wide * WIDE_SIZE,
	                  protection(call), flags, shared->file,
	                  flags & MAP_ANONYMOUS ? 0 : offset));
}

/* Reads a number of kB, and returns it in pages. */
static long read_pages(const char *path, const char *key)
{
	long kilobytes = read_number(path, key);

	return status(kilobytes) ?: kilobytes * 1024 / (long)page_size;
}

static long do_munmap_all(void)
{
	long result = sys(munmap, BOUNDARY / 2, 2 * FAR_DISTANCE)
	                      ?: sys(munmap, shared->base, shared->setup.pages * shared->unit);
	long huge = shared->setup.hugetlb ? read_number("/proc/self/status", "HugetlbPages:") : 0;
	long locked = read_number("/proc/self/status", "VmLck:");

	return result ?: status(huge) ?: status(locked) ?: huge + locked;
}

/* Does nothing unless the pages and their wide tail are one VMA. A move that also shrinks makes
 * every kernel insist on that. */
static long do_mremap_far(const struct call *call, u64 address)
{
	u64 size = address_of(shared->setup.pages) + WIDE_SIZE - address;
	u64 far = address_of(call->off) + FAR_DISTANCE;
	int flags = MREMAP_MAYMOVE | MREMAP_FIXED;
	long result = sys(mremap, address, size + shared->unit, size, flags, far);

	if (result == -EFAULT)
		return ignore(EFAULT, result);
	return status(result) ?: status(sys(mremap, far, size, size, flags, address));
}

/* Uses no stack, so that many children can have the same. */
void idle(void *unused);
asm(".text\n"
    ".globl idle\n"
    "idle:	mov x0, 0\n"
    "	mov x1, 0\n"
    "	mov x2, 0\n"
    "	mov x3, 0\n"
    "	mov x8, 73 /* ppoll */\n"
    "	svc 0\n"
    "	b idle\n");

static void end_child(int pid)
{
	if (!checked_sys(kill, pid, SIGKILL))
		wait_for(pid);
}

static long do_fork_idle(struct thread *self)
{
	int children[self->call.count];
	int count = 0;

	while (count < self->call.count &&
	       (children[count] = spawn(CLONE_FILES | SIGCHLD, self->stack, idle, NULL)) > 0)
		count++;
	for (int i = count - 1; i >= 0; i--)
		end_child(children[i]);
	return count < self->call.count ? children[count] : 0;
}

/* Most kernels move one VMA at a time, and where VMAs end is their choice. So a refused range is
 * moved in halves. grow is negative for a range that shrinks. */
static long move_range(struct thread *self, u64 from, u64 to, int pages, int grow)
{
	const struct call *call = &self->call;
	int flags = (call->to == call->va ? 0 : MREMAP_MAYMOVE | MREMAP_FIXED) |
	            (call->dontunmap ? MREMAP_DONTUNMAP : 0);
	long result =
		sys(mremap, from, pages * shared->unit, (pages + grow) * shared->unit, flags, to);
	u64 half = pages / 2 * shared->unit;

	if (result != -EFAULT)
		return status(result);
	/* The attempt that failed may have moved this page already. */
	if (pages == 1)
		return self->repeating ? ignore(EFAULT, result) : result;
	note_detour(DETOUR_MOVED_IN_PARTS, result);
	if (grow < 0)
		return sys(munmap, from + (pages + grow) * shared->unit, -grow * shared->unit)
		               ?: move_range(self, from, to, pages + grow, 0);
	return move_range(self, from, to, pages / 2, 0)
	               ?: move_range(self, from + half, to + half, pages - pages / 2, grow);
}

static long do_mremap(struct thread *self)
{
	const struct call *call = &self->call;
	u64 from = pointer_to(call->va);
	u64 to = destination_of(call);
	u64 temporary = address_of(call->va) + FAR_DISTANCE;

	if (call->to == call->va || __builtin_abs(call->to - call->va) >= call->len)
		return move_range(self, from, to, call->len, call->grow - call->shrink);
	note_detour(DETOUR_MOVED_TWICE, 0);
	return move_range(self, from, temporary, call->len, 0)
	               ?: move_range(self, temporary, to, call->len, call->grow - call->shrink);
}

static long do_migrate(const struct call *call)
{
	enum {
		BATCH = 32,
		NODE_BITS = 3
	};
	u64 to = 1 << call->node;
	u64 from = 1 << !call->node;
	u64 pages[BATCH];
	int nodes[BATCH], results[BATCH];
	int flags = call->move == ARG_MOVE_ALL ? MPOL_MF_MOVE_ALL : MPOL_MF_MOVE;
	int count = call->len < BATCH ? call->len : BATCH;
	long result;

	if (call->via == ARG_VIA_MBIND)
		return sys(mbind, pointer_to(call->va), call->len * shared->unit, MPOL_PREFERRED,
		           &to, NODE_BITS, flags);
	if (call->via == ARG_VIA_MIGRATE_PAGES)
		return sys(migrate_pages, 0, NODE_BITS, &from, &to);
	for (int i = 0; i < count; i++) {
		pages[i] = pointer_to(call->va + i * call->len / count);
		nodes[i] = call->node;
		results[i] = 0;
	}
	result = sys(move_pages, 0, count, pages, nodes, results, flags);
	if (count < call->len)
		note_detour(DETOUR_SAMPLED, 0);
	/* The kernel may decline any page. observe reports where each one is. */
	for (int i = 0; i < count; i++) {
		if (results[i] < 0)
			note_detour(DETOUR_PAGE_DECLINED, results[i]);
	}
	return result;
}

/* Returns the number of entries that were read. */
static long read_pagemap(u64 address, u64 pages)
{
	u64 entries[INSPECTED_PAGES];
	int fd = open(PAGEMAP, O_RDONLY);
	long size = status(fd)
	                    ?: sys(pread, fd, entries, pages * sizeof(*entries),
	                           address / page_size * sizeof(*entries));

	sys(close, fd);
	return status(size) ?: size / (long)sizeof(*entries);
}

static long count_present(u64 address, u64 size)
{
	enum {
		ALL_CATEGORIES = 0x7f,
		REGIONS = 170
	};
	struct page_region regions[REGIONS];
	struct page_scan scan = { .size = sizeof(scan),
		                  .start = address,
		                  .end = address + size,
		                  .regions = regions,
		                  .capacity = REGIONS,
		                  .returned = ALL_CATEGORIES };
	int fd = open(PAGEMAP, O_RDONLY);
	long found = status(fd) ?: sys(ioctl, fd, PAGEMAP_SCAN, &scan), pages = 0;

	sys(close, fd);
	if (found == REGIONS && scan.walk_end < scan.end)
		note_detour(DETOUR_PART_OF_RANGE, 0);
	for (int i = 0; i < found; i++) {
		if (regions[i].categories & PAGE_IS_PRESENT)
			pages += (regions[i].end - regions[i].start) / page_size;
	}
	return status(found) ?: pages;
}

static long count_resident(u64 address, u64 pages)
{
	u8 resident[INSPECTED_PAGES];
	long result = sys(mincore, address, pages * page_size, resident);

	for (u64 i = 0; i < pages && result >= 0; i++)
		result += resident[i] & 1;
	return result;
}

/* Returns the page's node as a mask, which is empty for a hole or the zero page. */
static long find_node(u64 address)
{
	int node;
	long result = sys(move_pages, sys(getpid, 0), 1, &address, NULL, &node);

	return result ?: node < 0 ? ignore(ENOENT, ignore(EFAULT, node)) : 1 << node;
}

/* Returns the number of pages in the file's next extent of data. */
static long measure_extent(u64 position)
{
	long start = sys(lseek, shared->file, position, SEEK_DATA);
	long end = status(start) ?: sys(lseek, shared->file, start, SEEK_HOLE);

	return status(end) ?: (end - start) / (long)page_size;
}

static long count_swap_devices(void)
{
	char text[1024];
	int fd = open("/proc/swaps", O_RDONLY), lines = 0;
	long size = status(fd) ?: sys(read, fd, text, sizeof(text));

	sys(close, fd);
	/* Each line but the heading starts with a path. */
	for (int at = 1; at < size; at++)
		lines += text[at - 1] == '\n' && text[at] == '/';
	return status(size) ?: lines;
}

static u64 inspected_pages(u64 size)
{
	if (size / page_size <= INSPECTED_PAGES)
		return size / page_size;
	note_detour(DETOUR_PART_OF_RANGE, 0);
	return INSPECTED_PAGES;
}

static __attribute__((noinline)) long do_inspect(const struct call *call, u64 address, u64 size)
{
	struct range in_file = { position_of(call->va), size };
	struct cache_statistics cache;
	int node;

	switch (call->walk) {
	case ARG_WALK_MINCORE:
		return count_resident(address, inspected_pages(size));
	case ARG_WALK_CLEAR_REFS:
		return echo("/proc/self/clear_refs", "1");
	case ARG_WALK_SMAPS:
		return read_pages("/proc/self/smaps_rollup", "Rss:");
	case ARG_WALK_NUMA_MAPS:
		return read_number("/proc/self/numa_maps", "mapped=");
	case ARG_WALK_MOVE_PAGES:
		return find_node(address);
	case ARG_WALK_GET_MEMPOLICY:
		return sys(get_mempolicy, &node, NULL, 0, address, MPOL_F_NODE | MPOL_F_ADDR)
		               ?: node;
	case ARG_WALK_FUTEX:
		return sys(futex, address, FUTEX_WAKE, 1);
	case ARG_WALK_MSYNC:
		return sys(msync, address, size, MS_SYNC);
	case ARG_WALK_LSEEK:
		return measure_extent(in_file.address);
	case ARG_WALK_CACHESTAT:
		return sys(cachestat, shared->file, &in_file, &cache) ?: cache.cached;
	case ARG_WALK_SWAPS:
		return count_swap_devices();
	case ARG_WALK_PAGEMAP_SCAN:
		return count_present(address, size);
	default:
		return read_pagemap(address, inspected_pages(size));
	}
}

/* Reclaim chooses a list by these counts. With stale ones it overlooks new pages. */
static void refresh_lru_sizes(void)
{
	flush(VM "stat_refresh");
	checked_number("/cgroup/memory.stat", "");
}

/* memory.reclaim retries for millions of instructions when it cannot get its amount. A signal ends
 * that. */
static long do_reclaim(int fd, u64 size, long longer)
{
	int timer = signal_later(SIGALRM, 0, 100 * MICROSECOND + 5 * size + longer);
	long result = status(timer) ?: print(fd, "%dK", (int)(size >> 10));

	if (timer >= 0)
		checked_sys(timer_delete, timer);
	if (result != -EINTR && result != -EAGAIN)
		return result;
	note_detour(DETOUR_RECLAIMED_LESS, result);
	return 0;
}

static long reclaim_in_cgroups(u64 size, long longer)
{
	long result =
		shared->second_cgroup_was_made ? do_reclaim(others_reclaim_fd, size, longer) : 0;

	return do_reclaim(reclaim_fd, size, longer) ?: result;
}

/* The kernel adds up a cgroup's statistics only after some dozens of events on a CPU. Faults on the
 * zero page are events that change no list. */
static void make_statistics_due(void)
{
	enum {
		FAULTS = 256
	};
	u64 size = FAULTS * page_size;
	long pages = sys(mmap, HELPER_PAGES, size, PROT_READ,
	                 MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED | MAP_POPULATE, -1);

	if (!check(status(pages), "mmap of", "zero pages"))
		checked_sys(munmap, pages, size);
}

static int has_evictable_pages(void)
{
	static const char *const lists[] = { "\ninactive_anon", "\nactive_anon", "\ninactive_file",
		                             "\nactive_file" };

	for (int i = 0; i < ARRAY_SIZE(lists); i++) {
		if (checked_number(CGROUP "memory.stat", lists[i]))
			return 1;
	}
	return shared->second_cgroup_was_made;
}

/* A page that was used twice goes to the active list. Reclaim ages that list only after it has seen
 * the inactive one shrink. So a settled run that has the time reclaims again with fresh counts. A
 * page can need a round each to stop being lazyfree, to age twice, to be written, and to be freed.
 */
static long do_reclaim_call(const struct call *call, u64 size)
{
	int rounds = shared->setup.settled && call->wait ? 5 : 1;
	long result = reclaim_in_cgroups(size, call->wait * MICROSECOND);

	while (--rounds && !result) {
		settle_between_calls();
		make_statistics_due();
		refresh_lru_sizes();
		if (!has_evictable_pages())
			break;
		note_detour(DETOUR_RECLAIMED_AGAIN, 0);
		result = reclaim_in_cgroups(size, call->wait * MICROSECOND);
	}
	return result;
}

/* Returns a field of a node's meminfo, in kB. */
static long node_memory(int node, const char *key)
{
	char path[TEXT_SIZE];

	format(path, "/sys/devices/system/node/node%d/meminfo", node);
	return read_number(path, key);
}

enum {
	PER_MILLION = 1000000,
	HIGHEST_NICE = -20
};

/* How much of a node's memory is free, in millionths, after so many more pages were taken. */
static long free_share(int node, int taken)
{
	long total = node_memory(node, "MemTotal:");

	return total > 0 ? (node_memory(node, "MemFree:") - taken * (long)(page_size >> 10)) *
	                           PER_MILLION / total
	                 : 0;
}

/* Each node's minimum becomes this share of its memory. */
static long set_minimum(long share)
{
	return share ? echo(VM "min_free_kbytes", "%d",
	                    (int)(read_number("/proc/meminfo", "MemTotal:") * share / PER_MILLION))
	             : -ENOENT;
}

/* Raises the watermarks until every node is below its low one, which is a quarter above the
 * minimum. The emptier node stays above that minimum, so no allocation ends in an OOM kill. */
static long raise_watermarks(void)
{
	long first = free_share(0, 0), second = free_share(1, 0);

	return set_minimum((first > second ? first : second) * 9 / 10);
}

/* A page fault wakes kswapd. It cannot reach its goal, so it runs until the pressure ends. */
static long run_kswapd(long duration)
{
	long pages = sys(mmap, 0, page_size, PROT_READ | PROT_WRITE,
	                 MAP_PRIVATE | MAP_ANONYMOUS | MAP_POPULATE, -1);

	if (pages < 0)
		return pages;
	checked_sys(munmap, pages, page_size);
	sleep(0, duration);
	return 0;
}

static long do_kswapd(const struct call *call)
{
	long usual = read_number(VM "min_free_kbytes", "");
	long result = status(usual) ?: raise_watermarks();

	if (result)
		return result;
	result = run_kswapd(KSWAPD_TIME + call->wait * MICROSECOND);
	checked_echo(VM "min_free_kbytes", "%d", (int)usual);
	return result;
}

/* Puts the first node below its minimum, and keeps the second above for everybody else. The
 * per-CPU lists would make up for a smaller deficit. With a larger one, reclaim is throttled. */
static long starve_first_node(void)
{
	long wanted = free_share(0, 0) * 3 / 2, most = free_share(1, 0) * 19 / 20;

	return set_minimum(wanted < most ? wanted : most);
}

/* Unlike a page fault, a new hugetlb page fails cleanly if reclaim cannot make room for it. */
static long allocate_on_first_node(int attempts)
{
	char path[TEXT_SIZE];
	long pages, result;

	format(path, "/sys/devices/system/node/node0/hugepages/hugepages-%dkB/nr_hugepages",
	       (int)(page_size * CONT_PTES(__builtin_ctzl(page_size)) >> 10));
	pages = read_number(path, "");
	result = status(pages);
	for (int i = 0; i < attempts && !result; i++)
		result = echo(path, "%d", (int)pages + 1);
	return result ?: echo(path, "%d", (int)pages);
}

/* With MGLRU, memory.low only delays kswapd, and the scheduler decides who gets the pages. But a
 * kswapd that keeps failing gives up on its node, until direct reclaim succeeds there. */
static long make_kswapd_give_up(void)
{
	long result;

	checked_echo(CGROUP "memory.min", "max");
	result = allocate_on_first_node(1);
	sleep(0, KSWAPD_RETRY_TIME);
	checked_echo(CGROUP "memory.min", "0");
	return result;
}

static long do_direct_reclaim(struct thread *self)
{
	/* Each reclaims about 32 pages, and the metadata of file systems comes first. */
	const int attempts = 5;
	char path[TEXT_SIZE];
	int swap_file = checked_open(swap_path(path, ARG_SWAP_FILE), O_RDONLY);
	int priority = self->priority, mglru = keeps_mglru || shared->settings.mglru;
	long usual = read_number(VM "min_free_kbytes", ""), result;

	/* Reclaim would take this page cache in place of the pages under test. */
	checked_sys(fadvise, swap_file, 0, 0, FADV_DONTNEED);
	sys(close, swap_file);
	/* This keeps kswapd from doing the work. Direct reclaim overrides it as a last resort. */
	checked_echo(CGROUP "memory.low", "max");
	/* A real-time thread would get the reserves. */
	set_priority(self, 0);
	drain_lru_batches();
	refresh_lru_sizes();
	result = status(usual) ?: starve_first_node();
	if (mglru) {
		result = result ?: make_kswapd_give_up();
		/* kswapd returns after our first success, and should get few of the other pages. */
		checked_sys(setpriority, 0, 0, HIGHEST_NICE);
	}
	result = result ?: allocate_on_first_node(attempts);
	if (mglru)
		checked_sys(setpriority, 0, 0, 0);
	checked_echo(VM "min_free_kbytes", "%d", (int)usual);
	set_priority(self, priority);
	checked_echo(CGROUP "memory.low", "0");
	return result;
}

enum {
	HOG_TIME = 60 * MILLISECOND,
	HOG_ROUNDS = 3,
	HOG_PAGES = 128,
	/* The pages that must be reclaimed before the hog gets another. */
	HOG_DEFICIT = 16
};

/* The hog stays on the fuller node, so that all others can still allocate. The first rounds under
 * pressure may get by with the per-CPU lists and the page cache. */
static void be_hog(void *unused)
{
	int node = free_share(1, 0) < free_share(0, 0);
	u64 nodes = 1 << node, part = HOG_PAGES * page_size, size = HOG_ROUNDS * part;
	long start =
		checked_sys(mmap, 0, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1);

	checked_echo("/proc/self/oom_score_adj", "1000");
	/* Otherwise kswapd would do all the work. A real-time thread would get the reserves. */
	checked_sys(setpriority, 0, 0, HIGHEST_NICE);
	checked_sys(mbind, start, size, MPOL_BIND, &nodes, NODES + 1);
	/* A kernel without THP refuses this advice. */
	(void)sys(madvise, start, size, MADV_NOHUGEPAGE);
	for (int round = 0; round < HOG_ROUNDS; round++) {
		if (round && !shared->pressure_ended) {
			refresh_lru_sizes();
			check(set_minimum(free_share(node, -HOG_DEFICIT)), "write to",
			      VM "min_free_kbytes");
		}
		checked_sys(madvise, start + round * part, part, MADV_POPULATE_WRITE);
	}
	sys(exit_group, unused);
}

/* A child faults on a node that is below its minimum, and has pages that the kernel can swap out.
 * With little swap the kernel is entitled to kill it, and so nothing is done. kswapd spins while
 * the child sleeps, which would look like a stall if the pressure had no end. */
static long do_memory_hog(struct thread *self)
{
	long usual = read_number(VM "min_free_kbytes", "");
	int wait_status = 0, timer;
	long child, waited;

	if (read_number("/proc/meminfo", "SwapFree:") < 4 * HOG_PAGES * (long)(page_size >> 10))
		return answer_for_kernel(-ENOSPC);
	shared->pressure_ended = 0;
	child = status(usual)
	                ?: spawn(CLONE_FILES | SIGCHLD,
	                         shared->buffers[is_racer(self)] + MAX_PAGE_SIZE, be_hog, NULL);
	if (child < 0)
		return child;
	timer = check(signal_later(SIGALRM, 0, HOG_TIME), "timer", "");
	while ((waited = sys(wait4, child, &wait_status)) == -EINTR) {
		shared->pressure_ended = 1;
		checked_echo(VM "min_free_kbytes", "%d", (int)usual);
	}
	checked_sys(timer_delete, timer);
	checked_echo(VM "min_free_kbytes", "%d", (int)usual);
	if (waited < 0)
		return waited;
	return !wait_status ? 0 : wait_status == SIGKILL ? -ENOMEM : -EIO;
}

/* The zero page belongs to all later programs too. */
static long do_hwpoison(struct thread *self, u64 address)
{
	if (try_access(self, 0) != FAULT_NONE || frame_flags(address) >> KPF_ZERO_PAGE_BIT & 1)
		return answer_for_kernel(-EFAULT);
	note_detour(DETOUR_TOUCHED_FIRST, 0);
	shared->has_poisoned = 1;
	return sys(madvise, address, page_size, MADV_HWPOISON);
}

/* The upper half comes first, so that a batch over the vector cannot rely on rising addresses. */
static long do_process_madvise(const struct call *call, u64 address, u64 size)
{
	enum {
		NR_pidfd_open = 434,
		NR_process_madvise = 440
	};
	u64 half = call->len / 2 * shared->unit;
	struct iovec halves[] = { { address + half, size - half }, { address, half } };
	long pidfd = sys(pidfd_open, sys(getpid, 0));
	long result;

	if (pidfd < 0)
		return pidfd;
	result = sys(process_madvise, pidfd, halves, ARRAY_SIZE(halves), MADV_PAGEOUT);
	sys(close, pidfd);
	return status_of_transfer(result, size);
}

static long do_ksm(u64 address, u64 size)
{
	long result = sys(madvise, address, size, MADV_MERGEABLE);
	long started = echo(KSM "run", "1");

	sleep(0, 60 * MILLISECOND);
	if (!started)
		checked_echo(KSM "run", "0");
	return result ?: started;
}

/* Writing its interval wakes it. */
static long do_khugepaged(void)
{
	long result = echo(THP "khugepaged/scan_sleep_millisecs", "10000");

	sleep(0, 20 * MILLISECOND);
	return result;
}

/* A scan starts only at a timer tick that finds the thread running. */
static long do_numa_scan(void)
{
	enum {
		SCANS = 3,
		MARGIN = 30 * MICROSECOND
	};
	long result = echo("/proc/sys/kernel/numa_balancing", "1");
	struct timespec period;

	checked_sys(clock_getres, CLOCK_MONOTONIC_COARSE, &period);
	for (int i = 0; i < SCANS && !result; i++) {
		long tick = ((now() + clock_offset) / period.nanoseconds + 1) * period.nanoseconds;

		sleep(TIMER_ABSTIME, tick - TIMER_SLACK - MARGIN);
		spin_until(tick - clock_offset + MARGIN);
	}
	return result ?: echo("/proc/sys/kernel/numa_balancing", "0");
}

static long close_pipe(struct resources *own)
{
	for (int i = 0; i < ARRAY_SIZE(own->pipe); i++) {
		if (own->pipe[i])
			sys(close, own->pipe[i]);
		own->pipe[i] = 0;
	}
	return 0;
}

static long do_vmsplice(struct resources *own, u64 address, u64 size)
{
	struct iovec pages = { address, size };

	close_pipe(own);
	return sys(pipe2, own->pipe)
	               ?: status_of_transfer(sys(vmsplice, own->pipe[1], &pages, 1), size);
}

/* A registered buffer of io_uring is the long-term pin that every distribution kernel offers. */
static long open_ring(struct resources *own)
{
	long ring = sys(io_uring_setup, 1, &own->layout);

	if (ring < 0)
		return ring;
	own->ring = ring;
	own->queues = (void *)sys(mmap, 0, page_size, PROT_READ | PROT_WRITE, MAP_SHARED, ring);
	own->submission = (void *)sys(mmap, 0, page_size, PROT_READ | PROT_WRITE, MAP_SHARED, ring,
	                              IORING_OFF_SQES);
	return status((long)own->queues) ?: status((long)own->submission) ?: sys(madvise, own->queues, page_size, MADV_DONTFORK)
	               ?: sys(madvise, own->submission, page_size, MADV_DONTFORK);
}

static long do_unpin(struct resources *own)
{
	if (!own->ring)
		return answer_for_kernel(0);
	/* ENXIO means that no page was pinned. */
	return ignore(ENXIO, sys(io_uring_register, own->ring, IORING_UNREGISTER_BUFFERS));
}

static long drop_earlier_pin(struct resources *own)
{
	long result =
		own->ring ? sys(io_uring_register, own->ring, IORING_UNREGISTER_BUFFERS) : -ENXIO;

	if (!result)
		note_detour(DETOUR_UNPINNED_FIRST, 0);
	return allow(ENXIO, result);
}

static long do_pin(struct thread *self, u64 address)
{
	struct resources *own = &self->process->own;
	struct iovec page = { address, shared->unit };
	long result = drop_earlier_pin(own);

	if (result)
		return result;
	/* io_uring does not dirty the pages that it writes. */
	if (try_access(self, 0) != FAULT_NONE)
		return answer_for_kernel(-EFAULT);
	note_detour(DETOUR_TOUCHED_FIRST, 0);
	return sys(io_uring_register, own->ring, IORING_REGISTER_BUFFERS, &page, 1);
}

static long prepare_dma(const struct call *call)
{
	struct granule data = granule_of(call->data, call->granule);

	return status(sys(pwrite, source_fd, &data, sizeof(data)));
}

static long do_dma(struct resources *own, const struct call *call)
{
	volatile u32 *submitted = (u32 *)(own->queues + own->layout.sq_tail);
	volatile u32 *consumed = (u32 *)(own->queues + own->layout.cq_head);
	struct completion *completions = (void *)(own->queues + own->layout.cqes);
	long result;

	*own->submission = (struct submission){
		.opcode = IORING_OP_READ_FIXED,
		.fd = source_fd,
		.address = own->pinned + shared->address_tag + granule_offset(call->granule),
		.length = GRANULE_SIZE,
	};
	*submitted = *consumed + 1;
	result = sys(io_uring_enter, own->ring, 1, 1, IORING_ENTER_GETEVENTS);
	return status(result)
	               ?: status_of_transfer(completions[(*consumed)++ % 2].result, GRANULE_SIZE);
}

/* An ioctl whose last word returns the number of bytes done. */
static long uffd_fill(int uffd, u64 request, long *words, int count)
{
	long result = sys(ioctl, uffd, request, words);

	if (words[count - 1] <= 0)
		return result;
	if (result < 0)
		note_detour(DETOUR_PARTLY_FILLED, result);
	return words[count - 1] / (long)shared->unit;
}

static long do_userfaultfd(int uffd, const struct call *call, long address, long size)
{
	static const int modes[] = {
		[ARG_MODE_MISSING] = UFFD_MISSING,
		[ARG_MODE_WP] = UFFD_WP,
		[ARG_MODE_MISSING_WP] = UFFD_MISSING | UFFD_WP,
		[ARG_MODE_MINOR] = UFFD_MINOR,
	};
	long range[] = { address, size,
		         call->type == CALL_UFFD_REGISTER ? modes[call->mode] : call->wp, 0 };
	long copy[] = { address, (long)source + page_size,
		        size < (long)largest_range() ? size : (long)largest_range(),
		        call->wp ? UFFD_COPY_WP : 0, 0 };
	long move[] = { destination_of(call), address, size, UFFD_MOVE_ALLOW_SRC_HOLES, 0 };

	switch (call->type) {
	case CALL_UFFD_REGISTER:
		return sys(ioctl, uffd, UFFDIO_REGISTER, range);
	case CALL_UFFD_UNREGISTER:
		return sys(ioctl, uffd, UFFDIO_UNREGISTER, range);
	case CALL_UFFD_COPY:
		if (size > (long)largest_range())
			note_detour(DETOUR_PART_OF_RANGE, 0);
		return uffd_fill(uffd, UFFDIO_COPY, copy, ARRAY_SIZE(copy));
	case CALL_UFFD_ZERO:
		return uffd_fill(uffd, UFFDIO_ZEROPAGE, range, ARRAY_SIZE(range));
	case CALL_UFFD_CONTINUE:
		return uffd_fill(uffd, UFFDIO_CONTINUE, range, ARRAY_SIZE(range));
	case CALL_UFFD_POISON:
		return uffd_fill(uffd, UFFDIO_POISON, range, ARRAY_SIZE(range));
	case CALL_UFFD_MOVE:
		return uffd_fill(uffd, UFFDIO_MOVE, move, ARRAY_SIZE(move));
	default:
		return sys(ioctl, uffd, UFFDIO_WRITEPROTECT, range);
	}
}

/* Returns the number of the call's pages that match. */
static long scan_pages(const struct call *call, struct page_scan scan)
{
	struct page_region regions[8];
	int pagemap = open(PAGEMAP, O_RDONLY);
	long found = status(pagemap), pages = 0;

	scan.size = sizeof(scan);
	scan.end = address_of(call->va + call->len);
	scan.regions = regions;
	scan.capacity = ARRAY_SIZE(regions);
	scan.all_of = scan.returned = PAGE_IS_WRITTEN;
	for (scan.start = address_of(call->va); found >= 0; scan.start = regions[found - 1].end) {
		found = sys(ioctl, pagemap, PAGEMAP_SCAN, &scan);
		for (int i = 0; i < found; i++)
			pages += (regions[i].end - regions[i].start) / shared->unit;
		if (found < ARRAY_SIZE(regions))
			break;
		note_detour(DETOUR_SCANNED_IN_PARTS, 0);
	}
	sys(close, pagemap);
	return status(found) ?: pages;
}

static long protect_written(const struct call *call)
{
	struct page_scan scan = { .flags = PM_SCAN_WP_MATCHING | PM_SCAN_CHECK_WPASYNC };

	return scan_pages(call, scan);
}

/* A PTE marker counts as swapped. */
static long scan_protected(const struct call *call)
{
	struct page_scan scan = { .inverted = PAGE_IS_WRITTEN,
		                  .any_of = PAGE_IS_PRESENT | PAGE_IS_SWAPPED };

	return scan_pages(call, scan);
}

static __attribute__((noinline)) long read_protected(const struct call *call)
{
	u64 entries[256];
	int pagemap = open(PAGEMAP, O_RDONLY);
	int batch = shared->setup.hugetlb ? 1 : ARRAY_SIZE(entries);
	long size = status(pagemap), pages = 0;

	for (int done = 0; done < call->len && size >= 0; done += batch) {
		int count = call->len - done < batch ? call->len - done : batch;

		size = sys(pread, pagemap, entries, count * sizeof(*entries),
		           address_of(call->va + done) / page_size * sizeof(*entries));
		for (int i = 0; i < size / (long)sizeof(*entries); i++)
			pages += entries[i] >> PAGEMAP_UFFD_WP_BIT & 1;
	}
	sys(close, pagemap);
	return status(size) ?: pages;
}

static long resolve_fault(int uffd, int handler, const struct uffd_message *fault, u64 address)
{
	int wp = fault->detail & UFFD_WP;
	struct call call = { .type = CALL_UFFD_UNREGISTER,
		             .mode = wp ? ARG_MODE_MISSING : ARG_MODE_WP };

	if (handler == ARG_HANDLER_REGISTER)
		call.type = CALL_UFFD_REGISTER;
	else if (handler == ARG_HANDLER_FILL)
		call.type = wp                           ? CALL_UFFD_PROTECT
		            : fault->detail & UFFD_MINOR ? CALL_UFFD_CONTINUE
		                                         : CALL_UFFD_COPY;
	return do_userfaultfd(uffd, &call, address, shared->unit);
}

/* What a handler knows between two events. */
struct handling {
	/* The process's own userfaultfd, and those that its descendants have inherited. */
	struct pollfd uffds[16];
	int count;
	/* How often a fault has come without a call ending, and the calls that had ended then. */
	int repeats, completed;
};

/* Only the process that has read a fork event gets the child's descriptor, so it serves the child
 * too. Closing the descriptor unregisters the child's VMAs. */
static void watch_userfaultfd(struct handling *handling, int uffd)
{
	if (handling->count < (int)ARRAY_SIZE(handling->uffds)) {
		handling->uffds[handling->count++] =
			(struct pollfd){ .fd = uffd, .events = POLLIN };
	} else {
		shared->handler_gave_up = 1;
		sys(close, uffd);
	}
}

static void handle_event(struct handling *handling, int uffd)
{
	enum {
		MAX_REPEATS = 16
	};
	struct range page = { 0, shared->unit };
	struct uffd_message message;
	long size = allow(EAGAIN, allow(EINTR, sys(read, uffd, &message, sizeof(message))));

	require(size, "read of a userfaultfd");
	if (size && message.event == UFFD_EVENT_FORK)
		watch_userfaultfd(handling, (int)message.detail);
	if (!size || message.event != UFFD_EVENT_PAGEFAULT)
		return;
	/* A fault that keeps coming back would look like a stall of the kernel. */
	handling->repeats = handling->completed == shared->completed ? handling->repeats + 1 : 0;
	handling->completed = shared->completed;
	shared->handler_gave_up |= handling->repeats >= MAX_REPEATS;
	page.address = message.address & -page.size;
	/* In a race the VMA may have been replaced, and then nothing else wakes the thread. */
	if (resolve_fault(uffd,
	                  handling->repeats < MAX_REPEATS ? shared->setup.handler
	                                                  : ARG_HANDLER_UNREGISTER,
	                  &message, page.address) < 0 ||
	    shared->race_length)
		check(sys(ioctl, uffd, UFFDIO_WAKE, &page), "UFFDIO_WAKE", "");
}

static void run_handler(void *argument)
{
	struct handling handling = {};

	watch_userfaultfd(&handling, (long)argument);
	for (;;) {
		require(allow(EINTR, sys(ppoll, handling.uffds, handling.count)),
		        "ppoll of a userfaultfd");
		for (int i = 0; i < handling.count; i++) {
			if (handling.uffds[i].revents)
				handle_event(&handling, handling.uffds[i].fd);
		}
	}
}

static long open_userfaultfd(struct process *process)
{
	static const int tracking[] = { [ARG_TRACKING_UNPOPULATED] = UFFD_FEATURE_WP_UNPOPULATED,
		                        [ARG_TRACKING_ASYNC] = UFFD_FEATURE_WP_ASYNC };
	int faults = shared->setup.handler ? UFFD_FEATURE_EVENTS : UFFD_FEATURE_SIGBUS;
	u64 api[] = { UFFD_API, faults | tracking[shared->setup.tracking], 0 };
	/* poll() accepts only a userfaultfd that does not block. */
	long uffd = sys(userfaultfd, O_NONBLOCK);
	long result = status(uffd) ?: sys(ioctl, uffd, UFFDIO_API, api);

	process->own.uffd = uffd;
	if (result || !shared->setup.handler)
		return result;
	return status(spawn(CLONE_VM | CLONE_FILES | CLONE_SIGHAND | CLONE_THREAD,
	                    &process->handler.message, run_handler, (void *)uffd));
}

/* A handler keeps its descriptor. */
static long close_userfaultfd(struct resources *own)
{
	int uffd = own->uffd;

	if (uffd <= 0 || shared->setup.handler)
		return answer_for_kernel(-EINVAL);
	own->uffd = -1;
	return sys(close, uffd);
}

/* The stack is too small for check(), so an errno becomes the exit code. */
static void be_traced(void *call)
{
	/* setuid() makes our memory undumpable, and drops the capabilities for tracing. */
	long result = ((struct call *)call)->of == ARG_OF_UNDUMPABLE ? sys(setuid, 1) : 0;

	result = result ?: sys(ptrace, PTRACE_TRACEME) ?: sys(kill, sys(getpid, 0), SIGSTOP);
	sys(exit_group, -result);
}

/* Returns 0 once the tracee has stopped. */
static long await_tracee(struct thread *self)
{
	enum {
		STOPPED = 0x7f
	};
	int wait_status = wait_for(self->tracee);

	if ((u8)wait_status == STOPPED)
		return 0;
	self->tracee = 0;
	return -(wait_status >> 8 ?: ESRCH);
}

/* Creates what a call needs. This is not part of the call: nothing races with it, and no failure is
 * injected. */
static long prepare_call(struct thread *self)
{
	struct resources *own = &self->process->own;

	switch (self->call.type) {
	case CALL_UFFD_REGISTER:
		return own->uffd > 0 ? 0 : open_userfaultfd(self->process);
	case CALL_PIN:
		own->pinned = address_of(self->call.va);
		return own->ring ? 0 : open_ring(own);
	case CALL_DMA:
		return prepare_dma(&self->call);
	case CALL_DIRECT_READ:
		return prepare_direct_read(self);
	case CALL_COREDUMP:
		self->tracee = spawn(CLONE_VM | CLONE_FILES | SIGCHLD, self->stack, idle, NULL);
		return status(self->tracee) ?: prepare_coredump(self->tracee);
	case CALL_HIBERNATE:
		return prepare_hibernation(&self->call);
	case CALL_GUEST_LDG:
	case CALL_GUEST_STG:
	case CALL_GUEST_STORE:
	case CALL_GUEST_PEEK:
	case CALL_GUEST_POKE:
	case CALL_GUEST_PEEK_RANGE:
	case CALL_GUEST_POKE_RANGE:
		return prepare_guest(self->process, self->call.log);
	case CALL_GUEST_REFUSAL:
		return prepare_guest(self->process, self->call.flaw == ARG_FLAW_LOGGING);
	case CALL_PTRACE_PEEK:
	case CALL_PTRACE_POKE:
	case CALL_PTRACE_PEEK_RANGE:
	case CALL_PTRACE_POKE_RANGE:
	case CALL_MTE_REFUSAL:
		/* The tracee shares our memory. */
		self->tracee = spawn(CLONE_VM | CLONE_FILES | SIGCHLD, self->stack, be_traced,
		                     &self->call);
		return status(self->tracee) ?: await_tracee(self);
	default:
		return 0;
	}
}

static void finish_call(struct thread *self)
{
	if (self->tracee > 0)
		end_child(self->tracee);
	self->tracee = 0;
	if (self->call.type == CALL_HIBERNATE)
		finish_hibernation();
}

static long make_call(struct thread *self)
{
	const struct call *call = &self->call;
	struct resources *own = &self->process->own;
	u64 address = address_of(call->va);
	u64 size = call->len * shared->unit;
	u64 kept = call->granule * shared->unit / GRANULES;
	u64 position = position_of(call->off) + kept;
	u64 pointer = pointer_to(call->va);

	if (advice[call->type])
		return sys(madvise, pointer, size, advice[call->type]);
	switch (call->type) {
	case CALL_MMAP:
		return do_mmap(call);
	case CALL_MUNMAP:
		return sys(munmap, pointer, size);
	case CALL_MUNMAP_ALL:
		return do_munmap_all();
	case CALL_MREMAP_FAR:
		return do_mremap_far(call, address);
	case CALL_REMAP_FILE_PAGES:
		/* An offset in the file means nothing to the device. */
		if (shared->device_was_mapped)
			return answer_for_kernel(-EINVAL);
		return sys(remap_file_pages, address, size, 0, position / page_size);
	case CALL_MPROTECT:
		return sys(mprotect, pointer, size, protection(call));
	case CALL_MREMAP:
		return do_mremap(self);
	case CALL_MLOCK:
		return sys(mlock2, pointer, size, call->populate ? 0 : MLOCK_ONFAULT);
	case CALL_MUNLOCK:
		return sys(munlock, pointer, size);
	case CALL_VMLCK:
		return read_pages("/proc/self/status", "VmLck:");
	case CALL_FORK_IDLE:
		return do_fork_idle(self);
	case CALL_EXIT:
		return sys(exit_group, 0);
	case CALL_PIN:
		return do_pin(self, address);
	case CALL_DMA:
		return do_dma(own, call);
	case CALL_UNPIN:
		return do_unpin(own);
	case CALL_VMSPLICE:
		return do_vmsplice(own, pointer, size);
	case CALL_VMSPLICE_CLOSE:
		return close_pipe(own);
	case CALL_PUNCH:
		return sys(fallocate, shared->file, FALLOC_PUNCH_HOLE | FALLOC_KEEP_SIZE, position,
		           size - kept);
	case CALL_TRUNCATE:
		return sys(ftruncate, shared->file, position)
		               ?: sys(ftruncate, shared->file, position_of(shared->setup.pages));
	case CALL_FALLOCATE:
		return sys(fallocate, shared->file, FALLOC_KEEP_SIZE, position, size);
	case CALL_FILE_SYNC:
		return sys(fsync, shared->file) ?: sys(fadvise, shared->file, 0, 0, FADV_DONTNEED);
	case CALL_FILE_RESIZE:
		return sys(ftruncate, shared->file, position + shared->unit);
	case CALL_FILE_SEAL:
		return sys(fcntl, shared->file, F_ADD_SEALS, F_SEAL_WRITE);
	case CALL_UFFD_SCAN:
		return protect_written(call);
	case CALL_UFFD_PROTECTED:
		return call->scan ? scan_protected(call) : read_protected(call);
	case CALL_UFFD_CLOSE:
		return close_userfaultfd(own);
	case CALL_UFFD_REGISTER:
	case CALL_UFFD_UNREGISTER:
	case CALL_UFFD_PROTECT:
	case CALL_UFFD_COPY:
	case CALL_UFFD_ZERO:
	case CALL_UFFD_CONTINUE:
	case CALL_UFFD_MOVE:
	case CALL_UFFD_POISON:
		return do_userfaultfd(own->uffd, call, address, size);
	case CALL_MTE_STATE:
	case CALL_MTE_ACCESS:
	case CALL_MTE_POINTER:
		return do_thread_call(call);
	case CALL_GUEST_REFUSAL:
		return do_guest_refusal(own->guest.vm, call->flaw);
	case CALL_MTE_REFUSAL:
		return do_refusal(self);
	case CALL_PROCESS_MADVISE:
		return do_process_madvise(call, address, size);
	case CALL_KSM:
		return do_ksm(pointer, size);
	case CALL_SPLIT:
		return print(split_fd, "%d,0x%x,0x%x,%d", self->tid, address, address + page_size,
		             call->order);
	case CALL_MIGRATE:
		return do_migrate(call);
	case CALL_INSPECT:
		return do_inspect(call, pointer, size);
	case CALL_RECLAIM:
		return do_reclaim_call(call, size);
	case CALL_CGROUP_MOVE:
		return enter_second_cgroup();
	case CALL_CGROUP_REMOVE:
		return remove_second_cgroup();
	case CALL_KSWAPD:
		return do_kswapd(call);
	case CALL_DIRECT_RECLAIM:
		return do_direct_reclaim(self);
	case CALL_MEMORY_HOG:
		return do_memory_hog(self);
	case CALL_ZRAM_WRITEBACK:
		return echo("/sys/block/zram2/idle", "all")
		               ?: echo("/sys/block/zram2/writeback", "idle");
	case CALL_HWPOISON:
		return do_hwpoison(self, address);
	case CALL_SWAPOFF:
		return switch_swap(call->swap);
	case CALL_COREDUMP:
		return do_coredump(self);
	case CALL_HIBERNATE:
		return echo("/sys/power/state", "disk");
	case CALL_THP:
		return set_thp(call);
	case CALL_ZSWAP:
		return set_zswap(call->zswap);
	case CALL_TUNE:
		return call->knob == ARG_KNOB_HUGETLB_POOL ? grow_hugetlb_pool() : tune(call->knob);
	case CALL_NUMA_SCAN:
		return do_numa_scan();
	case CALL_KHUGEPAGED:
		return do_khugepaged();
	case CALL_COMPACT:
		return echo("/proc/sys/vm/compact_memory", "1");
	case CALL_SHRINK_SLAB:
		return echo("/proc/sys/vm/drop_caches", "2");
	case CALL_SLEEP:
		sleep(0, call->wait * MICROSECOND);
		return 0;
	case CALL_OBSERVE:
		return do_observe(self);
	default:
		return do_access(self);
	}
}
