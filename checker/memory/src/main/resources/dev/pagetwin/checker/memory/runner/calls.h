// SPDX-License-Identifier: Apache-2.0
/*
 * The calls of the driver. A failure's C file gets a copy of each paragraph whose names it uses,
 * so a paragraph uses only earlier ones. Each try_ function returns its result as a word.
 */

#define _GNU_SOURCE
#include <errno.h>
#include <setjmp.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define WINDOW (64L << 20)
#define GUARD (1L << 20)
#define PAGE page_size
#define page(n) (base + (n) * PAGE)
static char *base;
static long page_size;

/* Leaves a hole for the calls, between two guards. */
static bool open_window(long address)
{
	char *start = (char *)address - GUARD;
	char *got = mmap(start, WINDOW + 2 * GUARD, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

	setrlimit(RLIMIT_CORE, &(struct rlimit){ 0 });
	page_size = sysconf(_SC_PAGESIZE);
	base = (char *)address;
	return got == start && !munmap(page(-1), WINDOW + 2 * PAGE);
}

static const char *number(unsigned int n)
{
	static char digits[12];
	char *first = digits + 11;

	do
		*--first = '0' + n % 10;
	while (n /= 10);
	return first;
}

static const char *result(long found, const void *right)
{
	static const char *const names[] = {
		[EPERM] = "EPERM",   [EAGAIN] = "EAGAIN",  [ENOMEM] = "ENOMEM", [EACCES] = "EACCES",
		[EFAULT] = "EFAULT", [EBUSY] = "EBUSY",    [EEXIST] = "EEXIST", [EINVAL] = "EINVAL",
		[ENOSYS] = "ENOSYS", [ENOTSUP] = "ENOTSUP"
	};
	static char other[24];

	if (found != -1)
		return found == (long)right ? "0" : "another_address";
	if (errno > 0 && errno <= ENOTSUP && names[errno])
		return names[errno];
	sprintf(other, "errno_%d", errno);
	return other;
}

static const char *try_mmap(char *start, long length, int prot, int flags)
{
	return result(syscall(SYS_mmap, start, length, prot, flags | MAP_ANONYMOUS, -1, 0L), start);
}

static const char *try_munmap(char *start, long length)
{
	return result(syscall(SYS_munmap, start, length), 0);
}

static const char *try_mprotect(char *start, long length, int prot)
{
	return result(syscall(SYS_mprotect, start, length, prot), 0);
}

static const char *try_madvise(char *start, long length, int advice)
{
	return result(syscall(SYS_madvise, start, length, advice), 0);
}

/* In place if @to is @start, and else with MREMAP_FIXED. */
static const char *try_mremap(char *start, long length, long new_length, char *to)
{
	long flags = to == start ? 0 : MREMAP_MAYMOVE | MREMAP_FIXED;

	return result(syscall(SYS_mremap, start, length, new_length, flags, flags ? to : 0), to);
}

/* If the kernel picks a new address, the pages go on from there to @to. */
static const char *try_mremap_maymove(char *start, long length, long new_length, char *to)
{
	char *got = (char *)syscall(SYS_mremap, start, length, new_length, (long)MREMAP_MAYMOVE, 0);
	const char *word = "0";

	if (got == MAP_FAILED || got == start)
		return result((long)got, start);
	if (got < to + new_length + PAGE && to < got + new_length + PAGE) {
		char *aside =
			mmap(0, WINDOW + GUARD, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

		word = try_mremap(got, new_length, new_length, aside);
		got = aside;
	}
	if (*word == '0')
		word = try_mremap(got, new_length, new_length, to);
	return *word == '0' ? "moved" : word;
}

/* Swap is used only if the program's argument names a device. */
#define PAGEOUT (swap_device ? MADV_PAGEOUT : MADV_COLD)
static const char *swap_device;

static const char *try_swapon(void)
{
	return result(syscall(SYS_swapon, swap_device, 0), 0);
}

static const char *try_swapoff(void)
{
	return result(syscall(SYS_swapoff, swap_device), 0);
}

#define with_tag(p, top) ((char *)((unsigned long)(p) | (unsigned long)(top) << 56))

#ifdef __aarch64__
#define MTE(instruction, p) asm volatile(".arch armv8.5-a+memtag\n" instruction : "+r"(p)::"memory")
#define has_mte() (getauxval(AT_HWCAP2) & HWCAP2_MTE)
#else
#define MTE(instruction, p) ((void)(p))
#define has_mte() false
#define PROT_MTE 0
#endif
static bool has_tags;

static bool enable_tags(void)
{
	long control = PR_TAGGED_ADDR_ENABLE | PR_MTE_TCF_SYNC;

	return has_tags = has_mte() && !prctl(PR_SET_TAGGED_ADDR_CTRL, control, 0L, 0L, 0L);
}

/* Afterwards @fault is its word, or NULL. */
#define TRY(access)                             \
	do {                                    \
		fault = NULL;                   \
		is_trying = true;               \
		if (!sigsetjmp(after_fault, 0)) \
			access;                 \
		is_trying = false;              \
	} while (0)
static sigjmp_buf after_fault;
static const char *volatile fault;
static volatile bool is_trying;

static void on_fault(int signal, siginfo_t *info, void *context)
{
	if (!is_trying)
		_exit(2);
	fault = signal == SIGBUS                ? "SIGBUS"
	        : info->si_code == SEGV_MAPERR  ? "SEGV_MAPERR"
	        : info->si_code == SEGV_ACCERR  ? "SEGV_ACCERR"
	        : info->si_code == SEGV_MTESERR ? "SEGV_MTESERR"
	                                        : "another_si_code";
	siglongjmp(after_fault, 1);
}

static void catch_faults(void)
{
	struct sigaction action = { .sa_sigaction = on_fault, .sa_flags = SA_SIGINFO | SA_NODEFER };

	sigaction(SIGSEGV, &action, NULL);
	sigaction(SIGBUS, &action, NULL);
}

static const char *try_load(volatile char *p)
{
	static unsigned char value;

	TRY(value = *p);
	return fault ?: number(value);
}

static const char *try_store(volatile char *p, int value)
{
	TRY(*p = value);
	return fault ?: "0";
}

static int tag_at(char *p)
{
	MTE("ldg %0, [%0]", p);
	return (long)p >> 56 & 15;
}

static const char *try_ldg(char *p)
{
	static int tag;

	TRY(tag = tag_at(p));
	return fault ?: number(tag);
}

static void set_tag(char *p)
{
	p -= (long)p & 15;
	MTE("stg %0, [%0]", p);
}

static const char *try_stg(char *p)
{
	TRY(set_tag(p));
	return fault ?: "0";
}

/* A range of bytes or of tags. It uses the first 4 KiB of each page, and checks no tag. */
#define BYTES 1
#define TAGS 16
#define element(first, offset) (page((first) + (offset) / 4096) + (offset) % 4096)
static void check_tags(bool on)
{
	char *unused = 0;

	if (has_tags && on)
		MTE("msr tco, #0", unused);
	else if (has_tags)
		MTE("msr tco, #1", unused);
}

static unsigned int sum(long first, unsigned long offset, long count, int unit)
{
	unsigned int sum = 1;

	for (; count--; offset += unit) {
		char *p = element(first, offset);

		/* Most bytes are 0, and eight of those multiply the sum by 31 to the eighth. */
		if (unit == BYTES && count >= 7 && offset % 8 == 0 && !*(volatile long *)p) {
			sum *= 923521u * 923521u;
			count -= 7;
			offset += 7;
		} else {
			sum = 31 * sum + (unit == TAGS ? tag_at(p) : *(volatile signed char *)p);
		}
	}
	return sum;
}

static const char *try_sum(long first, long offset, long count, int unit)
{
	static unsigned int found;

	check_tags(false);
	TRY(found = sum(first, offset, count, unit));
	check_tags(true);
	return fault ?: number(found);
}

/* Pseudo-random values, each @run times. The seed 0 gives zeros. */
static void fill(long first, unsigned long offset, long count, int unit, int seed, int run)
{
	unsigned int random = seed, value = 0;

	for (int left = 0; count--; offset += unit) {
		if (seed && !left--) {
			left = run - 1;
			random = random * 1664525 + 1013904223;
			value = (random >> 16 & 0xf0) | (1 + ((random >> 20) * 15 >> 12));
		}
		if (unit == TAGS)
			set_tag(with_tag(element(first, offset), value & 15));
		else
			*(volatile char *)element(first, offset) = value;
	}
}

static const char *try_fill(long first, long offset, long count, int unit, int seed, int run)
{
	check_tags(false);
	TRY(fill(first, offset, count, unit, seed, run));
	check_tags(true);
	return fault ?: "0";
}
