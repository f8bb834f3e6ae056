// SPDX-License-Identifier: Apache-2.0
/* The pipes to the host, which are QEMU's standard streams. */

#pragma GCC visibility push(hidden)

/* Reports an error on the console, and ends QEMU. */
void fail(const char *why) __attribute__((noreturn));

void emit(int type, int index, const void *payload, int size);

/* Ends QEMU when the host is gone. */
void receive(void *to, size_t size);

#pragma GCC visibility pop
