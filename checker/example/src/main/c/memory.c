// SPDX-License-Identifier: Apache-2.0
/*
 * Makes the calls of pagetwin's Memory on the kernel that runs it, for LinuxMemory.java.
 *
 * A request is a line "CALL PID A B C D", with the numbers of that call. The answer is a line with
 * a number, or with the reason of a refusal. Each process of Memory is a real one. The first
 * process only passes the requests on. Each call goes to the kernel as it is, also on a hole.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <setjmp.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

#define PAGE 4096L

/* As in LinuxMemory.java, which passes on no pid, range or pointer beyond these. */
#define PROCESSES 4
#define PAGES 1024

/* Page 0, at 128 GiB: far from where the kernel or an emulator puts a program, its heap and its
 * libraries. */
#define BASE (1L << 37)

/* A result is a byte, a tag, 0 or one of these. */
enum {
	INVALID = -1,
	SEGV = -2,
	TAG_CHECK = -3,
	NO_MEMORY = -4
};
static const char *const reasons[] = { NULL, "INVALID", "SEGV", "TAG_CHECK", "NO_MEMORY" };

struct request {
	char call[16];
	long pid, a, b, c, d;
};

static int pipes[PROCESSES][2];
static sigjmp_buf after_fault;

#ifdef __aarch64__
#define TAGGED PROT_MTE

static void enable_tags(void)
{
	/* Without MTE this fails, and the caller uses no tags. */
	prctl(PR_SET_TAGGED_ADDR_CTRL, PR_TAGGED_ADDR_ENABLE | PR_MTE_TCF_SYNC, 0, 0, 0);
}

static long ldg(long pointer)
{
	asm volatile(".arch armv8.5-a+memtag\n ldg %0, [%0]" : "+r"(pointer) : : "memory");
	return pointer >> 56 & 15;
}

static long stg(long pointer)
{
	asm volatile(".arch armv8.5-a+memtag\n stg %0, [%0]" : : "r"(pointer & ~15L) : "memory");
	return 0;
}
#else
#define TAGGED 0
#define enable_tags()
#define ldg(pointer) INVALID
#define stg(pointer) INVALID
#endif

static void die(const char *what)
{
	/* An answer that is neither a number nor a reason fails the test. */
	dprintf(STDOUT_FILENO, "%s: %s\n", what, strerror(errno));
	_exit(1);
}

static void *address(long page)
{
	return (void *)(BASE + page * PAGE);
}

/* @enomem: what ENOMEM means in this call. Most calls use it for a hole, or for a page in the way.
 */
static long result(bool failed, long enomem)
{
	if (!failed)
		return 0;
	return errno == ENOMEM ? enomem : INVALID;
}

static int prot_of(long prot, long tagged)
{
	static const int bits[] = { PROT_NONE, PROT_READ, PROT_READ | PROT_WRITE };

	return bits[prot] | (tagged ? TAGGED : 0);
}

static void on_fault(int signal, siginfo_t *info, void *context)
{
	siglongjmp(after_fault, info->si_code == SEGV_MTESERR ? TAG_CHECK : SEGV);
}

static long do_access(const char *call, long pointer, long value)
{
	switch (sigsetjmp(after_fault, 1)) {
	case SEGV:
		return SEGV;
	case TAG_CHECK:
		return TAG_CHECK;
	}
	if (!strcmp(call, "ldg"))
		return ldg(pointer);
	if (!strcmp(call, "stg"))
		return stg(pointer);
	if (!strcmp(call, "load"))
		return *(volatile uint8_t *)pointer;
	*(volatile uint8_t *)pointer = value;
	return 0;
}

static long do_range(const struct request *r)
{
	int fixed = MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED;
	int moves = r->c == r->a ? 0 : MREMAP_MAYMOVE | MREMAP_FIXED;
	void *start = address(r->a);
	long length = r->b * PAGE;

	if (!strcmp(r->call, "mmap"))
		return result(mmap(start, length, prot_of(r->c, r->d), fixed, -1, 0) == MAP_FAILED,
		              NO_MEMORY);
	if (!strcmp(r->call, "munmap"))
		return result(munmap(start, length), NO_MEMORY);
	if (!strcmp(r->call, "mprotect"))
		return result(mprotect(start, length, prot_of(r->c, r->d)), INVALID);
	if (!strcmp(r->call, "mremap"))
		return result(mremap(start, length, r->d * PAGE, moves, address(r->c)) ==
		                      MAP_FAILED,
		              moves ? NO_MEMORY : INVALID);
	if (!strcmp(r->call, "dontNeed"))
		return result(madvise(start, length, MADV_DONTNEED), INVALID);
	/* pageOut. MADV_PAGEOUT would write to the host's swap. */
	return result(madvise(start, length, MADV_COLD), INVALID);
}

static long do_call(const struct request *r)
{
	bool is_access = strstr("load store ldg stg", r->call);

	return is_access ? do_access(r->call, BASE + r->a, r->b) : do_range(r);
}

static void answer(long value)
{
	if (value < 0)
		dprintf(STDOUT_FILENO, "%s\n", reasons[-value]);
	else
		dprintf(STDOUT_FILENO, "%ld\n", value);
}

/* Ends when the first process does, which alone can write to the pipes. */
static void serve(long pid)
{
	struct request r;

	while (read(pipes[pid][0], &r, sizeof(r)) == sizeof(r)) {
		if (!strcmp(r.call, "exit")) {
			answer(0);
			return;
		}
		if (strcmp(r.call, "fork")) {
			answer(do_call(&r));
			continue;
		}
		pid_t child = fork();

		if (child < 0)
			die("fork");
		if (child == 0)
			pid = r.a;
		else
			answer(0);
	}
}

int main(void)
{
	struct sigaction action = { .sa_sigaction = on_fault, .sa_flags = SA_SIGINFO };
	struct request r;

	errno = EINVAL;
	if (sysconf(_SC_PAGESIZE) != PAGE)
		die("pages of 4 KiB");
	if (mmap(address(0), PAGES * PAGE, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0) !=
	    address(0))
		die("free addresses");
	munmap(address(0), PAGES * PAGE);
	enable_tags();
	sigaction(SIGSEGV, &action, NULL);
	signal(SIGCHLD, SIG_IGN);
	for (int pid = 0; pid < PROCESSES; pid++)
		if (pipe(pipes[pid]))
			die("pipe");

	pid_t first = fork();

	if (first < 0)
		die("fork");
	if (first == 0) {
		for (int pid = 0; pid < PROCESSES; pid++)
			close(pipes[pid][1]);
		serve(0);
		_exit(0);
	}
	while (scanf("%15s %ld %ld %ld %ld %ld", r.call, &r.pid, &r.a, &r.b, &r.c, &r.d) == 6)
		if (write(pipes[r.pid][1], &r, sizeof(r)) != sizeof(r))
			die("write");
	return 0;
}
