// SPDX-License-Identifier: Apache-2.0
/*
 * Linked with --wrap for syscall, kill and _exit, this stands between a program and Linux, as an
 * emulator would. Each bit of BUGS adds a bug. It aborts at a call that is unsafe on a laptop.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

/* As in MemoryCommandTest.Bug. */
enum bug {
	HIDES_HOLE,
	REFUSES_EMPTY,
	WRONG_ERRNO,
	ROUNDS_DOWN,
	MOVE_LOSES_PAGE,
	IGNORES_DONTFORK,
	COPIES_SHARED,
	CRASHES,
	HANGS,
	ONLY_IN_DRIVER,
	NO_GROWTH_AT_32_GIB,
	LACKS_COLD,
	EXITS_AT_A_SIGNAL,
	CRASHES_AT_SHARED,
	EXIT_CLEARS_SHARED,
	SHARED_SPOILS_DONTNEED,
	REMEMBERS_EEXIST
};
#define has(bug) (BUGS >> (bug) & 1)

long __real_syscall(long number, ...);

/* The last shared mapping, and whether an mmap has failed with EEXIST since the last mremap. */
static long shared_start, shared_length;
static int has_met_a_mapping;

static long fail(int error)
{
	errno = error;
	return -1;
}

static long wrong_madvise(long start, long length, int advice)
{
	if (advice == MADV_PAGEOUT)
		abort();
	if (has(CRASHES) && advice == MADV_KEEPONFORK)
		abort();
	while (has(HANGS) && advice == MADV_DOFORK)
		pause();
	if (has(SHARED_SPOILS_DONTNEED) && shared_length && advice == MADV_DONTNEED &&
	    length > 1 << 18)
		length -= sysconf(_SC_PAGESIZE);
	if (has(LACKS_COLD) && advice == MADV_COLD)
		return fail(EINVAL);
	if (has(IGNORES_DONTFORK) && advice == MADV_DONTFORK)
		advice = MADV_NORMAL;

	long result = __real_syscall(SYS_madvise, start, length, advice);
	int hides = has(HIDES_HOLE) ||
	            (has(ONLY_IN_DRIVER) && !strcmp(program_invocation_short_name, "driver"));

	return hides && advice == MADV_DONTNEED && result && errno == ENOMEM ? 0 : result;
}

void __wrap__exit(int status)
{
	if (has(EXIT_CLEARS_SHARED) && shared_length >= 1 << 15)
		madvise((void *)shared_start, shared_length, MADV_REMOVE);
	__real_syscall(SYS_exit_group, status);
}

int __wrap_kill(int pid, int signal)
{
	if (has(EXITS_AT_A_SIGNAL))
		_exit(128 + signal);
	return __real_syscall(SYS_kill, pid, signal);
}

long __wrap_syscall(long number, long a, long b, long c, long d, long e, long f)
{
	long page = sysconf(_SC_PAGESIZE);

	if (number == SYS_swapon || number == SYS_swapoff)
		abort();
	if (number != SYS_mremap && (a & ((1L << 30) - 1)) + b > (64L << 20) + page)
		abort();
	if (number == SYS_madvise)
		return wrong_madvise(a, b, c);
	if (has(REFUSES_EMPTY) && number == SYS_mprotect && !b)
		return fail(EINVAL);
	if (has(ROUNDS_DOWN) && number == SYS_munmap && b % page == 1 && !(a % page) && --b == 0)
		return 0;
	if (has(CRASHES_AT_SHARED) && number == SYS_mmap && d & MAP_SHARED)
		abort();
	if (has(COPIES_SHARED) && number == SYS_mmap && d & MAP_SHARED)
		d ^= MAP_SHARED | MAP_PRIVATE;
	if (has(REMEMBERS_EEXIST) && number == SYS_mremap && has_met_a_mapping) {
		has_met_a_mapping = 0;
		return fail(EAGAIN);
	}
	if (has(NO_GROWTH_AT_32_GIB) && number == SYS_mremap && c > b && a >> 30 == 32)
		return fail(ENOMEM);

	long result = __real_syscall(number, a, b, c, d, e, f);

	has_met_a_mapping |= result == -1 && errno == EEXIST;
	if (number == SYS_mmap && d & MAP_SHARED && result != -1) {
		shared_start = result;
		shared_length = b;
	}
	if (has(WRONG_ERRNO) && result == -1 && errno == EEXIST)
		return fail(EINVAL);
	if (has(MOVE_LOSES_PAGE) && number == SYS_mremap && d & MREMAP_FIXED && result == e)
		madvise((void *)e, page, MADV_DONTNEED);
	return result;
}
