// SPDX-License-Identifier: Apache-2.0
/* Reports what the kernel does to user page tables and to the TLBs. The host judges it. */

#pragma GCC visibility push(hidden)

/* Call this once, before any other function. */
void monitor_prepare(u64 ram_size, int cpu_count);

/* For each instruction of the kernel, when it is translated. */
void monitor_instrument(void *instruction, u64 pc, u32 word);

/* The same for user space. */
void monitor_instrument_user(void *instruction, u32 word);

/* Sends the events since the last such message. */
void monitor_emit(int call);

#pragma GCC visibility pop
