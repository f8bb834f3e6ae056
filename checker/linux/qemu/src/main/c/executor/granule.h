// SPDX-License-Identifier: Apache-2.0
/* The specification has one value for each granule. These are its bytes. */
#pragma once

#include "protocol.h"

struct granule {
	u64 low;
	u64 high;
};

/* The n-th word of a page of noise. The factor is 2^64 divided by the golden ratio. */
static inline u64 noise(u64 n)
{
	const u64 factor = 0x9e3779b97f4a7c15;
	u64 word = (n + 1) * factor;

	return (word ^ word >> 32) * factor;
}

/* The 16 bytes that stand for a value in the n-th granule of a page. Some leave one word zero, so
 * that code which looks at only some words of a page is noticed. */
static inline struct granule granule_of(u8 value, int n)
{
	u64 word = value * (~0UL / 0xff);

	if (value >= NOISE)
		return (struct granule){ word ^ noise(2 * n), word ^ noise(2 * n + 1) };
	return (struct granule){ value % 8 == 6 ? 0 : word, value % 8 == 5 ? 0 : word };
}

static inline int holds(struct granule granule, u8 value, int n)
{
	struct granule expected = granule_of(value, n);

	return granule.low == expected.low && granule.high == expected.high;
}

/* The inverse of granule_of(), or TORN. */
static inline u8 value_of(struct granule granule, int n)
{
	u8 value = granule.low | granule.high;

	if (!(granule.low | granule.high) || (value < NOISE && holds(granule, value, n)))
		return value;
	value = granule.low ^ noise(2 * n);
	return holds(granule, value, n) ? value : TORN;
}
