// SPDX-License-Identifier: Apache-2.0
#include "guest.c"

#include <assert.h>
#include <stdlib.h>

enum {
	/* Where QEMU has loaded something. The host may give it a huge page. */
	LOADED = 2 << 20
};

void fail(const char *why)
{
	puts(why);
	exit(1);
}

static u8 *map(int fd)
{
	return mmap(NULL, node_size, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
}

/* Returns the bytes that the file of RAM then occupies. */
static u64 only_holes_are_filled(int own_mapping)
{
	int fd = memfd_create("ram", 0);
	u8 *ram = map(fd);
	struct stat file;

	assert(!ftruncate(fd, node_size));
	memset(ram + LOADED, 1, LOADED);
	fill_holes(fd, own_mapping ? ram : map(fd), own_mapping);
	/* No other copy of the pattern may change with it. */
	ram[0] = 0;
	for (u64 at = 1; at < node_size; at++)
		assert(ram[at] == (at / LOADED == 1 ? 1 : STALE_DATA));
	assert(!fstat(fd, &file));
	return file.st_blocks * 512;
}

int main(void)
{
	node_size = 3 * LOADED;
	assert(only_holes_are_filled(1) == LOADED);
	assert(only_holes_are_filled(0) == node_size);
}
