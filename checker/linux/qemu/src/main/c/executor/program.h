// SPDX-License-Identifier: Apache-2.0
/* Runs a program. Its processes take turns, so only the calls of a race overlap. init supervises
 * them. */
#pragma once

#include "calls.h"
#include "state.h"

enum {
	SLOW_IO_PRIORITY = 1,
	RACER_PRIORITY,
	RESUMED_PRIORITY,
	INIT_PRIORITY
};

/* When a timer fires, QEMU gives the turn to its first CPU. */
enum {
	RACER_CPU,
	MAIN_CPU
};

/* The time that it takes to arm a timer and to put the racer to sleep. */
#define LEAD_TIME (40 * MICROSECOND)
#define INIT_SIGNALS (1 << (SIGCHLD - 1) | 1 << (SIGUSR1 - 1))
#define HANDOVERS 16
#define WATCHDOG_PERIOD (4L * MILLISECOND)
#define STALL_TIME (30L * SECOND)

static void set_current_thread(struct thread *self)
{
	asm volatile("msr tpidr_el0, %0" : : "r"(self));
	self->tid = sys(gettid, 0);
}

/* Call 0 is the setup. The result lasts until the thread's next message. */
static const struct call *fetch(struct thread *self, int index)
{
	self->message.type = MESSAGE_FETCH;
	self->message.index = index;
	exchange(&self->message);
	return &self->message.call;
}

static long take_call(struct thread *self, int index)
{
	self->index = index;
	self->call = *fetch(self, index);
	return prepare_call(self);
}

static void report(struct thread *self, struct result result)
{
	self->message.result = result;
	send(self, MESSAGE_RESULT, sizeof(result));
	shared->completed++;
}

/* Moves the detours that a thread has taken into its result. */
static struct result with_detours(struct thread *thread, struct result result)
{
	result.detours = thread->detours | shared->handler_gave_up << DETOUR_HANDLER_GAVE_UP;
	result.hidden_error = thread->hidden_error;
	thread->detours = thread->hidden_error = shared->handler_gave_up = 0;
	return result;
}

/* Arms the racer or the fatal signal, and returns when the call is due. */
static void schedule(struct thread *self)
{
	long start = now() + LEAD_TIME;

	if (self->call.race) {
		struct thread *racer = &shared->processes[fetch(self, self->index + 1)->mm].racer;

		shared->race_length = self->call.race;
		shared->interrupted = self;
		post(&racer->go);
		await(&shared->race_done);
		start = now() + LEAD_TIME;
		shared->race_time = start + self->call.delay;
		post(&racer->go);
		/* QEMU runs one CPU at a time, and this passes the turn to the racer's. */
		for (int i = 0; i < HANDOVERS && shared->setup.cpus > 1; i++)
			asm volatile("yield");
	} else {
		check(signal_later(SIGKILL, TIMER_ABSTIME, start + self->call.delay + clock_offset),
		      "timer", "");
	}
	spin_until(start);
}

/* Asks init for the second preemption of a race, and returns when the racer's call is due. */
static void schedule_resumption(struct thread *self)
{
	long start = now() + LEAD_TIME;

	shared->resume_time = start + self->call.resume;
	checked_sys(kill, 1, SIGUSR1);
	spin_until(start);
}

/* Lets the first thread of a race preempt the second, unless that has finished by then. */
static void resume_interrupted(void)
{
	int step = shared->next;

	sleep(TIMER_ABSTIME, shared->resume_time + clock_offset);
	if (step == shared->next && shared->race_length && !shared->race_done)
		set_priority(shared->interrupted, RESUMED_PRIORITY);
}

/* The pages whose state the host checks. A call that names none gets the first and another one. */
static struct range range_of(const struct call *call)
{
	int pages = call->va || call->len > 1 ? call->len : 1 + shared->next % shared->setup.pages;

	/* The length of a reclaim is an amount, which may exceed the range under test. */
	if (pages > shared->setup.pages)
		pages = shared->setup.pages;
	return (struct range){ address_of(call->va), pages * shared->unit };
}

static int open_injector(const struct thread *self)
{
	char path[TEXT_SIZE];

	if (self->call.type != CALL_COREDUMP)
		return open("/proc/thread-self/fail-nth", O_RDWR);
	format(path, "/proc/%d/fail-nth", self->tracee);
	return open(path, O_RDWR);
}

static void run_process(void *argument);

static void reset_thread(struct thread *thread, struct process *process)
{
	thread->process = process;
	thread->tid = 0;
	thread->go = 0;
	thread->priority = 0;
	thread->tracee = 0;
	thread->repeating = 0;
	thread->detours = thread->hidden_error = 0;
	thread->accessing = 0;
}

static long start_process(struct process *process, int flags)
{
	reset_thread(&process->main, process);
	reset_thread(&process->racer, process);
	process->own = (struct resources){};
	process->leaving = 0;
	return status(spawn(flags | SIGCHLD, &process->main.message, run_process, process));
}

/* The child of a fork continues the program, so that call is made here and not in calls.h. */
static long dispatch_call(struct thread *self)
{
	switch (self->call.type) {
	case CALL_FORK:
		return start_process(&shared->processes[self->call.child], CLONE_PARENT);
	default:
		return make_call(self);
	}
}

static void run_call(struct thread *self, long prepared)
{
	const struct call *call = &self->call;
	int injector = call->fail_nth ? open_injector(self) : 0;
	struct result result = { .value = prepared ?: status(injector) };
	char countdown = 0;

	if (result.value)
		note_detour(DETOUR_NOT_PREPARED, 0);
	if (call->race || call->kill)
		schedule(self);
	else if (call->resume && is_racer(self) && shared->setup.cpus == 1)
		schedule_resumption(self);
	if (injector > 0)
		check(print(injector, "%d", call->fail_nth), "write to", "fail-nth");
	self->message.range = range_of(call);
	shared->address_tag = (u64)call->va_tag << TAG_SHIFT;
	send(self, MESSAGE_BEGIN, sizeof(struct range));
	result.start = now();
	result.value = result.value ?: dispatch_call(self);
	result.end = now();
	if (injector > 0) {
		checked_sys(pread, injector, &countdown, 1);
		check(print(injector, "0"), "write to", "fail-nth");
		sys(close, injector);
		result.injected = countdown == '0';
	}
	if (result.injected && result.value < 0 && call->type < FIRST_INVISIBLE_CALL &&
	    (!shared->setup.unchecked || call->type == CALL_FORK)) {
		note_detour(DETOUR_REPEATED, result.value);
		self->repeating = 1;
		result.value = dispatch_call(self);
		self->repeating = 0;
	}
	/* mremap reports success even if it had no memory to unmap the source, which it has
	 * emptied. An unchecked call may have named a range that cannot be unmapped. */
	if (result.injected && call->type == CALL_MREMAP && !call->dontunmap &&
	    call->to != call->va) {
		note_detour(DETOUR_SOURCE_UNMAPPED, 0);
		check(allow(EINVAL, sys(munmap, address_of(call->va), call->len * shared->unit)),
		      "munmap", "");
	}
	shared->address_tag = 0;
	finish_call(self);
	if (call->kill)
		sys(exit_group, 0);
	report(self, with_detours(self, result));
	/* Nobody would make the child's calls. */
	if (call->type == CALL_FORK && result.value)
		sys(exit_group, 0);
}

static void run_racer(void *argument)
{
	struct thread *self = argument;

	set_current_thread(self);
	move_to_cpu(RACER_CPU);
	for (;;) {
		long prepared;

		await(&self->go);
		set_priority(self, RACER_PRIORITY);
		prepared = take_call(self, shared->next + 1);
		post(&shared->race_done);
		await(&self->go);
		sleep(TIMER_ABSTIME, shared->race_time + clock_offset);
		run_call(self, prepared);
		for (int i = 2; i <= shared->race_length; i++)
			run_call(self, take_call(self, shared->next + i));
		post(&shared->race_done);
	}
}

/* Moves on to the next step. Returns the thread that has to make its first call, or NULL at the
 * end. */
static struct thread *advance(struct thread *self)
{
	shared->next += 1 + shared->race_length;
	shared->race_length = 0;
	self->index = shared->next;
	offer_snapshot(self, MESSAGE_STEP);
	/* Beyond the last call, the host answers with the setup. */
	shared->ended = self->message.call.type == CALL_SETUP;
	return shared->ended ? NULL : &shared->processes[self->message.call.mm].main;
}

static void run_process(void *argument)
{
	struct process *process = argument;
	struct thread *self = &process->main;
	struct thread *next = NULL;

	set_current_thread(self);
	checked_sys(close_range, shared->file + 1, ~0U);
	if (!shared->next) {
		/* Without cgroups their mount has failed, and was reported. */
		check(allow(ENOENT, echo(CGROUP "cgroup.procs", "0")), "write to",
		      CGROUP "cgroup.procs");
		next = advance(self);
	}
	if (shared->request.races) {
		move_to_cpu(MAIN_CPU);
		require(spawn(CLONE_VM | CLONE_FILES | CLONE_SIGHAND | CLONE_THREAD,
		              &process->racer.message, run_racer, &process->racer),
		        "clone of a thread");
	}
	while (!shared->ended) {
		long prepared;

		if (next != self) {
			if (next)
				post(&next->go);
			await(&self->go);
		}
		set_priority(self, shared->setup.slow_io ? SLOW_IO_PRIORITY : 0);
		if (shared->setup.settled)
			settle_between_calls();
		prepared = take_call(self, shared->next);
		/* io_uring would keep its pin for a while after the exit. */
		if (shared->setup.settled && self->call.type == CALL_EXIT)
			check(drop_earlier_pin(&process->own), "unpin before", "an exit");
		process->leaving = self->call.type == CALL_EXIT || self->call.kill;
		run_call(self, prepared);
		if (self->call.race)
			await(&shared->race_done);
		self->message.range =
			(struct range){ shared->base, shared->setup.pages * shared->unit };
		send(self, MESSAGE_PAGE_TABLES, sizeof(struct range));
		next = advance(self);
	}
	sys(exit_group, 0);
}

static void report_stall(struct thread *self)
{
	struct process *process = &shared->processes[fetch(self, shared->next)->mm];
	char path[TEXT_SIZE];

	if (shared->race_length && !shared->race_done) {
		format(path, "/proc/%d/stack",
		       shared->processes[fetch(self, shared->next + 1)->mm].racer.tid);
		send_file(self, path);
	}
	format(path, "/proc/%d/stack", process->main.tid);
	send_file(self, path);
	send(self, MESSAGE_STALL, 0);
}

/* Returns whether the program goes on after a process has ended. */
static int reap(struct thread *self, int pid, int wait_status)
{
	struct process *process;

	if (shared->ended)
		return 0;
	self->index = shared->next;
	process = &shared->processes[fetch(self, shared->next)->mm];
	if (!process->leaving || process->main.tid != pid) {
		self->message.result.value = wait_status;
		send(self, MESSAGE_DIED, sizeof(struct result));
		return 0;
	}
	report(self, with_detours(&process->main, (struct result){}));
	return 1;
}

/* Passes on the turn of a process that has left. Returns whether there is a further step. */
static int take_over(struct thread *self)
{
	struct thread *next = advance(self);

	shared->race_done = 0;
	if (next)
		post(&next->go);
	return next != NULL;
}

/* Returns one of INIT_SIGNALS, 0 if none has come in time, or a negative errno. */
static long await_signal(long nanoseconds)
{
	struct timespec period = timespec(nanoseconds);
	u64 signals = INIT_SIGNALS;
	long result = sys(rt_sigtimedwait, &signals, NULL, &period, sizeof(signals));

	return check(allow(EAGAIN, allow(EINTR, result)), "rt_sigtimedwait", "");
}

/* Returns a child that has ended, 0 if WNOHANG finds none, or a negative errno. */
static int wait_for_any(int *wait_status, int flags)
{
	int pid = sys(wait4, -1, wait_status, flags);

	check(allow(ECHILD, pid), "wait4", "");
	return pid;
}

static long kill_all(void)
{
	return check(allow(ESRCH, sys(kill, -1, SIGKILL)), "kill", "");
}

static void supervise(struct thread *self)
{
	int realtime = shared->request.races || shared->setup.slow_io;
	long progress_time = now();
	int pid, wait_status, exited = 0;

	set_priority(self, INIT_PRIORITY);
	for (;;) {
		int completed = shared->completed;
		long signal = await_signal(realtime ? WATCHDOG_PERIOD : SECOND);

		if (signal < 0)
			return;
		if (signal == SIGUSR1) {
			resume_interrupted();
			continue;
		}
		while (signal > 0 && (pid = wait_for_any(&wait_status, WNOHANG)) > 0) {
			if (!reap(self, pid, wait_status))
				return;
			exited = 1;
		}
		if (exited && (!shared->race_length || shared->race_done)) {
			exited = 0;
			if (!take_over(self))
				return;
		}
		if (completed != shared->completed) {
			progress_time = now();
		} else if (now() - progress_time > STALL_TIME) {
			report_stall(self);
			return;
		} else {
			/* A real-time thread may be spinning on a thread that it keeps from
			 * running. */
			for (int i = 0; i < PROCESSES; i++) {
				set_priority(&shared->processes[i].main, 0);
				set_priority(&shared->processes[i].racer, 0);
			}
		}
	}
}

static void run_program(struct thread *self)
{
	long result;

	self->index = 0;
	shared->setup = *fetch(self, 0);
	shared->next = 0;
	shared->ended = 0;
	shared->has_poisoned = 0;
	shared->race_length = 0;
	shared->race_done = 0;
	self->detours = self->hidden_error = shared->handler_gave_up = 0;
	result = apply_setup(&shared->setup);
	report(self, with_detours(self, (struct result){ .value = result }));
	if (!result && !check(start_process(&shared->processes[0], 0), "fork", ""))
		supervise(self);
	set_priority(self, 0);
	result = kill_all();
	while (!result && wait_for_any(NULL, 0) > 0)
		;
	sys(close, shared->file);
	sys(close, shared->direct_file);
	if (shared->second_cgroup_was_made)
		check(allow(ENOENT, remove_second_cgroup()), "rmdir of", SECOND_CGROUP);
	flush_console();
}

static u64 auxiliary_value(u64 *stack, u64 type)
{
	u64 *word = stack + 1 + stack[0] + 1;

	/* The auxiliary vector follows the environment. */
	while (*word++)
		;
	while (word[0] && word[0] != type)
		word += 2;
	return word[1];
}

/* Every kernel is to have the same page tables. Unlike norandmaps, this lets the code for a random
 * layout run once. */
static void restart_with_fixed_layout(u64 *stack)
{
	u64 *arguments = stack + 1;

	if (!(checked_sys(personality, ADDR_NO_RANDOMIZE) & ADDR_NO_RANDOMIZE))
		checked_sys(execve, arguments[0], arguments, arguments + stack[0] + 1);
}

static struct thread *initialize(u64 *stack)
{
	static const int handled[] = { SIGBUS, SIGSEGV, SIGALRM };
	u64 action[4] = { (u64)on_signal, SA_SIGINFO | SA_NODEFER };
	u64 blocked = INIT_SIGNALS;
	struct timespec time;

	page_size = auxiliary_value(stack, AT_PAGESZ);
	hwcap2 = auxiliary_value(stack, AT_HWCAP2);
	hwcap3 = auxiliary_value(stack, AT_HWCAP3);
	if (same_text((char *)stack[1], HELPER_NAME))
		continue_after_exec();
	if (sys(getpid, 0) != 1) {
		print(2,
		      "Run this as init of a virtual machine: it overwrites swap devices and kills all processes.\n");
		sys(exit_group, 2);
	}
	restart_with_fixed_layout(stack);
	require(sys(mmap, shared, sizeof(*shared), PROT_READ | PROT_WRITE,
	            MAP_SHARED | MAP_ANONYMOUS | MAP_FIXED | MAP_LOCKED, -1),
	        "mmap");
	checked_sys(mlockall, MCL_CURRENT | MCL_ONFAULT);
	set_current_thread(&shared->init);
	checked_sys(prctl, PR_SET_TAGGED_ADDR_CTRL, PR_TAGGED_ADDR_ENABLE);
	checked_sys(rt_sigprocmask, SIG_BLOCK, &blocked, NULL, sizeof(blocked));
	for (int i = 0; i < ARRAY_SIZE(handled); i++)
		checked_sys(rt_sigaction, handled[i], action, NULL, sizeof(blocked));
	move_to_cpu(MAIN_CPU);
	prepare_system();
	checked_sys(clock_gettime, CLOCK_MONOTONIC, &time);
	clock_offset = time.seconds * SECOND + time.nanoseconds - now();
	return &shared->init;
}
