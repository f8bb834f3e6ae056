// SPDX-License-Identifier: Apache-2.0
#define _GNU_SOURCE
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "protocol.h"

#include "guest.h"
#include "host.h"
#include "qemu.h"
#include "snapshot.h"

enum {
	MAX_FD = 64,
	PATTERN_SIZE = 1 << 18,
	MAX_FILLED = 192 << 20
};

static u8 *nodes[NODES];
static u64 node_size;
static void *registers[REGISTERS];
static register_reader *shortcut;

static void find_registers(void)
{
	static const char *const names[] = {
		"pc",      "sp",        "cpsr",   "SPSR_EL1",         "TTBR0_EL1", "TTBR1_EL1",
		"TCR_EL1", "TPIDR_EL1", "SP_EL0", "ID_AA64MMFR2_EL1", "TPIDR_EL0", "FAR_EL1"
	};
	struct array *descriptors = qemu_plugin_get_registers();
	u64 found = 0;

	for (unsigned int i = 0; i < descriptors->length; i++) {
		struct register_descriptor *descriptor =
			(void *)(descriptors->data + i * g_array_get_element_size(descriptors));

		for (int reg = 0; reg < REGISTERS; reg++) {
			char general[8];

			snprintf(general, sizeof(general), "x%d", reg);
			if (!strcmp(descriptor->name, reg < PC ? general : names[reg - PC])) {
				registers[reg] = descriptor->handle;
				found |= 1UL << reg;
			}
		}
	}
	if (found != (1UL << REGISTERS) - 1)
		fail("this QEMU does not show the system registers");
}

void read_registers_with(register_reader *reader)
{
	shortcut = reader;
}

u64 read_register(int reg)
{
	static struct array *bytes;
	u64 value;

	if (shortcut && shortcut(reg, &value))
		return value;
	if (!bytes)
		find_registers();
	bytes = bytes ? g_byte_array_set_size(bytes, 0) : g_byte_array_new();
	qemu_plugin_read_register(registers[reg], bytes);
	return reg == PSTATE ? *(u32 *)bytes->data : *(u64 *)bytes->data;
}

/* A file of PATTERN_SIZE stale bytes. */
static int create_pattern(void)
{
	u8 piece[4096];
	int fd = memfd_create("stale", 0);

	memset(piece, STALE_DATA, sizeof(piece));
	for (u64 at = 0; at < PATTERN_SIZE; at += sizeof(piece)) {
		if (write(fd, piece, sizeof(piece)) != sizeof(piece))
			fail("cannot fill the guest's memory");
	}
	return fd;
}

/* In QEMU's own mapping of RAM the pattern is copy-on-write, so a page costs the host no memory
 * until the guest writes it. Through another mapping, QEMU sees only what is written. */
static int fill(u8 *start, long size, int pattern, int own_mapping)
{
	if (!own_mapping)
		return pread(pattern, start, size, 0) == size;
	return mmap(start, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_FIXED, pattern, 0) ==
	       start;
}

/* Fills the pages that QEMU has loaded nothing into, so that a missing clear shows. Of a large node
 * it fills the part that the kernel uses first. */
static void fill_holes(int fd, u8 *ram, int own_mapping)
{
	long end = node_size < MAX_FILLED ? node_size : MAX_FILLED;
	int pattern = create_pattern();
	long hole = 0;

	while ((hole = lseek(fd, hole, SEEK_HOLE)) >= 0 && hole < end) {
		long data = lseek(fd, hole, SEEK_DATA);
		long limit = data < 0 || data > end ? end : data;

		for (long size; hole < limit; hole += size) {
			size = limit - hole < PATTERN_SIZE ? limit - hole : PATTERN_SIZE;
			if (!fill(ram + hole, size, pattern, own_mapping))
				fail("cannot fill the guest's memory");
		}
	}
	close(pattern);
}

/* Plugins cannot write to guest memory. Its memfds are open in this process, in the order of the
 * NUMA nodes. */
u64 map_memory(int snapshots)
{
	int found = 0;

	for (int fd = 0; fd < MAX_FD && found < NODES; fd++) {
		char link[32], name[64] = "";
		struct stat file;

		snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
		if (readlink(link, name, sizeof(name) - 1) < 0 || !strstr(name, "memory-backend") ||
		    fstat(fd, &file))
			continue;
		node_size = file.st_size;
		nodes[found] = snapshots ? snapshot_ram(found)
		                         : mmap(NULL, node_size, PROT_READ | PROT_WRITE, MAP_SHARED,
		                                fd, 0);
		if (nodes[found] != MAP_FAILED)
			fill_holes(fd, nodes[found++], snapshots);
	}
	if (found < NODES)
		fail("cannot map the guest's memory");
	if (snapshots)
		snapshot_fill_tags(STALE_TAG);
	return NODES * node_size;
}

void *physical(u64 address)
{
	u64 offset = address - RAM_BASE;

	for (int node = 0; node < NODES; node++, offset -= node_size) {
		if (offset < node_size)
			return nodes[node] + offset;
	}
	return NULL;
}

struct tables tables_of(int ttbr)
{
	static const int page_bits[] = { 12, 16, 14, 12 };
	u64 tcr;

	tcr = read_register(TCR);
	return (struct tables){
		/* With 16K pages and 48 address bits, the root has only two entries. */
		.root = read_register(ttbr) & ADDRESS_MASK & -(2 * sizeof(u64)),
		.address_bits = 64 - (tcr >> (ttbr == TTBR0 ? 0 : 16) & 0x3f),
		.page_bits = page_bits[tcr >> 14 & 3],
	};
}

int root_shift(const struct tables *tables)
{
	int top = tables->address_bits - 1;

	return top - (top - tables->page_bits) % (tables->page_bits - 3);
}

u64 walk(const struct tables *tables, u64 address, int *shift)
{
	int index_bits = tables->page_bits - 3;
	u64 table = tables->root;

	address &= ~0UL >> (64 - tables->address_bits);
	*shift = root_shift(tables);
	for (;; *shift -= index_bits) {
		u64 *entry =
			physical(table + (address >> *shift) % (1UL << index_bits) * sizeof(u64));

		if (!entry)
			return 0;
		if (*shift <= tables->page_bits || !(*entry & PTE_VALID) || !(*entry & PTE_TABLE))
			return *entry;
		table = *entry & ADDRESS_MASK & -(1UL << tables->page_bits);
	}
}

u64 translate(const struct tables *tables, u64 address, u64 forbidden_bits)
{
	int shift;
	u64 entry = walk(tables, address, &shift);

	if (!(entry & PTE_VALID) || entry & forbidden_bits)
		return 0;
	return (entry & ADDRESS_MASK & -(1UL << shift)) + address % (1UL << shift);
}

const struct tables *kernel_tables(void)
{
	static struct tables kernel;

	if (!kernel.root)
		kernel = tables_of(TTBR1);
	return &kernel;
}

int unwind(const struct tables *kernel, u64 *stack, int depth, int max_depth)
{
	return unwind_from(kernel, read_register(FP), stack, depth, max_depth);
}

int unwind_from(const struct tables *kernel, u64 frame, u64 *stack, int depth, int max_depth)
{
	u64 *record;

	while (depth < max_depth && frame >> 63 && frame % 16 == 0 &&
	       (record = physical(translate(kernel, frame, 0)))) {
		frame = record[0];
		stack[depth++] = record[1];
	}
	return depth;
}
