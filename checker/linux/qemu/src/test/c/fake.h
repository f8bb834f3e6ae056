// SPDX-License-Identifier: Apache-2.0
/* A guest for tests of the plugin, which include the file that they test. The kernel maps all RAM
 * at LINEAR. */
#include <stdio.h>

#define LINEAR 0xffff000000000000UL
#define EXPECT(condition) \
	((condition) ? 0 : (printf("%s: expected %s\n", __func__, #condition), failures++))

enum {
	PAGE_BITS = 12,
	PAGE = 1 << PAGE_BITS,
	RAM_SIZE = 64 * PAGE
};

static u8 ram[RAM_SIZE] __attribute__((aligned(PAGE)));
static int failures;

void *physical(u64 address)
{
	return address - RAM_BASE < RAM_SIZE ? ram + (address - RAM_BASE) : NULL;
}

u64 translate(const struct tables *tables, u64 address, u64 forbidden_bits)
{
	return address - LINEAR < RAM_SIZE ? RAM_BASE + address - LINEAR : 0;
}

/* A process has one level of tables. */
int root_shift(const struct tables *tables)
{
	return PAGE_BITS;
}

static void poke(u64 address, u64 value)
{
	memcpy(ram + (address - LINEAR), &value, sizeof(value));
}
