// SPDX-License-Identifier: Apache-2.0
#include <stdio.h>
#include <unistd.h>

#include "host.h"

void fail(const char *why)
{
	fprintf(stderr, "pagetwin plugin: %s\n", why);
	_exit(1);
}

void emit(int type, int index, const void *payload, int size)
{
	int header[] = { type, index, size };

	fwrite(header, sizeof(header), 1, stdout);
	fwrite(payload, size, 1, stdout);
}

void receive(void *to, size_t size)
{
	if (size && fread(to, size, 1, stdin) != 1)
		_exit(0);
}
