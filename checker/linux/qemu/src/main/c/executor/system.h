// SPDX-License-Identifier: Apache-2.0
/* System-wide settings. A kernel may lack a feature, so the executor goes on after an error.
 * The host compares the errors of the boot with those of the base. */
#pragma once

#include "access.h"
#include "kvm.h"
#include "state.h"

#define VM "/proc/sys/vm/"
#define DEBUGFS "/sys/kernel/debug/"
#define ZSWAP "/sys/module/zswap/parameters/"
#define THP "/sys/kernel/mm/transparent_hugepage/"
#define MGLRU "/sys/kernel/mm/lru_gen/enabled"
#define KSM "/sys/kernel/mm/ksm/"
#define NUMA DEBUGFS "sched/numa_balancing/"
/* These directories exist only if the disk is mounted. */
#define DISK "/disk/lost+found/"
#define LARGE_BLOCKS "/large-blocks/lost+found/"
#define CGROUP "/cgroup/programs/"
/* The parent stays, and so counts what a removed cgroup has left behind. */
#define OTHER_CGROUPS "/cgroup/others/"
#define SECOND_CGROUP OTHER_CGROUPS "second/"

enum {
	SWAP_SIZE = 16 << 20,
	COMMAND_SWAP_SIZE = 256 << 20,
	TINY_SWAP_PAGES = 6,
	/* The largest PMD that programs use: that of 16K pages. */
	MAX_HUGE_PAGE = 32 << 20,
	SWAP_FILE_SIZE = 1 << 20,
	SCRIBBLE_SIZE = 8 << 20,
	SPARE_SWAP = ARG_SWAP_ZRAM_BACKED + 1
};

static const char *const swap_devices[] = {
	[ARG_SWAP_ZRAM] = "zram0",        [ARG_SWAP_BRD] = "ram0",
	[ARG_SWAP_LOOP] = "loop0",        [ARG_SWAP_TINY] = "loop1",
	[ARG_SWAP_FILE] = "../disk/swap", [ARG_SWAP_ONE_SLOT] = "zram1",
	[ARG_SWAP_ZRAM_BACKED] = "zram2", [SPARE_SWAP] = "loop2",
};

static int has_gigantic_pages;
/* Whether the kernel was built to use MGLRU, so that no program turns it off. */
static int keeps_mglru;

/* The size of the largest range under test: two PMDs, or two of 2 MB where those are too large. */
static u64 largest_range(void)
{
	u64 pmd = page_size * page_size / sizeof(u64);

	if (has_gigantic_pages)
		return MAX_HUGE_PAGE;
	return pmd <= MAX_HUGE_PAGE ? 2 * pmd : 4 << 20;
}

/* Whether this guest is for a user's program. */
static int has_command(void)
{
	return !sys(close, open("/" COMMAND_FILE, O_RDONLY));
}

static u32 swap_pages(int device)
{
	switch (device) {
	case ARG_SWAP_ZRAM:
		return (has_command() ? COMMAND_SWAP_SIZE : 4 * largest_range()) / page_size;
	case ARG_SWAP_FILE:
		return SWAP_FILE_SIZE / page_size;
	case ARG_SWAP_ONE_SLOT:
		return 2;
	case ARG_SWAP_TINY:
	case SPARE_SWAP:
		return TINY_SWAP_PAGES;
	default:
		return SWAP_SIZE / page_size;
	}
}

static char *swap_path(char path[TEXT_SIZE], int device)
{
	format(path, "/dev/%s", swap_devices[device]);
	return path;
}

static void attach_loop(const char *device, int file)
{
	int loop = checked_open(device, O_RDWR);

	if (loop >= 0 && file >= 0)
		check(sys(ioctl, loop, LOOP_SET_FD, file), "LOOP_SET_FD on", device);
	sys(close, loop);
	sys(close, file);
}

/* Data that no new page may show. */
static void fill_stale(void *start, u64 size)
{
	for (struct granule *granule = start; size; size -= sizeof(*granule))
		*granule++ = granule_of(STALE_DATA, 0);
}

/* The plugin fills all memory before the boot. This fills the pages that the boot has used and
 * freed, which are the first that a program gets. */
static void scribble_memory(int with_tags)
{
	u8 *start = (u8 *)checked_sys(mmap, 0, SCRIBBLE_SIZE,
	                              PROT_READ | PROT_WRITE | (with_tags ? PROT_MTE : 0),
	                              MAP_PRIVATE | MAP_ANONYMOUS | MAP_POPULATE, -1);

	if (status((long)start))
		return;
	fill_stale(start, SCRIBBLE_SIZE);
	for (u64 at = 0; with_tags && at < SCRIBBLE_SIZE; at += GRANULE_SIZE)
		stg((u64)start + at, STALE_TAG);
	checked_sys(munmap, start, SCRIBBLE_SIZE);
}

/* A slot that is read without having been written then has wrong data. */
static void fill_swap_file(int fd, u64 size)
{
	u64 step = 16 * page_size;
	void *stale =
		(void *)sys(mmap, 0, step, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1);

	require((long)stale, "mmap");
	fill_stale(stale, step);
	checked_sys(ftruncate, fd, size);
	for (u64 at = page_size; at < size; at += step)
		checked_sys(pwrite, fd, stale, size - at < step ? size - at : step, at);
	checked_sys(munmap, stale, step);
}

static void make_loop(const char *name, u64 size)
{
	char path[TEXT_SIZE];
	int fd;

	format(path, "/ram/%s", name);
	fd = checked_open(path, O_RDWR | O_CREAT);
	fill_swap_file(fd, size);
	format(path, "/dev/%s", name);
	attach_loop(path, fd);
}

static void write_swap_header(const char *path, u32 pages)
{
	static const char magic[] = "SWAPSPACE2";
	u32 header[] = { 1 /* version */, pages - 1, 0 /* bad pages */ };
	u64 length = sizeof(magic) - 1;
	int fd = open(path, O_RDWR);
	long result = status(fd) ?: status(sys(pwrite, fd, header, sizeof(header), 1024));

	result = result ?: status(sys(pwrite, fd, magic, length, page_size - length));
	if (!check(result, "write to", path))
		check(sys(fsync, fd), "fsync of", path);
	sys(close, fd);
}

static void make_swap(int device)
{
	u32 pages = swap_pages(device);
	char path[TEXT_SIZE];
	int fd;

	if (device == ARG_SWAP_FILE) {
		fd = open(swap_path(path, device), O_RDWR | O_CREAT);
		check(status(fd) ?: sys(write, fd, source + page_size, SWAP_FILE_SIZE), "write to",
		      path);
		sys(close, fd);
	} else if (*swap_devices[device] == 'l') {
		make_loop(swap_devices[device], pages * page_size);
	} else if (*swap_devices[device] == 'z') {
		format(path, "/sys/block/%s/disksize", swap_devices[device]);
		checked_echo(path, "%d", (int)(pages * page_size));
	}
	write_swap_header(swap_path(path, device), pages);
}

static long switch_swap(int device)
{
	char path[TEXT_SIZE];
	int was_on = shared->swap_is_on;
	long result;

	shared->swap_is_on = 0;
	result = sys(swapoff, swap_path(path, shared->settings.swap));
	/* After a call that failed or was killed, the device may be off already. */
	if (result == -ENOMEM || result == -EINTR || (result && was_on))
		return result;
	if (result && shared->next)
		note_detour(DETOUR_ERROR_IGNORED, result);
	shared->settings.swap = device;
	result = sys(swapon, swap_path(path, device),
	             device == ARG_SWAP_BRD ? SWAP_FLAG_DISCARD : 0);
	shared->swap_is_on = !result;
	return result;
}

static long prepare_swap(int device)
{
	const char *action = shared->swap_is_on ? "switch of swap to" : "swapon of";
	char path[TEXT_SIZE];

	return check(switch_swap(device), action, swap_path(path, device));
}

/* Writes a setting to its file unless it is in force. */
static long change(int *setting, int value, const char *path, const char *text)
{
	long result = *setting == value ? 0 : echo(path, text);

	if (!result)
		*setting = value;
	return result;
}

static int enables_order(const struct call *call, int order)
{
	return order == call->order || (call->smaller && order < call->order);
}

static int kilobytes_of(int order)
{
	return page_size << order >> 10;
}

/* The files differ between releases, and 6.1 has none. */
static void open_thp_statistics(struct directory *files, int order)
{
	char path[TEXT_SIZE];

	format(path, THP "hugepages-%dkB/stats", kilobytes_of(order));
	open_directory(files, path);
}

static int order_of_pmd(void)
{
	return __builtin_ctzl(page_size / sizeof(u64));
}

/* The PMD size follows the switches at the top, which every release has. */
static char *thp_path(char path[TEXT_SIZE], int order, const char *name)
{
	if (order == order_of_pmd())
		format(path, THP "%s", name);
	else
		format(path, THP "hugepages-%dkB/%s", kilobytes_of(order), name);
	return path;
}

/* If a user's setting is the switch of a THP size, no program changes that switch. */
static void pin_thp(const char *setting)
{
	char path[TEXT_SIZE];

	for (int order = 1; order <= order_of_pmd(); order++) {
		if (same_text(thp_path(path, order, "enabled"), setting))
			shared->pinned_anon_orders |= 1 << order;
		if (same_text(thp_path(path, order, "shmem_enabled"), setting))
			shared->pinned_shmem_orders |= 1 << order;
	}
}

/* Not every release has a switch for each size, and none has anonymous folios of order 1. */
static long allow_missing_switch(int order, long result)
{
	if (result == -ENOENT && order > 1)
		note_detour(DETOUR_SWITCH_MISSING, 0);
	return allow(ENOENT, result);
}

static long set_thp(const struct call *call)
{
	char path[TEXT_SIZE];
	long result = 0;

	for (int order = 1; order <= order_of_pmd(); order++) {
		int on = enables_order(call, order);
		int pmd = order == order_of_pmd();
		const char *shmem_off = pmd ? "advise" : "never";
		const char *anon_off = pmd ? "madvise" : "never";
		long error;

		if (on == shared->anon_orders[order] && on == shared->shmem_orders[order])
			continue;
		if (on && (shared->pinned_anon_orders | shared->pinned_shmem_orders) >> order & 1)
			note_detour(DETOUR_SETTING_KEPT, 0);
		if (!(shared->pinned_shmem_orders >> order & 1)) {
			error = change(&shared->shmem_orders[order], on,
			               thp_path(path, order, "shmem_enabled"),
			               on ? "always" : shmem_off);
			result = allow_missing_switch(order, error) ?: result;
		}
		if (shared->pinned_anon_orders >> order & 1)
			continue;
		error = change(&shared->anon_orders[order], on, thp_path(path, order, "enabled"),
		               on ? "always" : anon_off);
		result = (order == call->order ? error : allow_missing_switch(order, error))
		                 ?: result;
	}
	return result;
}

static long set_zswap(int on)
{
	return change(&shared->settings.zswap, on, ZSWAP "enabled", on ? "1" : "0");
}

static long set_mglru(int on)
{
	if (keeps_mglru && !on)
		note_detour(DETOUR_SETTING_KEPT, 0);
	return keeps_mglru ? 0 : change(&shared->settings.mglru, on, MGLRU, on ? "y" : "n");
}

static const struct knob {
	const char *path, *usual, *other;
} knobs[] = {
	[ARG_KNOB_KSM_ZERO_PAGES] = { KSM "use_zero_pages", "0", "1" },
	[ARG_KNOB_KSM_PER_NODE] = { KSM "merge_across_nodes", "1", "0" },
	[ARG_KNOB_KSM_SHARING] = { KSM "max_page_sharing", "256", "2" },
	[ARG_KNOB_THP_ZERO_PAGE] = { THP "use_zero_page", "1", "0" },
	[ARG_KNOB_THP_DEFRAG] = { THP "defrag", "madvise", "always" },
	[ARG_KNOB_THP_MAX_PTES_NONE] = { THP "khugepaged/max_ptes_none", "511", "0" },
	[ARG_KNOB_FAULT_AROUND] = { DEBUGFS "fault_around_bytes", "65536", "0" },
	[ARG_KNOB_KSM_SMART_SCAN] = { KSM "smart_scan", "1", "0" },
	[ARG_KNOB_ZSWAP_SHRINKER] = { ZSWAP "shrinker_enabled", "1", "0" },
	/* At the default of 20, a guest is seldom fragmented enough. */
	[ARG_KNOB_PROACTIVE_COMPACTION] = { VM "compaction_proactiveness", "20", "100" },
};

static long tune(int knob)
{
	long result;

	if (shared->pinned_knobs >> knob & 1) {
		note_detour(DETOUR_SETTING_KEPT, 0);
		return 0;
	}
	result = echo(knobs[knob].path,
	              shared->tuned >> knob & 1 ? knobs[knob].usual : knobs[knob].other);
	if (!result)
		shared->tuned ^= 1 << knob;
	return result;
}

/* ksmd keeps a process that has ended until it scans again. */
static void reset_ksm(void)
{
	check(allow(ENOENT, echo(KSM "run", "2") ?: echo(KSM "run", "0")), "write to", KSM "run");
}

static void reset_knobs(void)
{
	if (shared->tuned)
		reset_ksm();
	for (int knob = 0; shared->tuned >> knob; knob++) {
		if (shared->tuned >> knob & 1)
			check(tune(knob), "write to", knobs[knob].path);
	}
}

static long set_limit(int pages)
{
	char bytes[TEXT_SIZE];

	format(bytes, pages ? "%d" : "max", (int)(pages * page_size));
	return change(&shared->settings.limit, pages, CGROUP "memory.max", bytes);
}

static long make_directory(const char *path)
{
	return allow(EEXIST, sys(mkdirat, AT_FDCWD, path, 0755));
}

static long enter_second_cgroup(void)
{
	shared->second_cgroup_was_made = 1;
	return make_directory(SECOND_CGROUP) ?: echo(SECOND_CGROUP "cgroup.procs", "0");
}

static long remove_second_cgroup(void)
{
	long pid, result;

	for (int i = 0; i < PROCESSES && (pid = read_number(SECOND_CGROUP "cgroup.procs", "")) > 0;
	     i++)
		check(allow(ESRCH, echo(CGROUP "cgroup.procs", "%d", (int)pid)), "write to",
		      CGROUP "cgroup.procs");
	result = sys(unlinkat, AT_FDCWD, SECOND_CGROUP, AT_REMOVEDIR);
	/* The cgroup goes offline after a grace period. */
	if (!result)
		sleep(0, 60 * MILLISECOND);
	return result;
}

static long set_readahead(int mode)
{
	if (mode != shared->settings.readahead)
		checked_echo(VM "page-cluster", mode == ARG_READAHEAD_NONE ? "0" : "3");
	return change(&shared->settings.readahead, mode, "/sys/kernel/mm/swap/vma_ra_enabled",
	              mode == ARG_READAHEAD_VMA ? "1" : "0");
}

static long set_io_errors(int on)
{
	char path[TEXT_SIZE];

	for (int device = 0; device < ARG_SWAP_TINY && on != shared->settings.io_errors; device++) {
		format(path, "/sys/block/%s/make-it-fail", swap_devices[device]);
		check(allow(ENOENT, echo(path, "%d", on)), "write to", path);
	}
	return change(&shared->settings.io_errors, on, "/sys/block/loop1/make-it-fail",
	              on ? "1" : "0");
}

static long pool_counter(char path[TEXT_SIZE], const char *name)
{
	format(path, "/sys/kernel/mm/hugepages/hugepages-%dkB/%s_hugepages",
	       (int)(shared->unit >> 10), name);
	return read_number(path, "");
}

/* An ample pool is enough for the file, a copy in each process, their reservations, and migration,
 * whatever has leaked before. */
static long fill_hugetlb_pool(const struct call *setup)
{
	char path[TEXT_SIZE];
	int ample = (2 * PROCESSES + 1) * setup->pages + 2 * PROCESSES;
	int sizes[] = {
		[ARG_POOL_AMPLE] = ample, [ARG_POOL_TIGHT] = setup->pages, [ARG_POOL_SURPLUS] = 0
	};
	int surplus = setup->pool == ARG_POOL_SURPLUS ? ample : 0;
	int lacking = sizes[setup->pool] - pool_counter(path, "free") + pool_counter(path, "resv");
	long overcommit = pool_counter(path, "nr_overcommit");
	int wanted;

	if (status(overcommit))
		return overcommit;
	if (overcommit != surplus)
		checked_echo(path, "%d", surplus);
	wanted = pool_counter(path, "nr") + lacking;
	if (lacking <= 0 && !setup->pool)
		return 0;
	return echo(path, "%d", wanted) ?: pool_counter(path, "nr") < wanted ? -ENOMEM : 0;
}

/* Adds one persistent page, perhaps a former surplus page. An ample pool would never shrink. */
static long grow_hugetlb_pool(void)
{
	char path[TEXT_SIZE];
	long surplus;

	if (!shared->setup.hugetlb || shared->setup.pool == ARG_POOL_AMPLE)
		return answer_for_kernel(0);
	surplus = pool_counter(path, "surplus");
	return echo(path, "%d", (int)(pool_counter(path, "nr") - surplus + 1));
}

static u64 huge_flag(void)
{
	return (u64)__builtin_ctzl(shared->unit) << HUGE_SHIFT;
}

static long create_file(const struct call *setup)
{
	int flags = MFD_ALLOW_SEALING | (setup->hugetlb ? MFD_HUGETLB | huge_flag() : 0);
	const char *path = setup->file == ARG_FILE_LARGE_BLOCKS ? LARGE_BLOCKS "file" : DISK "file";
	int text = setup->file == ARG_FILE_TEXT;
	long result;

	shared->direct_file = setup->file && !text ? open(path, O_RDWR | O_CREAT | O_DIRECT) : -1;
	shared->file = setup->file ? checked_open(path, O_RDWR | O_CREAT)
	                           : checked_sys(memfd_create, "file", flags);
	result = status(shared->file)
	                 ?: checked_sys(ftruncate, shared->file, position_of(setup->pages));
	if (text) {
		sys(close, shared->file);
		shared->file = open(path, O_RDONLY);
	}
	if (setup->file) {
		long unlinked = sys(unlinkat, AT_FDCWD, path);

		result = result ?: status(text ? shared->file : shared->direct_file) ?: unlinked;
	}
	if (setup->sealed)
		result = result ?: sys(fcntl, shared->file, F_ADD_SEALS, F_SEAL_SHRINK);
	return result;
}

static long apply_setup(const struct call *setup)
{
	long result;

	shared->unit = page_size << setup->hugetlb;
	shared->base = setup->low ? 0 : BOUNDARY - setup->below * shared->unit;
	shared->origin = setup->origin ? (1UL << setup->origin) - setup->below * shared->unit : 0;
	shared->device_was_mapped = 0;
	shared->second_cgroup_was_made = 0;
	reset_knobs();
	result = create_file(setup);
	if (setup->cpus > 1 && read_number("/sys/devices/system/cpu/online", "-") < 1)
		return -ENOENT;
	if (!shared->swap_is_on || shared->settings.swap != setup->swap)
		result = result ?: prepare_swap(setup->swap);
	if (setup->hugetlb)
		result = result ?: fill_hugetlb_pool(setup);
	result = result ?: set_thp(setup);
	result = result ?: set_zswap(setup->zswap);
	result = result ?: set_limit(setup->limit);
	result = result ?: set_readahead(setup->readahead);
	result = result ?: set_io_errors(setup->io_errors);
	return result ?: set_mglru(setup->mglru);
}

/* The write waits for a kworker, and init preempts that one before it is idle again. Without the
 * pause, the next work item would start another kworker, which looks like a leak. */
static void flush(const char *path)
{
	checked_echo(path, "1");
	sleep(0, 100 * MICROSECOND);
}

/* printk defers what dump_stack() prints until the next tick. Listing the consoles takes their
 * lock, whose release prints it. */
static void flush_console(void)
{
	char first;

	if (consoles_fd >= 0)
		checked_sys(pread, consoles_fd, &first, sizeof(first), 0);
}

/* move_pages() does that even if it has no page to move. */
static void drain_lru_batches(void)
{
	int none;

	check(allow(ENOSYS, sys(move_pages, 0, 0, &none, &none, &none)), "move_pages", "");
}

/* The end of a write moves its folio to a batch, so the I/O comes first. */
static void settle_between_calls(void)
{
	int swap = shared->settings.swap;

	if (swap != ARG_SWAP_ZRAM && swap != ARG_SWAP_BRD && swap != ARG_SWAP_ONE_SLOT)
		sleep(0, 3L * MILLISECOND);
	drain_lru_batches();
}

static int swap_cached(void)
{
	flush(VM "stat_refresh");
	return checked_number("/proc/meminfo", "SwapCached:") > 0;
}

/* EAGAIN means that the cgroup had less. */
static void reclaim_all(int fd)
{
	check(allow(EAGAIN, print(fd, "%d", SWAP_SIZE)), "write to", "memory.reclaim");
}

/* Empties the kernel's caches and lets deferred work finish, so that what is still allocated has
 * leaked. */
static void settle(void)
{
	char path[TEXT_SIZE];

	reset_knobs();
	reset_ksm();
	/* khugepaged too keeps a process that has ended until it wakes. */
	checked_echo(THP "khugepaged/scan_sleep_millisecs", "10000");
	sleep(0, SECOND / 4);
	drain_lru_batches();
	if (swap_cached()) {
		reclaim_all(reclaim_fd);
		if (read_number(OTHER_CGROUPS "memory.current", "") > 0)
			reclaim_all(others_reclaim_fd);
	}
	/* Pages that reclaim leaves in the swap cache are no leak if swapoff frees them. */
	if (swap_cached())
		prepare_swap(shared->settings.swap);
	/* Any swapoff drains the swap slot cache. */
	if (!check(sys(swapon, swap_path(path, SPARE_SWAP)), "swapon of", path))
		check(sys(swapoff, path), "swapoff of", path);
	/* kfree_rcu() batches for five seconds. */
	sleep(0, 6L * SECOND);
	flush(VM "stat_refresh");
}

static void mount(const char *device, const char *directory, const char *type)
{
	char object[TEXT_SIZE];

	format(object, "%s on %s", type, directory);
	if (!check(make_directory(directory), "mkdir of", directory))
		check(sys(mount, device, directory, type), "mount of", object);
}

/* The host numbers the modules in the order of their dependencies. */
static void load_modules(void)
{
	long brd_size = read_number("/proc/cmdline", "brd.rd_size=");
	char path[TEXT_SIZE], parameters[TEXT_SIZE];

	/* Only modprobe reads the command line for a module. The others ignore brd's parameter. */
	format(parameters, brd_size > 0 ? "rd_size=%d" : "", (int)brd_size);

	for (int i = 0, fd = 0; fd >= 0; i++) {
		format(path, "/%d.ko", i);
		fd = open(path, O_RDONLY);
		check(fd < 0 ? allow(ENOENT, fd) : sys(finit_module, fd, parameters),
		      "finit_module of", path);
		sys(close, fd);
	}
}

static void create_source(void)
{
	u64 *copied;

	source_fd = checked_open("/ram/source", O_RDWR | O_CREAT);
	checked_sys(ftruncate, source_fd, page_size + largest_range());
	source = (u8 *)sys(mmap, 0, page_size + largest_range(), PROT_READ | PROT_WRITE, MAP_SHARED,
	                   source_fd);
	require((long)source, "mmap");
	copied = (u64 *)source;
	for (u64 i = 0, words = (page_size + largest_range()) / sizeof(*copied); i < words; i++)
		copied[i] = COPIED * (~0UL / 0xff);
}

/* Committed_AS stops at 0, which would hide memory that is uncharged twice. */
static void commit_memory(void)
{
	long policy = checked_number(VM "overcommit_memory", "");

	checked_echo(VM "overcommit_memory", "1");
	checked_sys(madvise,
	            checked_sys(mmap, 0, BOUNDARY, PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1),
	            BOUNDARY, MADV_DONTFORK);
	checked_echo(VM "overcommit_memory", "%d", (int)policy);
}

static const char *const preferences[] = { [ARG_PREFERRED_ASYNC] = "async\n",
	                                   [ARG_PREFERRED_SYNC] = "sync\n",
	                                   [ARG_PREFERRED_ASYMM] = "asymm\n" };
/* The preferred tag check mode at boot, before the user's settings. */
static int boot_preference;

static char *preference_path(char path[TEXT_SIZE], int of_first_cpu)
{
	int cpu = 0;

	if (!of_first_cpu)
		checked_sys(getcpu, &cpu);
	format(path, "/sys/devices/system/cpu/cpu%d/mte_tcf_preferred", cpu);
	return path;
}

/* The preferred tag check mode of this CPU, or 0. */
static int read_preference(void)
{
	char path[TEXT_SIZE], text[16] = {};
	int fd = open(preference_path(path, 0), O_RDONLY), mode = ARG_PREFERRED_ASYMM;

	check(allow(ENOENT, status(fd) ?: sys(read, fd, text, sizeof(text) - 1)), "read of", path);
	sys(close, fd);
	while (mode && !same_text(text, preferences[mode]))
		mode--;
	return mode;
}

static void apply_user_settings(struct thread *self)
{
	const struct setting *setting = &self->message.setting;

	for (self->index = 0;; self->index++) {
		long result;

		send(self, MESSAGE_FETCH_SETTING, 0);
		if (!*setting->path)
			return;
		result = write_file(setting->path, setting->line, length_of(setting->line));
		for (int knob = 0; knob < ARRAY_SIZE(knobs) && !result; knob++)
			shared->pinned_knobs |= same_text(knobs[knob].path, setting->path) << knob;
		if (result) {
			self->message.result.value = result;
			send(self, MESSAGE_REFUSED_SETTING, sizeof(struct result));
		} else {
			pin_thp(setting->path);
		}
	}
}

/* Makes one-time allocations, each of which would make a leak check run its programs again. */
static void warm_up(void)
{
	enum {
		RINGS = 8
	};

	/* The end of a ring blocks a kworker for a grace period, so each starts another one. */
	for (int i = 0; i < RINGS; i++)
		sys(close, checked_sys(io_uring_setup, 1, &(struct resources){}.layout));
	if (!check(make_directory(SECOND_CGROUP), "mkdir of", SECOND_CGROUP))
		check(remove_second_cgroup(), "rmdir of", SECOND_CGROUP);
	/* debugfs allocates at the first open of a file. */
	for (int knob = 0; knob < ARRAY_SIZE(knobs); knob++)
		checked_number(knobs[knob].path, "");
	/* sysfs allocates an inode at the first lookup. */
	for (int order = 1; order < ORDERS; order++) {
		const struct directory_entry *entry;
		struct directory files;

		open_thp_statistics(&files, order);
		while ((entry = next_entry(&files)))
			check(read_number_at(files.fd, entry->name, ""), "read of", entry->name);
	}
}

/* Keep checker/linux/docs/limits.md in step with these settings. */
static void prepare_system(void)
{
	static const char *const settings[][2] = {
		{ "/cgroup/cgroup.subtree_control", "+memory" },
		{ "/cgroup/cgroup.subtree_control", "+hugetlb" },
		/* With a scan size this small, the kernel allows a scan at every tick. */
		{ NUMA "scan_size_mb", "2" },
		{ NUMA "scan_delay_ms", "0" },
		{ NUMA "scan_period_min_ms", "0" },
		{ NUMA "scan_period_max_ms", "0" },
		{ VM "mmap_min_addr", "0" },
		/* With less than 512 MB the kernel turns all of THP off. */
		{ THP "use_zero_page", "1" },
		{ THP "defrag", "madvise" },
		{ THP "khugepaged/defrag", "1" },
		{ THP "enabled", "madvise" },
		{ THP "shmem_enabled", "advise" },
		{ KSM "sleep_millisecs", "1" },
		{ KSM "pages_to_scan", "1000" },
		{ ZSWAP "shrinker_enabled", "1" },
		{ DEBUGFS "failslab/ignore-gfp-wait", "0" },
		{ DEBUGFS "failslab/verbose", "0" },
		{ DEBUGFS "fail_page_alloc/ignore-gfp-wait", "0" },
		{ DEBUGFS "fail_page_alloc/ignore-gfp-highmem", "0" },
		{ DEBUGFS "fail_page_alloc/min-order", "0" },
		{ DEBUGFS "fail_page_alloc/verbose", "0" },
		{ DEBUGFS "fail_make_request/verbose", "0" },
	};

	mount("none", "/proc", "proc");
	mount("none", "/sys", "sysfs");
	mount("none", "/dev", "devtmpfs");
	mount("none", DEBUGFS, "debugfs");
	mount("none", "/cgroup", "cgroup2");
	mount("none", "/ram", "ramfs");
	has_gigantic_pages = read_number("/proc/cmdline", "hugepagesz=") == MAX_HUGE_PAGE >> 20;
	load_modules();
	for (int i = 0; i < ARRAY_SIZE(settings); i++)
		checked_echo(settings[i][0], settings[i][1]);
	keeps_mglru = read_number("/proc/cmdline", "keep_mglru=") > 0;
	if (!keeps_mglru)
		checked_echo(MGLRU, "n");
	/* Selftests expect the kernel's defaults. */
	if (has_command()) {
		checked_echo(VM "mmap_min_addr", "32768");
		checked_echo(KSM "sleep_millisecs", "20");
		checked_echo(KSM "pages_to_scan", "100");
	}
	commit_memory();
	checked_number("/sys/class/zram-control/hot_add", "");
	checked_number("/sys/class/zram-control/hot_add", "");
	make_loop("loop5", SWAP_FILE_SIZE);
	checked_echo("/sys/block/zram2/backing_dev", "/dev/loop5");
	attach_loop("/dev/loop4", checked_open("/large-blocks.img", O_RDWR));
	attach_loop("/dev/loop3", checked_open("/disk.img", O_RDWR));
	/* Swap on a rotating disk has an allocator of its own. */
	checked_echo("/sys/block/loop3/queue/rotational", "1");
	check(make_directory(CGROUP), "mkdir of", CGROUP);
	check(make_directory(OTHER_CGROUPS), "mkdir of", OTHER_CGROUPS);
	checked_echo(OTHER_CGROUPS "cgroup.subtree_control", "+memory");
	boot_preference = read_preference();
	apply_user_settings(&shared->init);
	mount("/dev/loop3", "/disk", "ext4");
	mount("/dev/loop4", "/large-blocks", "ext4");
	create_source();
	scratch_fd = checked_open(DISK "scratch", O_RDWR | O_CREAT | O_DIRECT);
	if (scratch_fd >= 0)
		checked_sys(pwrite, scratch_fd, shared->buffers, 2 * page_size);
	warm_up();
	for (int device = 0; device < ARRAY_SIZE(swap_devices); device++)
		make_swap(device);
	reclaim_fd = checked_open(CGROUP "memory.reclaim", O_WRONLY);
	others_reclaim_fd = checked_open(OTHER_CGROUPS "memory.reclaim", O_WRONLY);
	split_fd = checked_open(DEBUGFS "split_huge_pages", O_WRONLY);
	write_firmware();
	consoles_fd = checked_open("/sys/class/tty/console/active", O_RDONLY);
	kvm_fd = checked_open("/dev/kvm", O_RDWR);
	udmabuf_fd = checked_open("/dev/udmabuf", O_RDWR);
	page_flags_fd = checked_open("/proc/kpageflags", O_RDONLY);
	page_count_fd = checked_open("/proc/kpagecount", O_RDONLY);
	device_fd = checked_open("/dev/mem", O_RDWR);
	device_address = read_number("/proc/cmdline", "device_megabyte=") << 20;
}
