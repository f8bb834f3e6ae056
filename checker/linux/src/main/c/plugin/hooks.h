// SPDX-License-Identifier: Apache-2.0
/* Acts at the entries of some kernel functions, for one request. Hooks.java describes it. */

#pragma GCC visibility push(hidden)

/* Reads the hooks from the host. HOOK_STOP is due once this call has begun. */
void hooks_receive(int stop_call);

void hooks_clear(void);

/* The thread that makes the call is running. */
void hooks_begin_call(int call);

void hooks_end_call(int call);

/* Before a block of the kernel runs. Returns whether its first instruction has a hook. */
int hooks_run(unsigned int cpu, u32 instruction);

#pragma GCC visibility pop
