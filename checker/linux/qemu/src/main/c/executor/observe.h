// SPDX-License-Identifier: Apache-2.0
/* Reports what a process or an administrator can see. The host decides what it means. */
#pragma once

#include "state.h"
#include "system.h"

static long send_contents(struct thread *self, int fd)
{
	long size;

	while ((size = sys(read, fd, self->message.text, sizeof(self->message.text))) > 0)
		send(self, MESSAGE_TEXT, size);
	return size;
}

/* A file that this kernel lacks is empty. */
static void send_file(struct thread *self, const char *path)
{
	int fd = open(path, O_RDONLY);

	check(allow(ENOENT, status(fd) ?: send_contents(self, fd)), "read of", path);
	sys(close, fd);
}

#define send_text(self, ...) send(self, MESSAGE_TEXT, format((self)->message.text, __VA_ARGS__))

/* A form feed and a name start each section. */
static void send_section(struct thread *self, const char *name, const char *path)
{
	send_text(self, "\f%s\n", name);
	send_file(self, path);
}

/* A folio is aligned to its size, so it covers an aligned block whose middle is a tail page. */
static long folio_order(u64 pfn)
{
	int order = 0;

	while (read_entry(page_flags_fd, (pfn & -(2UL << order)) + (1UL << order)) >>
	               KPF_COMPOUND_TAIL_BIT &
	       1)
		order++;
	return status(page_flags_fd) ?: order;
}

static void observe_pages(struct thread *self, int va, int len)
{
	int pages[SAMPLES] = { va, va + len / 2, va + len - 1 };
	struct page_state *states = self->message.pages;
	int pagemap = open(PAGEMAP, O_RDONLY);
	u64 pointers[SAMPLES];
	int nodes[SAMPLES];
	long result;

	check(allow(ENOENT, pagemap), "open of", PAGEMAP);
	for (int i = 0; i < SAMPLES; i++)
		pointers[i] = pointer_to(pages[i]);
	result = sys(move_pages, 0, SAMPLES, pointers, NULL, nodes);
	for (int i = 0; i < SAMPLES; i++) {
		u64 entry = read_entry(pagemap, address_of(pages[i]) / page_size);
		u64 pfn = entry >> PAGEMAP_PRESENT_BIT ? entry & PAGEMAP_PFN : (u64)self->call.pfn;
		u8 resident = 0;

		states[i].pagemap = entry;
		states[i].flags = pfn ? read_entry(page_flags_fd, pfn) : 0;
		states[i].count = pfn ? read_entry(page_count_fd, pfn) : 0;
		states[i].resident = sys(mincore, pointers[i], page_size, &resident) ?: resident;
		states[i].node = result ?: nodes[i];
		/* A search has no use for the order, and observes pages after every call. */
		if (self->call.view == ARG_VIEW_EACH)
			states[i].order = folio_order(pfn);
	}
	sys(close, pagemap);
	send(self, MESSAGE_PAGE_STATES, SAMPLES * sizeof(*states));
}

static void observe_each_page(struct thread *self, int va, int len)
{
	for (; len > 0; va += SAMPLES, len -= SAMPLES)
		observe_pages(self, va, len < SAMPLES ? len : SAMPLES);
}

static void observe_process(struct thread *self)
{
	send_text(self, "\frange\n%x %x %x\n", shared->base, shared->unit, shared->origin);
	send_section(self, "smaps", "/proc/self/smaps");
	send_section(self, "status", "/proc/self/status");
}

static void observe_file(struct thread *self)
{
	enum {
		STAT_WORDS = 16,
		SIZE = 6,
		BLOCKS = 8,
		MAX_EXTENTS = 8
	};
	u64 stat[STAT_WORDS] = {};
	long at = shared->origin;

	checked_sys(fstat, shared->file, stat);
	send_text(self, "\ffile\nst_blocks %d\nst_size %x\nSEEK_HOLE", (int)stat[BLOCKS],
	          stat[SIZE] - shared->origin);
	for (int i = 0; i < MAX_EXTENTS && (at = sys(lseek, shared->file, at, SEEK_DATA)) >= 0;
	     i++) {
		int first = (at - shared->origin) / shared->unit;

		at = sys(lseek, shared->file, at, SEEK_HOLE);
		send_text(self, " %d-%d", first, (int)((at - shared->origin - 1) / shared->unit));
	}
	if (at >= 0 && sys(lseek, shared->file, at, SEEK_DATA) >= 0)
		note_detour(DETOUR_PART_OF_RANGE, 0);
	check(allow(ENXIO, at), "lseek", "");
}

static void observe_thp_size(struct thread *self, int order)
{
	const struct directory_entry *entry;
	struct directory files;

	send_text(self, "\fhugepages-%dkB\n", kilobytes_of(order));
	open_thp_statistics(&files, order);
	while ((entry = next_entry(&files)))
		send_text(self, "%s %d\n", entry->name,
		          (int)read_number_at(files.fd, entry->name, ""));
}

static void observe_every_thp_size(struct thread *self)
{
	for (int order = 1; sizeof(u64) << order <= page_size; order++)
		observe_thp_size(self, order);
}

static void observe_system(struct thread *self)
{
	static const char *const cgroup_files[] = { "memory.current", "memory.swap.current",
		                                    "memory.stat", "memory.events" };
	static const char *const pool_counters[] = { "nr", "free", "resv", "surplus" };
	char path[TEXT_SIZE];

	drain_lru_batches();
	flush(VM "stat_refresh");
	send_section(self, "vmstat", "/proc/vmstat");
	send_section(self, "meminfo", "/proc/meminfo");
	for (int i = 0; i < ARRAY_SIZE(cgroup_files); i++) {
		format(path, CGROUP "%s", cgroup_files[i]);
		send_section(self, cgroup_files[i], path);
	}
	send_text(self, "\fhugetlb pool\n");
	for (int i = 0; i < ARRAY_SIZE(pool_counters) && shared->setup.hugetlb; i++)
		send_text(self, "%s_hugepages %d\n", pool_counters[i],
		          (int)pool_counter(path, pool_counters[i]));
	for (int order = 1; order <= shared->setup.order; order++) {
		if (enables_order(&shared->setup, order))
			observe_thp_size(self, order);
	}
	observe_file(self);
}

static long do_observe(struct thread *self)
{
	if (self->call.view == ARG_VIEW_PAGES)
		observe_pages(self, self->call.va, self->call.len);
	else if (self->call.view == ARG_VIEW_EACH)
		observe_each_page(self, self->call.va, self->call.len);
	else if (self->call.view == ARG_VIEW_PROCESS)
		observe_process(self);
	else if (self->call.view == ARG_VIEW_FILE)
		observe_file(self);
	else if (self->call.view == ARG_VIEW_THP)
		observe_every_thp_size(self);
	else
		observe_system(self);
	flush_console();
	return 0;
}
