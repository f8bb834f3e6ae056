// SPDX-License-Identifier: Apache-2.0
/* The tables of a C reproducer. CReproducer.java fills them in, and reproducer.c runs them. */
#pragma once

#include "protocol.h"

/* The expected observation of a call. Pages count from the first that the call names. */
struct check {
	int call;
	enum {
		SEEN_DATA,
		SEEN_TAG,
		SEEN_FAULT,
		SEEN_RESULT
	} field;
	int first_page, last_page;
	int first_granule, last_granule;
	enum {
		ONE_OF,
		NONE_OF
	} rule;
	const long *values;
	int count;
};

#define VALUES(...) (const long[]){ __VA_ARGS__ }, sizeof((long[]){ __VA_ARGS__ }) / sizeof(long)

/* An amount that must not grow: a sum of numbers, each after a key at the start of a word.
 * The key $N stands for the N-th word of the file. */
struct leak_counter {
	const char *name;
	struct term {
		int factor;
		const char *path, *key;
	} terms[16];
};

struct test {
	const char *name;
	u64 page_size;
	/* Whether the failure is the end of a process. */
	int process_dies;
	/* Whether the failure is that the program does not run to its end. */
	int must_complete;
	/* If not empty, why the failure may be there although no check fails. */
	const char *blind_spot;
};
