// SPDX-License-Identifier: Apache-2.0
/* Acts at the entries of some kernel functions, for one request. Hooks.java describes it. */

#pragma GCC visibility push(hidden)

/* Reads the hooks from the host. HOOK_STOP and HOOK_INTERRUPT refer to this call. */
void hooks_receive(int call);

void hooks_clear(void);

/* The thread that makes the call is running. */
void hooks_begin_call(int call);

void hooks_end_call(int call);

/* Called before a kernel block runs. Returns whether each run of the block must come here. */
int hooks_run(unsigned int cpu, u32 instruction, u32 length);

#pragma GCC visibility pop
