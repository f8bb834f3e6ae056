// SPDX-License-Identifier: Apache-2.0
/*
 * The calls of ThreadAbi.java. Each starts a helper, which shares only the caller's memory. So its
 * settings, signal handlers and death affect no later call. It answers through a pipe, and does
 * without the shared mapping after execve().
 */
#pragma once

#include "access.h"
#include "state.h"
#include "system.h"

#define HELPER_NAME "mte-helper"
#define TAGGED_ADDR_DISABLED "/proc/sys/abi/tagged_addr_disabled"
#define EFFECT(name) (1 << EFFECT_##name)

enum {
	HELPER_INPUT,
	HELPER_OUTPUT,
	HELPER_THREAD = CLONE_VM | CLONE_FILES | CLONE_SIGHAND | CLONE_THREAD | CLONE_VFORK
};

struct helper {
	struct call call;
	int pipe[2];
	volatile long effects;
	/* The thread that has stored through a wrong tag, and the signals that it got. */
	int offender, async_faults;
	volatile int preempted;
};

static u64 hwcap2, hwcap3;

/* Does not return. */
static void answer(long result)
{
	checked_sys(write, HELPER_OUTPUT, &result, sizeof(result));
	sys(exit_group, 0);
}

static long or_answer(long result)
{
	if (result < 0)
		answer(result);
	return result;
}

static struct helper *this_helper(void)
{
	struct helper *helper;

	asm volatile("mrs %0, tpidr_el0" : "=r"(helper));
	return helper;
}

static u64 control_word(const struct call *call)
{
	return call->enable | call->checks << PR_MTE_TCF_SHIFT | call->include << PR_MTE_TAG_SHIFT |
	       call->store_only * PR_MTE_STORE_ONLY;
}

static void set_tco(u64 on)
{
	asm volatile(MTE "msr tco, %0" : : "r"(on << TCO_SHIFT) : "memory");
}

/* Each setting differs from the call's, so that it shows if it lasts. */
static void take_other_settings(const struct call *call)
{
	struct call other = { .enable = !call->enable,
		              .checks = call->checks ? ARG_CHECKS_NONE : ARG_CHECKS_SYNC,
		              .store_only = !call->store_only && hwcap3 & HWCAP3_MTE_STORE_ONLY,
		              .include = (u16)~call->include };

	or_answer(sys(prctl, PR_SET_TAGGED_ADDR_CTRL, control_word(&other)));
	set_tco(!call->tco);
}

static void set_handler(int signal, void *handler, u64 flags)
{
	u64 action[4] = { (u64)handler, SA_SIGINFO | flags };

	or_answer(sys(rt_sigaction, signal, action, NULL, sizeof(u64)));
}

static long map_page(u64 address, int mte)
{
	return sys(mmap, address, page_size, PROT_READ | PROT_WRITE | (mte ? PROT_MTE : 0),
	           MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1);
}

/* ADDG keeps each tag that is included, so the set is complete whatever IRG draws. */
static long generated_tags(void)
{
	long tags = 0;

	for (u64 tag = 0, kept, drawn; tag < TAGS; tag++) {
		asm volatile(MTE "addg %0, %2, 0, 0\n irg %1, %2"
		             : "=&r"(kept), "=&r"(drawn)
		             : "r"(tag << TAG_SHIFT));
		tags |= 1 << (kept >> TAG_SHIFT) | 1 << (drawn >> TAG_SHIFT);
	}
	return tags;
}

/* 0 without PROT_MTE. */
static long tag_kept_by(void *variable)
{
	u64 granule = (u64)variable & -GRANULE_SIZE;

	stg(granule, MEMORY_TAG);
	return ldg(granule);
}

static long show_state(struct call *call)
{
	u64 tco;

	switch (call->show) {
	case ARG_SHOW_TCO:
		asm volatile(MTE "mrs %0, tco" : "=r"(tco));
		return tco >> TCO_SHIFT;
	case ARG_SHOW_GENERATED_TAGS:
		return generated_tags();
	case ARG_SHOW_INITIAL_TAGS:
		return tag_kept_by(call) | tag_kept_by(&hwcap2);
	case ARG_SHOW_HWCAP:
		return !!(hwcap2 & HWCAP2_MTE);
	case ARG_SHOW_ASYNC_FAULTS:
		/* The caller has the count, which outlives execve(). */
		return 0;
	case ARG_SHOW_PREFERRED:
		return read_preference();
	case ARG_SHOW_BOOT_PREFERRED:
		return boot_preference;
	default:
		return sys(prctl, PR_GET_TAGGED_ADDR_CTRL);
	}
}

/* The pointer is not aligned to a granule, so that a rounded si_addr shows. */
static u64 checked_pointer(u64 tag)
{
	return (HELPER_PAGES + GRANULE_SIZE + 1) | tag << TAG_SHIFT;
}

static void on_tag_fault(int signal, struct siginfo *info, struct ucontext *context)
{
	struct helper *helper = this_helper();

	(void)signal;
	helper->effects |= info->code == SEGV_MTESERR   ? EFFECT(SEGV_MTESERR)
	                   : info->code == SEGV_MTEAERR ? EFFECT(SEGV_MTEAERR)
	                                                : EFFECT(OTHER_SIGSEGV);
	if (!info->address)
		helper->effects |= EFFECT(NULL_SI_ADDR);
	else if (info->address == checked_pointer(0))
		helper->effects |= EFFECT(SI_ADDR);
	else if (info->address == checked_pointer(helper->call.tag))
		helper->effects |= EFFECT(TAGGED_SI_ADDR);
	/* The address, and not the code under test, says whether the access would be repeated. */
	if (context->pc == context->registers[9])
		context->pc += sizeof(u32);
}

static long copy_through_pipe(u64 to, u64 from)
{
	int pipe[2];

	or_answer(sys(pipe2, pipe, O_NONBLOCK));
	return status(sys(write, pipe[1], from, 1)) ?: status(sys(read, pipe[0], to, 1));
}

static void run_writer(void *fd)
{
	take_other_settings(&this_helper()->call);
	sleep(0, 50 * MICROSECOND);
	checked_sys(write, fd, "\1", 1);
	sys(exit, 0);
}

/* The kernel makes its store after a context switch within the system call. */
static long read_after_wait(u64 to)
{
	int pipe[2];

	or_answer(sys(pipe2, pipe));
	or_answer(spawn(HELPER_THREAD & ~CLONE_VFORK, shared->buffers[1] + MAX_PAGE_SIZE,
	                run_writer, (void *)(long)pipe[1]));
	return status(sys(read, pipe[0], to, 1));
}

/* Copies three granules through a file. A count that ends before the second is like EFAULT. */
static long copy_amid(const struct call *call, volatile u8 *byte)
{
	u8 own[3 * GRANULE_SIZE] = {}, *middle = own + checked_pointer(0) - HELPER_PAGES;
	u8 *tagged = (u8 *)(HELPER_PAGES | (u64)call->tag << TAG_SHIFT);
	int loads = call->by == ARG_BY_KERNEL_LOAD, file = or_answer(sys(memfd_create, "amid"));
	long written, read, count;

	stg(HELPER_PAGES, call->tag);
	stg(HELPER_PAGES + 2 * GRANULE_SIZE, call->tag);
	*middle = *byte;
	written = sys(pwrite, file, loads ? tagged : own, sizeof(own));
	read = sys(pread, file, loads ? own : tagged, sizeof(own));
	*byte = *middle;
	count = loads ? written : read;
	return status(count) ?: count == sizeof(own) ? 0 : count <= GRANULE_SIZE ? -EFAULT : -EIO;
}

/* The byte and the memory differ at first, and are equal if the access takes place. */
static long checked_access(struct helper *helper)
{
	const struct call *call = &helper->call;
	u64 pointer = checked_pointer(call->tag), blocked = 1 << (SIGSEGV - 1);
	volatile u8 byte = 1;
	long result = 0;

	or_answer(map_page(HELPER_PAGES, 1));
	stg(checked_pointer(0) & -GRANULE_SIZE, MEMORY_TAG);
	set_handler(SIGSEGV, call->sigsegv == ARG_SIGSEGV_IGNORED ? (void *)SIG_IGN : on_tag_fault,
	            call->sigsegv == ARG_SIGSEGV_TAG_BITS ? SA_EXPOSE_TAGBITS : 0);
	if (call->sigsegv == ARG_SIGSEGV_BLOCKED)
		checked_sys(rt_sigprocmask, SIG_BLOCK, &blocked, NULL, sizeof(blocked));
	if (call->by == ARG_BY_LOAD)
		asm volatile("adr x9, 1f\n 1: ldrb %w0, [%1]"
		             : "+r"(byte)
		             : "r"(pointer)
		             : "x9", "memory");
	else if (call->by == ARG_BY_STORE)
		asm volatile("adr x9, 1f\n 1: strb %w0, [%1]"
		             :
		             : "r"(byte), "r"(pointer)
		             : "x9", "memory");
	else if (call->amid)
		result = copy_amid(call, &byte);
	else if (call->by == ARG_BY_KERNEL_LOAD)
		result = copy_through_pipe((u64)&byte, pointer);
	else if (call->across == ARG_ACROSS_SWITCH)
		result = read_after_wait(pointer);
	else
		result = copy_through_pipe(pointer, (u64)&byte);
	/* An asynchronous fault arrives at the next entry to the kernel. */
	sys(getpid, 0);
	if (byte == *(volatile u8 *)checked_pointer(MEMORY_TAG))
		helper->effects |= EFFECT(ACCESS);
	return helper->effects | (result == -EFAULT ? EFFECT(EFAULT) : or_answer(result));
}

static int moves_break(u64 tag)
{
	long old = sys(brk, 0), now = sys(brk, (old + page_size) | tag);

	sys(brk, old);
	return now != old;
}

static int fills_page(u64 registered, u64 filled)
{
	u64 api[3] = { UFFD_API }, range[4] = { registered, page_size, UFFD_MISSING };
	u64 copy[5] = { filled, (u64)source, page_size };
	long uffd = or_answer(sys(userfaultfd, 0));

	or_answer(sys(ioctl, uffd, UFFDIO_API, api));
	return !sys(ioctl, uffd, UFFDIO_REGISTER, range) && !sys(ioctl, uffd, UFFDIO_COPY, copy);
}

static int attaches_and_detaches(u64 attached, u64 detached)
{
	long segment = or_answer(sys(shmget, IPC_PRIVATE, page_size, 0600));
	long result = sys(shmat, segment, attached);

	checked_sys(shmctl, segment, IPC_RMID);
	return result >= 0 && !sys(shmdt, detached);
}

static int follows_hint(u64 address, u64 tag)
{
	u64 mapped = or_answer(
		sys(mmap, address | tag, page_size, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1));

	checked_sys(munmap, mapped, page_size);
	return (mapped & ~tag) == address;
}

static int takes_pointer(const struct call *call)
{
	u64 page = or_answer(map_page(HELPER_PAGES, 0)), tag = (u64)call->tag << TAG_SHIFT;
	u64 next = page + page_size, moving = MREMAP_MAYMOVE | MREMAP_FIXED;
	u8 resident;

	switch (call->in) {
	case ARG_IN_MPROTECT:
		return !sys(mprotect, page | tag, page_size, PROT_READ);
	case ARG_IN_MADVISE:
		return !sys(madvise, page | tag, page_size, MADV_DONTNEED);
	case ARG_IN_MLOCK:
		return !sys(mlock2, page | tag, page_size) && !sys(munlock, page | tag, page_size);
	case ARG_IN_MSYNC:
		return !sys(msync, page | tag, page_size, MS_SYNC);
	case ARG_IN_MINCORE:
		return !sys(mincore, page | tag, page_size, &resident);
	case ARG_IN_MUNMAP:
		return !sys(munmap, page | tag, page_size) && sys(msync, page, page_size, MS_SYNC);
	case ARG_IN_MREMAP:
		return sys(mremap, page | tag, page_size, page_size, moving, next) >= 0;
	case ARG_IN_MREMAP_TO:
		return sys(mremap, page, page_size, page_size, moving, next | tag) >= 0;
	case ARG_IN_MMAP:
		return map_page(next | tag, 0) >= 0;
	case ARG_IN_MMAP_HINT:
		return follows_hint(next, tag);
	case ARG_IN_SHMAT:
		return attaches_and_detaches(next | tag, next);
	case ARG_IN_SHMDT:
		return attaches_and_detaches(next, next | tag);
	case ARG_IN_BRK:
		return moves_break(tag);
	case ARG_IN_UFFD_RANGE:
		return fills_page(page | tag, page);
	default:
		return fills_page(page, page | tag);
	}
}

static void observe_thread(void *argument)
{
	struct helper *helper = argument;
	struct call *call = &helper->call;

	asm volatile("msr tpidr_el0, %0" : : "r"(helper));
	answer(call->type == CALL_MTE_STATE    ? show_state(call)
	       : call->type == CALL_MTE_ACCESS ? checked_access(helper)
	                                       : takes_pointer(call));
}

static void continue_after_exec(void)
{
	struct helper helper = {};

	or_answer(sys(read, HELPER_INPUT, &helper.call, sizeof(helper.call)));
	observe_thread(&helper);
}

static void prepare_exec(struct call *call)
{
	int pipe[2];

	or_answer(sys(pipe2, pipe));
	or_answer(sys(dup3, pipe[0], HELPER_INPUT));
	or_answer(sys(write, pipe[1], call, sizeof(*call)));
}

static void on_event_signal(void)
{
	struct helper *helper = this_helper();

	if (helper->call.across == ARG_ACROSS_HANDLER)
		observe_thread(helper);
	set_tco(!helper->call.tco);
}

static void run_sibling(void *call)
{
	take_other_settings(call);
	sys(exit, 0);
}

static void run_preemptor(void *argument)
{
	struct helper *helper = argument;

	take_other_settings(&helper->call);
	sleep(0, 50 * MICROSECOND);
	helper->preempted = 1;
	sys(exit, 0);
}

/* The preemptor runs at once, and again when its timer interrupts the helper. */
static void start_preemptor(struct helper *helper, void *stack)
{
	int tid = or_answer(spawn(HELPER_THREAD & ~CLONE_VFORK, stack, run_preemptor, helper));
	int priority = 1;

	check(allow(ESRCH, sys(sched_setscheduler, tid, SCHED_FIFO, &priority)),
	      "sched_setscheduler", "");
}

static void on_async_fault(void)
{
	struct helper *helper = this_helper();

	if (sys(gettid, 0) != helper->offender)
		answer(-EINTR);
	helper->async_faults++;
}

/* The next entry to the kernel is the event, and finds a fault pending if the call asks for one. */
static void prepare_event(struct helper *helper, void *stack)
{
	if (helper->call.show == ARG_SHOW_ASYNC_FAULTS) {
		helper->offender = sys(gettid, 0);
		stg(or_answer(map_page(HELPER_PAGES, 1)), MEMORY_TAG);
		set_handler(SIGSEGV, on_async_fault, 0);
	}
	if (helper->call.across == ARG_ACROSS_EXEC)
		prepare_exec(&helper->call);
	if (helper->call.across == ARG_ACROSS_PREEMPT)
		start_preemptor(helper, stack);
	if (helper->offender)
		store(HELPER_PAGES, (struct granule){});
}

/* Waits for the end of a helper. Returns its result if it has not answered. */
static long await_helper(long pid)
{
	return (wait_for(pid) & 0x7f) == SIGSEGV ? EFFECT(DEATH) : -EINTR;
}

static int needs_tracer(const struct call *call)
{
	return call->across == ARG_ACROSS_PTRACE || call->show == ARG_SHOW_REGSET;
}

static void run_helper(void *argument)
{
	struct helper *helper = argument;
	struct call *call = &helper->call;
	void *stack = shared->buffers[1] + MAX_PAGE_SIZE;
	const char *words[] = { HELPER_NAME, NULL };

	asm volatile("msr tpidr_el0, %0" : : "r"(helper));
	checked_sys(dup3, helper->pipe[1], HELPER_OUTPUT);
	set_handler(SIGSEGV, NULL, 0);
	take_other_settings(call);
	if (call->across != ARG_ACROSS_PTRACE)
		or_answer(sys(prctl, PR_SET_TAGGED_ADDR_CTRL, control_word(call)));
	set_tco(call->tco);
	if (needs_tracer(call)) {
		or_answer(sys(ptrace, PTRACE_TRACEME));
		checked_sys(kill, sys(getpid, 0), SIGSTOP);
	}
	prepare_event(helper, stack);
	switch (call->across) {
	case ARG_ACROSS_SWITCH:
		or_answer(spawn(HELPER_THREAD, stack, run_sibling, call));
		break;
	case ARG_ACROSS_PREEMPT:
		while (!helper->preempted)
			;
		break;
	case ARG_ACROSS_MOVE:
		move_to_cpu(0);
		break;
	case ARG_ACROSS_CLONE:
		answer(spawn(HELPER_THREAD, stack, observe_thread, helper));
		break;
	case ARG_ACROSS_FORK:
		answer(await_helper(or_answer(spawn(SIGCHLD, stack, observe_thread, helper))));
		break;
	case ARG_ACROSS_EXEC:
		answer(sys(execve, "/proc/self/exe", words, words + 1));
		break;
	case ARG_ACROSS_HANDLER:
	case ARG_ACROSS_SIGRETURN:
		set_handler(SIGALRM, on_event_signal, 0);
		checked_sys(kill, sys(getpid, 0), SIGALRM);
		break;
	}
	observe_thread(helper);
}

static void trace_helper(struct helper *helper, long pid)
{
	int reads = helper->call.show == ARG_SHOW_REGSET;
	long word = reads ? -EIO : (long)control_word(&helper->call), error;
	struct iovec regset = { (u64)&word, sizeof(word) };

	wait_for(pid);
	error = sys(ptrace, reads ? PTRACE_GETREGSET : PTRACE_SETREGSET, pid,
	            NT_ARM_TAGGED_ADDR_CTRL, &regset);
	if (error || reads)
		checked_sys(write, helper->pipe[1], error ? &error : &word, sizeof(word));
	checked_sys(ptrace, PTRACE_DETACH, pid);
}

/* The first answer counts. */
static long ask_helper(const struct call *call)
{
	struct helper helper = { .call = *call };
	long result = sys(pipe2, helper.pipe, O_NONBLOCK), pid;

	if (result)
		return result;
	pid = spawn(CLONE_VM | SIGCHLD, shared->buffers[0] + MAX_PAGE_SIZE, run_helper, &helper);
	if (pid > 0 && needs_tracer(call))
		trace_helper(&helper, pid);
	result = status(pid) ?: await_helper(pid);
	check(allow(EAGAIN, sys(read, helper.pipe[0], &result, sizeof(result))), "read of",
	      "a pipe");
	sys(close, helper.pipe[0]);
	sys(close, helper.pipe[1]);
	checked_sys(munmap, HELPER_PAGES, 2 * page_size);
	return result ?: helper.async_faults;
}

/* The file gets its contents back after the helper has ended. */
static long ask_helper_with(const struct call *call, const char *path, const char *text)
{
	char usual[TEXT_SIZE];
	int fd = open(path, O_RDONLY);
	long size = status(fd) ?: sys(read, fd, usual, sizeof(usual)), result;

	sys(close, fd);
	if (size < 0)
		return size;
	result = echo(path, text) ?: ask_helper(call);
	return write_file(path, usual, size) ?: result;
}

/* A helper inherits the caller's affinity to one CPU. */
static __attribute__((noinline)) long do_thread_call(const struct call *call)
{
	char path[TEXT_SIZE];

	if (!call->preferred)
		return ask_helper(call);
	return ask_helper_with(call, preference_path(path, call->across == ARG_ACROSS_MOVE),
	                       preferences[call->preferred]);
}

static u64 tracer_buffer(int of, u64 hole)
{
	switch (of) {
	case ARG_OF_PEEK_BUFFER:
	case ARG_OF_POKE_BUFFER:
		return hole;
	case ARG_OF_PEEK_SHORT:
	case ARG_OF_POKE_SHORT:
		return hole - SHORT_BUFFER;
	case ARG_OF_KERNEL_BUFFER:
		return -page_size;
	default:
		return (u64)shared->buffers;
	}
}

/* Returns iov_len if the request has changed it. */
static long refuse_ptrace(int tracee, int of)
{
	int writes = of == ARG_OF_POKE_HOLE || of == ARG_OF_POKE_UNTAGGED ||
	             of == ARG_OF_POKE_BUFFER || of == ARG_OF_POKE_SHORT;
	int mapped = of != ARG_OF_PEEK_HOLE && of != ARG_OF_POKE_HOLE;
	u64 hole = HELPER_PAGES + page_size;
	long result =
		map_page(HELPER_PAGES, of != ARG_OF_PEEK_UNTAGGED && of != ARG_OF_POKE_UNTAGGED);
	struct iovec *tags = (void *)result;

	if (result < 0)
		return result;
	*tags = (struct iovec){ tracer_buffer(of, hole), GRANULES };
	if (of == ARG_OF_READ_ONLY_IOVEC)
		checked_sys(mprotect, tags, page_size, PROT_READ);
	result = sys(ptrace, writes ? PTRACE_POKEMTETAGS : PTRACE_PEEKMTETAGS, tracee,
	             mapped ? HELPER_PAGES : hole, of == ARG_OF_IOVEC ? hole : (u64)tags);
	if (tags->length != GRANULES)
		result = tags->length;
	checked_sys(munmap, HELPER_PAGES, page_size);
	checked_sys(prctl, PR_SET_DUMPABLE, 1);
	return result;
}

/* Each argument that must be 0 is 1 in turn. Returns the first result that is not EINVAL. */
static long refuse_prctl(int option, int first)
{
	long result = -EINVAL;

	for (int n = first; n <= 5 && result == -EINVAL; n++)
		result = sys(prctl, option, n == 2 || first > 2, n == 3, n == 4, n == 5);
	return result;
}

/* With the hwcap, returns whether the prctl has succeeded. */
static long try_store_only(void)
{
	long result = sys(prctl, PR_SET_TAGGED_ADDR_CTRL, PR_MTE_STORE_ONLY);

	checked_sys(prctl, PR_SET_TAGGED_ADDR_CTRL, PR_TAGGED_ADDR_ENABLE);
	return hwcap3 & HWCAP3_MTE_STORE_ONLY ? !result : result;
}

static __attribute__((noinline)) long do_refusal(const struct thread *self)
{
	static const struct call enabling = { .type = CALL_MTE_STATE, .enable = 1 };
	char path[TEXT_SIZE];

	switch (self->call.of) {
	case ARG_OF_SET_ARGUMENTS:
		return refuse_prctl(PR_SET_TAGGED_ADDR_CTRL, 3);
	case ARG_OF_GET_ARGUMENTS:
		return refuse_prctl(PR_GET_TAGGED_ADDR_CTRL, 2);
	case ARG_OF_STORE_ONLY:
		return try_store_only();
	case ARG_OF_UNKNOWN_BIT:
		return sys(prctl, PR_SET_TAGGED_ADDR_CTRL, PR_TAGGED_ADDR_ENABLE | 1UL << 63);
	case ARG_OF_PREFERENCE:
		return ask_helper_with(&enabling, preference_path(path, 0), "synchronous");
	case ARG_OF_DISABLED_ABI:
		return ask_helper_with(&enabling, TAGGED_ADDR_DISABLED, "1");
	default:
		return refuse_ptrace(self->tracee, self->call.of);
	}
}
