// SPDX-License-Identifier: Apache-2.0
/*
 * The executor's minimal C library: system calls, formatting, time and threads.
 *
 * No error is dropped. It becomes the result of a call, or goes to the host through check().
 * A call whose result is not the plain answer of the kernel says so through note_detour().
 * A cast to void marks a request whose failure is expected, and its comment says why. Only close()
 * needs neither, since it releases the descriptor whatever it returns.
 */
#pragma once

#include "abi.h"
#include "host.h"

enum {
	MICROSECOND = 1000,
	MILLISECOND = 1000 * MICROSECOND,
	SECOND = 1000 * MILLISECOND,
	TEXT_SIZE = 200
};

/* The number comes last, so that the arguments are already in their registers. */
long system_call(long a, long b, long c, long d, long e, long f, long number);

/* clone(), with the child calling function(argument) on a stack of its own. */
long spawn(long flags, void *stack_top, void (*function)(void *), void *argument);

asm(".text\n"
    ".globl _start\n"
    "_start:	mov x0, sp\n"
    "	b start\n"
    "system_call: mov x8, x6\n"
    "	svc 0\n"
    "	ret\n"
    "spawn:	mov x8, 220\n"
    "	svc 0\n"
    "	cbz x0, 1f\n"
    "	ret\n"
    "1:	mov x0, x3\n"
    "	br x2\n");

#define SYS6(number, a, b, c, d, e, f, ...) \
	system_call((long)(a), (long)(b), (long)(c), (long)(d), (long)(e), (long)(f), number)
#define sys(name, ...) SYS6(NR_##name, __VA_ARGS__, 0, 0, 0, 0, 0, 0)

/* The compiler emits calls to these two. volatile keeps it from turning their loops into such
 * calls. */
void *memset(void *to, int byte, u64 size)
{
	for (u64 i = 0; i < size; i++)
		((volatile u8 *)to)[i] = byte;
	return to;
}

void *memcpy(void *to, const void *from, u64 size)
{
	for (u64 i = 0; i < size; i++)
		((volatile u8 *)to)[i] = ((const u8 *)from)[i];
	return to;
}

static int length_of(const char *text)
{
	int length = 0;

	while (((const volatile char *)text)[length])
		length++;
	return length;
}

static int same_text(const char *text, const char *other)
{
	while (*text && *text == *other) {
		text++;
		other++;
	}
	return *text == *other;
}

static char *put_number(char *to, u64 value, u64 base)
{
	if (value >= base)
		to = put_number(to, value / base, base);
	*to = "0123456789abcdef"[value % base];
	return to + 1;
}

/* Knows %s, %d for an int and %x for a long. Returns the length. */
static int format(char to[TEXT_SIZE], const char *pattern, ...)
{
	__builtin_va_list arguments;
	char *end = to;

	__builtin_va_start(arguments, pattern);
	for (; *pattern; pattern++) {
		if (*pattern != '%') {
			*end++ = *pattern;
		} else if (*++pattern == 's') {
			for (const char *text = __builtin_va_arg(arguments, char *); *text; text++)
				*end++ = *text;
		} else if (*pattern == 'x') {
			end = put_number(end, __builtin_va_arg(arguments, u64), 16);
		} else {
			long value = __builtin_va_arg(arguments, int);

			if (value < 0)
				*end++ = '-';
			end = put_number(end, value < 0 ? -value : value, 10);
		}
	}
	__builtin_va_end(arguments);
	*end = 0;
	return end - to;
}

/* Turns the result of a system call into 0 or a negative errno. */
static long status(long result)
{
	return result < 0 ? result : 0;
}

/* The message is on the stack, since the shared mapping may be what has failed. */
static __attribute__((noinline, cold)) void send_error(long error, const char *action,
                                                       const char *object)
{
	struct message message;

	message.type = MESSAGE_ERROR;
	message.index = 0;
	message.error.value = error;
	message.size = sizeof(error) +
	               format(message.error.request, *object ? "%s %s" : "%s", action, object);
	exchange(&message);
}

/* Tells the host if a request of the executor's own has failed. Returns the result. */
static long check(long result, const char *action, const char *object)
{
	if (result < 0)
		send_error(result, action, object);
	return result;
}

/* Turns an errno that is a normal answer into 0. */
static long allow(int error, long result)
{
	return result == -error ? 0 : result;
}

#define checked_sys(name, ...) check(sys(name, __VA_ARGS__), #name, "")

/* Ends the process if it cannot go on without a request. */
static void require(long result, const char *action)
{
	if (check(result, action, "") < 0)
		sys(exit_group, EXIT_AFTER_ERROR);
}

static int open(const char *path, int flags)
{
	return sys(openat, AT_FDCWD, path, flags, 0600);
}

static int checked_open(const char *path, int flags)
{
	return check(open(path, flags), "open of", path);
}

static long write_file(const char *path, const char *text, int length)
{
	int fd = open(path, O_WRONLY);
	long result = fd < 0 ? fd : sys(write, fd, text, length);

	sys(close, fd);
	return status(result);
}

#define print(fd, ...)                                                     \
	({                                                                 \
		char text_[TEXT_SIZE];                                     \
		status(sys(write, fd, text_, format(text_, __VA_ARGS__))); \
	})
#define echo(path, ...)                                              \
	({                                                           \
		char text_[TEXT_SIZE];                               \
		write_file(path, text_, format(text_, __VA_ARGS__)); \
	})

#define checked_echo(path, ...) check(echo(path, __VA_ARGS__), "write to", path)

/* The first number after a key in a short file, or a negative errno. */
static long read_number_at(int directory, const char *path, const char *key)
{
	/* Enough for the longest kernel command line. */
	char text[2048];
	int fd = sys(openat, directory, path, O_RDONLY);
	long size = fd < 0 ? fd : sys(read, fd, text, sizeof(text));
	const char *wanted = key;
	long value = 0;
	int at = 0;

	sys(close, fd);
	for (; at < size && *wanted; at++)
		wanted = text[at] == *wanted ? wanted + 1 : key;
	while (at < size && text[at] <= ' ')
		at++;
	if (at >= size)
		return size < 0 ? size : -ENOENT;
	for (; at < size && text[at] >= '0' && text[at] <= '9'; at++)
		value = value * 10 + text[at] - '0';
	return value;
}

static long read_number(const char *path, const char *key)
{
	return read_number_at(AT_FDCWD, path, key);
}

static long checked_number(const char *path, const char *key)
{
	return check(read_number(path, key), "read of", path);
}

struct directory_entry {
	u64 inode, offset;
	u16 size;
	u8 type;
	char name[];
};

struct directory {
	int fd;
	long at, size;
	u64 buffer[128];
};

/* A directory that this kernel lacks is empty. */
static void open_directory(struct directory *directory, const char *path)
{
	directory->fd = open(path, O_RDONLY);
	check(allow(ENOENT, directory->fd), "open of", path);
	directory->at = directory->size = 0;
}

/* Skips hidden files. At the end it closes the directory and returns NULL. */
static const struct directory_entry *next_entry(struct directory *directory)
{
	const struct directory_entry *entry;

	if (directory->fd < 0)
		return NULL;
	if (directory->at == directory->size) {
		directory->at = 0;
		directory->size = checked_sys(getdents64, directory->fd, directory->buffer,
		                              sizeof(directory->buffer));
	}
	if (directory->size <= 0) {
		sys(close, directory->fd);
		return NULL;
	}
	entry = (void *)((char *)directory->buffer + directory->at);
	directory->at += entry->size;
	return *entry->name == '.' ? next_entry(directory) : entry;
}

static struct timespec timespec(long nanoseconds)
{
	return (struct timespec){ nanoseconds / SECOND, nanoseconds % SECOND };
}

/* The time by which the kernel may prolong a sleep. */
#define TIMER_SLACK (50 * MICROSECOND)

/* Costs no host time: QEMU skips ahead while the guest is idle. */
static void sleep(int flags, long nanoseconds)
{
	struct timespec time = timespec(nanoseconds);

	check(allow(EINTR, sys(clock_nanosleep, CLOCK_MONOTONIC, flags, &time)), "clock_nanosleep",
	      "");
}

/* The virtual counter in nanoseconds. */
static long now(void)
{
	u64 ticks, frequency;

	asm volatile("mrs %0, cntvct_el0\n mrs %1, cntfrq_el0"
	             : "=r"(ticks), "=r"(frequency)
	             :
	             : "memory");
	return ticks / frequency * SECOND + ticks % frequency * SECOND / frequency;
}

/* Under icount this takes exactly as many instructions as there are nanoseconds left, and a few. */
static void spin_until(long time)
{
	long left = time - now();

	if (left > 0)
		asm volatile("tbz %0, 0, 1f\n nop\n 1: sub %0, %0, 2\n tbz %0, 63, 1b"
		             : "+r"(left));
}

/* Does nothing if there is no such CPU. */
static void move_to_cpu(int cpu)
{
	u64 mask = 1 << cpu;

	check(allow(EINVAL, sys(sched_setaffinity, 0, sizeof(mask), &mask)), "sched_setaffinity",
	      "");
}

static void post(int *event)
{
	__atomic_store_n(event, 1, __ATOMIC_RELEASE);
	require(sys(futex, event, FUTEX_WAKE, 1), "FUTEX_WAKE");
}

static void await(int *event)
{
	while (!__atomic_load_n(event, __ATOMIC_ACQUIRE))
		require(allow(EAGAIN, allow(EINTR, sys(futex, event, FUTEX_WAIT, 0))),
		        "FUTEX_WAIT");
	*event = 0;
}

/* Sends a signal to the calling thread at a time of CLOCK_MONOTONIC, or after so long. Returns the
 * timer, or a negative errno. */
static int signal_later(int signal, int flags, long nanoseconds)
{
	struct sigevent event = { .signal = signal,
		                  .notify = SIGEV_THREAD_ID,
		                  .tid = sys(gettid, 0) };
	struct timespec period_and_time[] = { timespec(0), timespec(nanoseconds) };
	int timer = -1;

	return sys(timer_create, CLOCK_MONOTONIC, &event, &timer) ?: sys(timer_settime, timer, flags, period_and_time) ?: timer;
}

/* Waits until a child has ended or stopped. Returns its wait status. */
static int wait_for(int pid)
{
	int wait_status = 0;
	long result;

	do
		result = sys(wait4, pid, &wait_status);
	while (result == -EINTR);
	check(result, "wait4", "");
	return wait_status;
}
