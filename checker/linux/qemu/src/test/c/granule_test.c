// SPDX-License-Identifier: Apache-2.0
/* Every value reads back, and no granule with a flipped bit or with misplaced noise does. */
#include <assert.h>
#include <stdint.h>

#include "protocol.h"

#include "../../main/c/executor/granule.h"

static void check(u8 value, int n)
{
	struct granule good = granule_of(value, n);

	assert(value_of(good, n) == value);
	for (u64 bit = 1; bit; bit <<= 1) {
		assert(value_of((struct granule){ good.low ^ bit, good.high }, n) == TORN);
		assert(value_of((struct granule){ good.low, good.high ^ bit }, n) == TORN);
	}
	for (int other = 0; value >= NOISE && other < GRANULES; other++)
		assert(other == n || value_of(good, other) == TORN);
}

int main(void)
{
	for (int value = 0; value < TORN; value++) {
		for (int n = 0; n < GRANULES; n++)
			check(value, n);
	}
	return 0;
}
