// SPDX-License-Identifier: Apache-2.0
/* Images of memory: core files and hibernation. */
#pragma once

#include "access.h"
#include "state.h"
#include "system.h"

#define CORE_FILE "/ram/core"
#define IMAGE_DEVICE "/dev/ram1"

enum {
	NR_waitid = 95,
	NR_prlimit = 261,
	P_PID = 1,
	WEXITED = 4,
	WNOWAIT = 1 << 24,
	SIGQUIT = 3,
	SEEK_END = 2,
	RLIMIT_CORE = 4,
	MADV_DONTDUMP = 16,
	MADV_DODUMP,
	PT_LOAD = 1,
	PT_AARCH64_MEMTAG_MTE = 0x70000002,
	BYTES_PER_TAG_BYTE = 2 * GRANULE_SIZE
};

struct elf_header {
	u64 unused[4];
	u64 segments_offset;
	u64 unused_more[2];
	u16 segments;
};

struct segment {
	u32 type, flags;
	u64 offset, address, unused, file_size, size, alignment;
};

/* A core file in memory. */
struct core {
	const u8 *bytes;
	u64 size;
};

/* The process that dumps shares our memory. Since Linux 5.16 it dies alone. */
static long prepare_coredump(int child)
{
	u64 unlimited[] = { ~0UL, ~0UL };

	/* All but ELF headers and shared files that have a name, such as the executor's. */
	return echo("/proc/self/coredump_filter", "0x67")
	               ?: echo("/proc/sys/kernel/core_pattern", CORE_FILE)
	               ?: sys(prlimit, child, RLIMIT_CORE, unlimited);
}

/* On the executor's own memory, and the tail of a wide mapping. */
static void advise_outside_range(int advice)
{
	checked_sys(madvise, SHARED_ADDRESS, sizeof(*shared), advice);
	/* This range has holes. */
	(void)sys(madvise, address_of(shared->setup.pages), 2 * FAR_DISTANCE, advice);
}

static const struct segment *segment_at(const struct core *core, u32 type, u64 address)
{
	const struct elf_header *header = (void *)core->bytes;

	for (int i = 0; core->size >= sizeof(*header) && i < header->segments; i++) {
		u64 at = header->segments_offset + i * sizeof(struct segment);
		const struct segment *segment = (void *)(core->bytes + at);

		if (at <= core->size - sizeof(*segment) && segment->type == type &&
		    address - segment->address < segment->size)
			return segment;
	}
	return NULL;
}

static int is_in_file(const struct core *core, const struct segment *segment)
{
	return segment->offset <= core->size && segment->file_size <= core->size - segment->offset;
}

/* Returns whether the page lies in a segment of tags. That must match the one of its data. */
static int read_from_core(const struct core *core, u64 address, struct access *seen)
{
	const struct segment *data = segment_at(core, PT_LOAD, address);
	const struct segment *tags = segment_at(core, PT_AARCH64_MEMTAG_MTE, address);

	seen->fault = FAULT_ERROR;
	if (!data || !is_in_file(core, data))
		return 0;
	if (tags &&
	    (!is_in_file(core, tags) || tags->address != data->address ||
	     tags->size != data->size || tags->file_size != data->file_size / BYTES_PER_TAG_BYTE))
		return 0;
	seen->fault = FAULT_NONE;
	for (int g = 0; g < GRANULES; g++) {
		u64 at = address - data->address + granule_offset(g);
		int stored = at < data->file_size;
		u8 pair = stored && tags ? core->bytes[tags->offset + at / BYTES_PER_TAG_BYTE] : 0;

		seen->data[g] =
			stored ? value_of(load((u64)core->bytes + data->offset + at), g) : 0;
		seen->tags[g] = at / GRANULE_SIZE % 2 ? pair / TAGS : pair % TAGS;
	}
	return tags != NULL;
}

static long do_coredump(struct thread *self)
{
	struct core core = {};
	long fd, size, tagged = 0;

	advise_outside_range(MADV_DONTDUMP);
	checked_sys(kill, self->tracee, SIGQUIT);
	/* The tracee stays a zombie, so that its fail-nth can be read. */
	checked_sys(waitid, P_PID, self->tracee, NULL, WEXITED | WNOWAIT);
	advise_outside_range(MADV_DODUMP);
	fd = note_access_error(open(CORE_FILE, O_RDONLY));
	/* Without a core file, each page reports an error. */
	size = sys(lseek, fd, 0, SEEK_END);
	core.bytes = (u8 *)sys(mmap, 0, size, PROT_READ, MAP_SHARED, fd);
	core.size = status((long)core.bytes) ? 0 : size;
	for (int page = 0; page < self->call.len; page++) {
		tagged += read_from_core(&core, address_of(self->call.va + page),
		                         &self->message.access);
		send(self, MESSAGE_ACCESS, sizeof(struct access));
	}
	if (core.size)
		checked_sys(munmap, core.bytes, core.size);
	sys(close, fd);
	if (fd >= 0)
		checked_sys(unlinkat, AT_FDCWD, CORE_FILE);
	return tagged;
}

/* A kernel without fault injection lacks these files, and can still hibernate. */
static void set_injection(const char *path, int value)
{
	check(allow(ENOENT, echo(path, "%d", value)), "write to", path);
}

/* Thousands of allocations come before the first for tags, so fail-nth counts only that size. */
static void fail_only_tag_buffers(int only)
{
	char path[TEXT_SIZE];
	int size = page_size / BYTES_PER_TAG_BYTE;

	format(path, "/sys/kernel/slab/kmalloc-%d%s/failslab", size >> 10 ?: size,
	       size >> 10 ? "k" : "");
	set_injection(path, only);
	set_injection(DEBUGFS "failslab/cache-filter", only);
	set_injection(DEBUGFS "fail_page_alloc/min-order", only ? ORDERS : 0);
}

static long prepare_hibernation(const struct call *call)
{
	u64 size = call->no_room ? TINY_SWAP_PAGES * page_size : (u64)IMAGE_MEGABYTES << 20;

	write_swap_header(IMAGE_DEVICE, size / page_size);
	checked_echo("/sys/power/resume", IMAGE_DEVICE);
	/* Otherwise the kernel first swaps the pages under test out. */
	checked_echo("/sys/power/image_size", "%d", IMAGE_MEGABYTES << 20);
	fail_only_tag_buffers(1);
	/* The kernel loads the image as soon as it has written it. The plugin drops the tags. */
	return sys(swapon, IMAGE_DEVICE) ?: echo("/sys/power/disk", "test_resume");
}

static void finish_hibernation(void)
{
	char size[TEXT_SIZE];

	/* In /proc/swaps the used part follows the size. A device that is in use stays on. */
	format(size, "\t%d\t", (IMAGE_MEGABYTES << 10) - (int)(page_size >> 10));
	if (read_number("/proc/swaps", size) <= 0)
		checked_sys(swapoff, IMAGE_DEVICE);
	fail_only_tag_buffers(0);
}
