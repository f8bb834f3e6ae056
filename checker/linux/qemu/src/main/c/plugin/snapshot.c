// SPDX-License-Identifier: Apache-2.0
/*
 * Snapshots need more of QEMU than the plugin interface. None of that is stable, so the host tests
 * them after each boot.
 *
 * QEMU's own loadvm is slow and drops all translated code. Here its migration code saves only the
 * CPUs, the GIC and the UART, since the guest leaves other devices alone after its boot. RAM and
 * tags are write-protected, and a chunk is copied before its first write. The fast paths announce
 * writes instead, which spares the page faults.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <link.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <unistd.h>

#include "protocol.h"

#include "host.h"
#include "snapshot.h"

#define INTERNALS(X)                                                                             \
	X(void *, qemu_get_cpu, (int index))                                                     \
	X(void, async_run_on_cpu, (void *cpu, void (*work)(void *cpu, u64 data), u64 data))      \
	X(void, cpu_loop_exit_restore, (void *cpu, void *host_pc))                               \
	X(void, cpu_exit, (void *cpu))                                                           \
	X(void, tlb_destroy, (void *cpu))                                                        \
	X(void, tlb_init, (void *cpu))                                                           \
	X(void, tlb_flush, (void *cpu))                                                          \
	X(void *, object_resolve_path_type, (const char *path, const char *type, bool *many))    \
	X(const struct layout *, qdev_get_vmsd, (void *device))                                  \
	X(void *, qio_channel_buffer_new, (size_t capacity))                                     \
	X(long, qio_channel_io_seek, (void *channel, long offset, int whence, void *error))      \
	X(void *, qemu_file_new_input, (void *channel))                                          \
	X(void *, qemu_file_new_output, (void *channel))                                         \
	X(void, qemu_put_byte, (void *file, int byte))                                           \
	X(int, qemu_get_byte, (void *file))                                                      \
	X(int, qemu_fflush, (void *file))                                                        \
	X(int, qemu_fclose, (void *file))                                                        \
	X(void, object_unref, (void *object))                                                    \
	/* QEMU 10.0 ignores the last argument of these two. */                                  \
	X(int, vmstate_save_state, (void *file, const void *, void *, void *json, void *error))  \
	X(int, vmstate_load_state, (void *file, const void *, void *, int version, void *error)) \
	X(void *, qemu_ram_block_by_name, (const char *name))                                    \
	X(u8 *, qemu_ram_get_host_addr, (void *block))                                           \
	X(u64, qemu_ram_get_used_length, (void *block))                                          \
	X(int, address_space_write, (void *space, u64 to, u64 attributes, void *from, u64 size)) \
	X(u8, address_space_memory, [])                                                          \
	X(const struct layout, vmstate_cpu_common, )                                             \
	X(const struct layout, vmstate_arm_cpu, )                                                \
	X(u8, timers_state, [])                                                                  \
	X(bool, tcg_allowed, )                                                                   \
	X(u32, g_rand_int, (void *generator))

/* The start of a VMStateDescription. */
struct layout {
	const char *name;
	bool flags[2];
	int version;
};

INTERNALS(DECLARE_INTERNAL)

enum {
	/* Each writable chunk may be a VMA, and a process gets 65530 of those. */
	MIN_PROTECTED_SIZE = 16384,
	/* Where writes are announced, a chunk is one of QEMU's pages or its tags. */
	ANNOUNCED_SIZE = 4096,
	BYTES_PER_TAG_BYTE = 32,
	/* The unit of comparison. */
	PIECE_SIZE = 1024,
	/* A fault costs about as much as this many comparisons of a chunk. */
	MAX_IDLE_RESETS = 12,
	MAX_CLOCK_SIZE = 256,
	MAX_DEVICES = 8,
	TAG_REGION = NODES,
	PLUGIN_REGION,
	REGIONS
};

static struct snapshot {
	u64 random;
	/* A copy of timers_state, which holds the instruction count. */
	u8 clock[MAX_CLOCK_SIZE];
	void *channel, *input, *output;
} snapshots[SNAPSHOTS];

static struct device {
	const struct layout *layout;
	void *object;
} devices[MAX_DEVICES];
static int device_count;

static struct region {
	u8 *start;
	u64 size, chunk_size;
	/* For each snapshot, room for a copy of the region. Only copied chunks are valid. */
	u8 *copies[SNAPSHOTS];
	struct chunk *chunks;
} regions[REGIONS];

/*
 * The copied chunks. All others are the same in memory and in both snapshots. One that is not
 * writable is the same in memory and in SNAPSHOT_POINT, so a reset to that need not compare it.
 */
static struct chunk {
	/* NULL unless the chunk is copied. */
	struct region *region;
	u64 offset;
	int idle_resets;
	bool writable, has_initial;
} **copied;
static u32 copied_count;

static bool has_point, announcing;
static u64 clock_size;
static u64 random_state;

/* The size of a write-protected chunk. An arm64 host may have pages of 64 KB. */
static u64 protected_size(void)
{
	return getpagesize() > MIN_PROTECTED_SIZE ? getpagesize() : MIN_PROTECTED_SIZE;
}

/* RNDR reads GLib's generator, which QEMU does not save. */
static u32 next_random(void *unused)
{
	random_state = random_state * 6364136223846793005 + 1;
	return random_state >> 32;
}

/* QEMU shrinks its TLB by the host's clock. A guest can tell, from the access flag or when it omits
 * a flush. */
static int frozen_time(struct timeval *time, void *zone)
{
	static struct timeval frozen;

	if (!device_count)
		gettimeofday(&frozen, zone);
	*time = frozen;
	return 0;
}

struct redirection {
	void *from, *to;
};

/* Rewrites the program's global offset table. Returns 1 if the function is in it, or -1. */
static int redirect_in(struct dl_phdr_info *program, size_t size, void *data)
{
	const struct redirection *redirection = data;
	long page = getpagesize();
	int found = -1;

	for (int i = 0; i < program->dlpi_phnum; i++) {
		const ElfW(Phdr) *segment = &program->dlpi_phdr[i];
		void **table = (void **)(program->dlpi_addr + segment->p_vaddr);

		if (segment->p_type != PT_GNU_RELRO)
			continue;
		for (void **entry = table; entry < table + segment->p_memsz / sizeof(*table);
		     entry++) {
			if (*entry != redirection->from ||
			    mprotect((void *)((u64)entry & -page), page, PROT_READ | PROT_WRITE))
				continue;
			*entry = redirection->to;
			found = 1;
		}
	}
	return found;
}

bool redirect(void *from, void *to)
{
	return dl_iterate_phdr(redirect_in, &(struct redirection){ from, to }) > 0;
}

u64 size_of_symbol(const void *address)
{
	const ElfW(Sym) *symbol = NULL;
	Dl_info unused;

	dladdr1(address, &unused, (void **)&symbol, RTLD_DL_SYMENT);
	return symbol ? symbol->st_size : 0;
}

const char *snapshot_prepare(void)
{
#define REQUIRE(type, name, suffix) \
	if (!&name)                 \
		return "the symbol " #name;
	INTERNALS(REQUIRE)
	if (!dlsym(RTLD_DEFAULT, "current_cpu"))
		return "the symbol current_cpu";
	clock_size = size_of_symbol(timers_state);
	if (!clock_size || clock_size > MAX_CLOCK_SIZE)
		return "a timers_state of the usual size";
	if (!redirect(g_rand_int, next_random) || !redirect(gettimeofday, frozen_time))
		return "symbols that are bound at load time";
	return NULL;
}

static struct region *find_region(int index)
{
	struct region *region = &regions[index];
	char name[16] = "mach-virt.tag";
	void *block;

	if (index == PLUGIN_REGION)
		return region;
	if (index != TAG_REGION)
		snprintf(name, sizeof(name), "m%d", index);
	block = qemu_ram_block_by_name(name);
	if (!block)
		fail("cannot find the guest's memory");
	region->start = qemu_ram_get_host_addr(block);
	region->size = qemu_ram_get_used_length(block);
	return region;
}

u8 *snapshot_ram(int node)
{
	return find_region(node)->start;
}

void *snapshot_allocate(u64 size)
{
	struct region *region = &regions[PLUGIN_REGION];

	region->size = (size + protected_size() - 1) & -protected_size();
	region->start = mmap(NULL, region->size, PROT_READ | PROT_WRITE,
	                     MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
	if (region->start == MAP_FAILED)
		fail("out of memory for the copies of page tables");
	return region->start;
}

void snapshot_fill_tags(int tag)
{
	struct region *region = find_region(TAG_REGION);

	memset(region->start, tag << 4 | tag, region->size);
}

static void copy_chunk(const struct chunk *chunk, int snapshot)
{
	memcpy(chunk->region->copies[snapshot] + chunk->offset,
	       chunk->region->start + chunk->offset, chunk->region->chunk_size);
}

static bool set_writable(struct chunk *chunk, bool writable)
{
	if (mprotect(chunk->region->start + chunk->offset, protected_size(),
	             writable ? PROT_READ | PROT_WRITE : PROT_READ))
		return false;
	chunk->writable = writable;
	chunk->idle_resets = 0;
	return true;
}

static bool is_announced(const struct region *region)
{
	return announcing && region != &regions[PLUGIN_REGION];
}

static struct chunk *copied_chunk(struct region *region, u64 index)
{
	struct chunk *chunk = &region->chunks[index];

	if (chunk->region)
		return chunk;
	chunk->region = region;
	chunk->offset = index * region->chunk_size;
	if (!chunk->has_initial)
		copy_chunk(chunk, SNAPSHOT_INITIAL);
	chunk->has_initial = true;
	if (has_point)
		copy_chunk(chunk, SNAPSHOT_POINT);
	copied[copied_count++] = chunk;
	return chunk;
}

static void on_first_write(int number, siginfo_t *info, void *unused)
{
	for (struct region *region = regions; region < regions + REGIONS; region++) {
		u64 offset = (u8 *)info->si_addr - region->start;

		if (offset < region->size &&
		    set_writable(copied_chunk(region, offset / protected_size()), true))
			return;
	}
	signal(number, SIG_DFL);
}

void snapshot_expect_announcements(void)
{
	announcing = true;
}

void snapshot_announce(u64 address)
{
	u64 page = (address - RAM_BASE) / ANNOUNCED_SIZE,
	    per_node = regions[0].size / ANNOUNCED_SIZE;

	if (!announcing || !copied || page >= NODES * per_node)
		return;
	copied_chunk(&regions[page / per_node], page % per_node)->writable = true;
	copied_chunk(&regions[TAG_REGION], page)->writable = true;
}

void snapshot_clear_tags(void)
{
	struct region *region = &regions[TAG_REGION];
	u8 stale[ANNOUNCED_SIZE / BYTES_PER_TAG_BYTE];

	memset(stale, STALE_TAG << 4 | STALE_TAG, sizeof(stale));
	for (u64 at = 0; at < region->size; at += sizeof(stale)) {
		if (!memcmp(region->start + at, stale, sizeof(stale)))
			continue;
		snapshot_announce(RAM_BASE + at * BYTES_PER_TAG_BYTE);
		memset(region->start + at, 0, sizeof(stale));
	}
}

static void *allocate(u64 size)
{
	void *memory = calloc(1, size);

	if (!memory)
		fail("out of memory for a snapshot");
	return memory;
}

static void protect_memory(void)
{
	struct sigaction action = { .sa_sigaction = on_first_write, .sa_flags = SA_SIGINFO };
	u64 total = 0;

	sigaction(SIGSEGV, &action, NULL);
	for (int i = 0; i < REGIONS; i++) {
		struct region *region = find_region(i);

		for (int snapshot = 0; snapshot < SNAPSHOTS; snapshot++)
			region->copies[snapshot] = allocate(region->size);
		region->chunk_size = !is_announced(region) ? protected_size()
		                     : i == TAG_REGION     ? ANNOUNCED_SIZE / BYTES_PER_TAG_BYTE
		                                           : ANNOUNCED_SIZE;
		region->chunks = allocate(region->size / region->chunk_size * sizeof(struct chunk));
		if (region->size % protected_size() ||
		    (!is_announced(region) && mprotect(region->start, region->size, PROT_READ)))
			fail("cannot write-protect the guest's memory");
		total += region->size / region->chunk_size;
	}
	copied = allocate(total * sizeof(*copied));
}

static void add_device(const char *type)
{
	void *object = object_resolve_path_type("", type, NULL);

	if (!object)
		fail("cannot find a device");
	devices[device_count++] = (struct device){ qdev_get_vmsd(object), object };
}

static void find_devices(void)
{
	for (int i = 0; qemu_get_cpu(i); i++) {
		devices[device_count++] = (struct device){ &vmstate_cpu_common, qemu_get_cpu(i) };
		devices[device_count++] = (struct device){ &vmstate_arm_cpu, qemu_get_cpu(i) };
	}
	add_device("arm-gicv3");
	add_device("pl011");
}

/* QEMU must see a write to RAM, to drop the code that it has translated from there. A static key
 * changes single instructions, so as little as possible is written. */
static void restore_piece(const struct region *region, u64 offset, u64 *old)
{
	u64 *current = (u64 *)(region->start + offset);
	int first = 0, end = PIECE_SIZE / sizeof(u64);

	while (current[first] == old[first])
		first++;
	while (current[end - 1] == old[end - 1])
		end--;
	address_space_write(address_space_memory,
	                    RAM_BASE + (region - regions) * region->size + offset +
	                            first * sizeof(u64),
	                    0, old + first, (end - first) * sizeof(u64));
}

/* Returns whether it had changed. */
static bool restore_chunk(const struct chunk *chunk, int snapshot)
{
	const struct region *region = chunk->region;
	u64 step = region->chunk_size < PIECE_SIZE ? region->chunk_size : PIECE_SIZE;
	bool changed = false;

	for (u64 at = chunk->offset; at < chunk->offset + region->chunk_size; at += step) {
		u8 *old = region->copies[snapshot] + at;

		if (!memcmp(region->start + at, old, step))
			continue;
		if (region < &regions[NODES])
			restore_piece(region, at, (u64 *)old);
		else
			memcpy(region->start + at, old, step);
		changed = true;
	}
	return changed;
}

static void restore_memory(int snapshot)
{
	has_point = snapshot == SNAPSHOT_POINT;
	for (u32 i = copied_count; i--;) {
		struct chunk *chunk = copied[i];
		bool changed;

		if (has_point && !chunk->writable)
			continue;
		/* If the chunk is write-protected, restoring it faults and makes it writable. */
		changed = restore_chunk(chunk, snapshot);
		if (is_announced(chunk->region))
			chunk->writable = false;
		else if (changed)
			chunk->idle_resets = 0;
		else if (chunk->writable && ++chunk->idle_resets > MAX_IDLE_RESETS)
			set_writable(chunk, false);
		if (!has_point && !chunk->writable) {
			chunk->region = NULL;
			copied[i] = copied[--copied_count];
		}
	}
}

static void restore_devices(const struct snapshot *snapshot)
{
	random_state = snapshot->random;
	memcpy(timers_state, snapshot->clock, clock_size);
	qio_channel_io_seek(snapshot->channel, 0, SEEK_SET, NULL);
	for (struct device *device = devices; device < devices + device_count; device++) {
		/* Otherwise QEMU 10.0 drops all translated code. */
		tcg_allowed = device->layout != &vmstate_cpu_common;
		if (vmstate_load_state(snapshot->input, device->layout, device->object,
		                       device->layout->version, NULL) ||
		    qemu_get_byte(snapshot->input))
			fail("cannot restore a device");
	}
	for (int i = 0; qemu_get_cpu(i); i++) {
		/* A flush alone would keep the size that the TLB has grown to. */
		tlb_destroy(qemu_get_cpu(i));
		tlb_init(qemu_get_cpu(i));
		tlb_flush(qemu_get_cpu(i));
	}
}

static void save_devices(struct snapshot *snapshot)
{
	if (snapshot->channel) {
		qemu_fclose(snapshot->output);
		qemu_fclose(snapshot->input);
		object_unref(snapshot->channel);
	}
	snapshot->channel = qio_channel_buffer_new(0);
	snapshot->input = qemu_file_new_input(snapshot->channel);
	snapshot->output = qemu_file_new_output(snapshot->channel);
	for (struct device *device = devices; device < devices + device_count; device++) {
		if (vmstate_save_state(snapshot->output, device->layout, device->object, NULL,
		                       NULL))
			fail("cannot save a device");
		/* The loader looks ahead for subsections. */
		qemu_put_byte(snapshot->output, 0);
	}
	qemu_fflush(snapshot->output);
	memcpy(snapshot->clock, timers_state, clock_size);
	snapshot->random = random_state;
}

static void save(void *cpu, u64 snapshot)
{
	if (snapshot == SNAPSHOT_INITIAL) {
		find_devices();
		protect_memory();
	}
	has_point = snapshot == SNAPSHOT_POINT;
	for (u32 i = 0; i < copied_count; i++) {
		if (copied[i]->writable)
			copy_chunk(copied[i], snapshot);
		copied[i]->writable &= !is_announced(copied[i]->region);
	}
	save_devices(&snapshots[snapshot]);
	/* The first run must start like every later one. */
	restore_devices(&snapshots[snapshot]);
}

static void restore(void *cpu, u64 snapshot)
{
	restore_memory(snapshot);
	restore_devices(&snapshots[snapshot]);
}

/* Devices can be touched only outside translated code, where QEMU holds its big lock. */
static __attribute__((noreturn)) void leave_guest(int cpu, void (*work)(void *, u64), int snapshot,
                                                  void *host_pc)
{
	async_run_on_cpu(qemu_get_cpu(cpu), work, snapshot);
	cpu_loop_exit_restore(qemu_get_cpu(cpu), host_pc);
	__builtin_unreachable();
}

void *running_cpu(void)
{
	/* current_cpu is thread-local, and one thread runs all CPUs. */
	static void **current;

	current = current ?: dlsym(RTLD_DEFAULT, "current_cpu");
	return *current;
}

void pass_turn(void *host_pc)
{
	cpu_exit(running_cpu());
	cpu_loop_exit_restore(running_cpu(), host_pc);
}

void snapshot_save(int cpu, int snapshot, void *host_pc)
{
	leave_guest(cpu, save, snapshot, host_pc);
}

void snapshot_restore(int cpu, int snapshot)
{
	leave_guest(cpu, restore, snapshot, NULL);
}
