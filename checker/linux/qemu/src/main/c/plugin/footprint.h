// SPDX-License-Identifier: Apache-2.0
/* Records the kernel memory that a call reads and writes. Footprint.java describes it. */

#pragma GCC visibility push(hidden)

/* rest is the number of instructions from this one to the end of its block. */
void footprint_instrument(void *instruction, u64 pc, u32 word, u32 rest);

/* The clock counts from the start of the call to the end of the block that is running. */
void footprint_begin(u64 (*clock)(void));

/* Sends what was recorded since footprint_begin(), if anything. */
void footprint_emit(int call);

#pragma GCC visibility pop
