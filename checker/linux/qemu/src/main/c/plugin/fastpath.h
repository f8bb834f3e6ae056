// SPDX-License-Identifier: Apache-2.0
/* Makes QEMU 10.0 run a kernel faster, with the same instructions, blocks and interrupts. */

#pragma GCC visibility push(hidden)

/* Call it while the first block, at this address, is translated. Returns 0, and changes nothing,
 * if this build of QEMU lacks a symbol or has another layout. */
int fastpath_install(u64 address);

/* The executor has made progress, so no CPU has been waiting for long. */
void fastpath_note_hypercall(void);

#pragma GCC visibility pop
