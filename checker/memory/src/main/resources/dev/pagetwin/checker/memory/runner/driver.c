// SPDX-License-Identifier: Apache-2.0
/*
 * Makes the calls that "pagetwin memory" sends, and judges nothing. DriverProtocol.java has the
 * format. The argument, if there is one, is a swap device that the calls may turn on and off.
 *
 * The first process reads a whole chain, and forks its process 0. Then it gives the turn to one
 * process after another. It needs only pipes for that, since shared memory is under test.
 */
#include "calls.h"

#include <sys/param.h>

_Static_assert(sizeof(long) == 8, "pagetwin memory needs a compiler for 64 bits");

#define PROCESSES 16
#define MOST_CALLS (1 << 20)
#define NUMBERS 7

/* The modes of a chain. */
#define EACH_ANSWER_AT_ONCE 1
#define IN_THIS_PROCESS 2
#define IN_A_WORKER 4
#define LAST_OF_WORKER 8

static struct call {
	int letter;
	/* The process, and then the arguments. */
	unsigned int n[NUMBERS];
} calls[MOST_CALLS];
static int count, mode;

/* A process reads the number of its next call from its turn, and writes the one behind its last. */
static int turns[PROCESSES][2], back[2];
static unsigned int me;
static bool is_worker;

static char line[1024] = "@@";
static int line_length = 2;

static void flush(void)
{
	if (line_length > 2) {
		memcpy(line + line_length, " ;\n", 3);
		for (int done = 0, n; done < line_length + 3; done += n)
			if ((n = write(1, line + done, line_length + 3 - done)) <= 0)
				_exit(2);
	}
	line_length = 2;
}

static void say(const char *word)
{
	line[line_length++] = ' ';
	while (*word)
		line[line_length++] = *word++;
	if (line_length > 900 || mode & EACH_ANSWER_AT_ONCE)
		flush();
}

static long resident_pages(char *start, long length)
{
	static unsigned char states[WINDOW / 4096];
	long pages = 0;

	if (!swap_device || mincore(start, length, states))
		return 0;
	for (long i = 0; i * PAGE < length; i++)
		pages += states[i] & 1;
	return pages;
}

/* Also says how many pages have left RAM, so that a PASS can tell. */
static const char *page_out(char *start, long length)
{
	static char word[24];
	long before = resident_pages(start, length);
	const char *answer = try_madvise(start, length, PAGEOUT);
	long gone = before - resident_pages(start, length);

	if (*answer != '0' || gone <= 0)
		return answer;
	sprintf(word, "out_%ld", gone);
	return word;
}

static int prot_of(int bits)
{
	return (bits & 1 ? PROT_READ : 0) | (bits & 2 ? PROT_WRITE : 0) | (bits & 4 ? PROT_MTE : 0);
}

static const char *answer_of(int letter, const unsigned int *n)
{
	static const int advice[] = { MADV_DONTFORK, MADV_DOFORK, MADV_WIPEONFORK,
		                      MADV_KEEPONFORK };
	char *start = base + n[1];

	switch (letter) {
	case 'M':
		return try_mmap(start, n[2], prot_of(n[3]),
		                (n[4] ? MAP_SHARED : MAP_PRIVATE) |
		                        (n[5] ? MAP_FIXED_NOREPLACE : MAP_FIXED));
	case 'U':
		return try_munmap(start, n[2]);
	case 'P':
		return try_mprotect(start, n[2], prot_of(n[3]));
	case 'R':
		return (n[5] ? try_mremap_maymove : try_mremap)(start, n[2], n[3], base + n[4]);
	case 'D':
		return try_madvise(start, n[2], MADV_DONTNEED);
	case 'O':
		return page_out(start, n[2]);
	case 'A':
		return try_madvise(start, n[2], advice[n[3]]);
	case 'Y':
		return n[1] ? try_swapon() : try_swapoff();
	case 'L':
		return try_load(with_tag(start, n[2]));
	case 'S':
		return try_store(with_tag(start, n[2]), n[3]);
	case 'G':
		return try_ldg(with_tag(start, n[2]));
	case 'T':
		return try_stg(with_tag(start, n[2]));
	case 'C':
		return try_sum(n[1], n[2], n[3], n[4]);
	default:
		return try_fill(n[1], n[2], n[3], n[4], n[5], n[6]);
	}
}

static void give_back(int next)
{
	flush();
	if (write(back[1], &next, sizeof(next)) < 0)
		_exit(2);
}

/* A process that dies in its turn cannot give it back. */
static void on_child(int signal, siginfo_t *info, void *context)
{
	bool has_died = info->si_code == CLD_KILLED   ? info->si_status != SIGUSR1
	                : info->si_code == CLD_EXITED ? info->si_status
	                                              : info->si_code == CLD_DUMPED;

	if (has_died && write(1, "\n@@ died ;\n", 11) < 0)
		_exit(2);
}

/* Returns the call behind the last one made, or -1 in a new process. */
static int take_turn(int i)
{
	for (; i < count && calls[i].n[0] == me; i++) {
		if (calls[i].letter == 'F') {
			long child = fork();

			if (child == 0) {
				me = calls[i].n[1];
				line_length = 2;
				return -1;
			}
			say(result(child < 0 ? -1 : 0, 0));
			/* Nobody would take the child's turns. */
			if (child < 0)
				i = count - 1;
		} else if (calls[i].letter == 'X') {
			say("0");
			give_back(i + 1);
			_exit(0);
		} else if (calls[i].letter == 'Z') {
			wait(NULL);
		} else {
			say(answer_of(calls[i].letter, calls[i].n));
		}
	}
	flush();
	return i;
}

static void serve(void)
{
	int i;

	for (int pid = 0; pid < PROCESSES; pid++)
		if (turns[pid][1])
			close(turns[pid][1]);
	while (read(turns[me][0], &i, sizeof(i)) > 0)
		if ((i = take_turn(i)) >= 0)
			give_back(i);
	while (wait(NULL) > 0)
		;
	/* No call follows that could see this end, and an emulator tidies up slowly at an exit. */
	if (is_worker)
		kill(getpid(), SIGUSR1);
	_exit(0);
}

static void give_up(const char *call)
{
	dprintf(2, "the driver cannot %s: %s\n", call, strerror(errno));
	_exit(2);
}

static void run_in_processes(bool is_process_0)
{
	memset(turns, 0, sizeof(turns));
	for (int i = 0; i < count; i++) {
		int *turn = turns[calls[i].n[calls[i].letter == 'F']];

		if (!turn[1] && pipe(turn))
			give_up("make a pipe");
	}
	if ((!turns[0][1] && pipe(turns[0])) || pipe(back))
		give_up("make a pipe");
	/* An orphan is ours to wait for. */
	prctl(PR_SET_CHILD_SUBREAPER, 1L, 0L, 0L, 0L);
	if (!is_process_0) {
		long child = fork();

		if (child < 0)
			give_up("fork");
		if (child == 0)
			serve();
		close(back[1]);
	}
	for (int i = 0; i < count;) {
		if (is_process_0 && calls[i].n[0] == 0) {
			if ((i = take_turn(i)) < 0)
				serve();
		} else if (write(turns[calls[i].n[0]][1], &i, sizeof(i)) < 0 ||
		           read(back[0], &i, sizeof(i)) <= 0) {
			_exit(2);
		}
	}
	for (int pid = 0; pid < PROCESSES; pid++)
		if (turns[pid][1]) {
			close(turns[pid][0]);
			close(turns[pid][1]);
		}
	while (wait(NULL) > 0)
		;
	close(back[0]);
	if (is_process_0)
		close(back[1]);
}

static void run_chain(void)
{
	bool forks = false;
	long used = 0;

	for (struct call *call = calls; call < calls + count; call++) {
		forks |= call->letter == 'F';
		if (call->letter == 'M')
			used = MAX(used, call->n[1] + call->n[2]);
		if (call->letter == 'R')
			used = MAX(used, MAX(call->n[1], call->n[4]) + call->n[3]);
	}
	if (mode & IN_THIS_PROCESS && !forks)
		take_turn(0);
	else
		run_in_processes(mode & IN_THIS_PROCESS);
	/* An emulator takes a millisecond for the whole window. */
	if (mode & IN_THIS_PROCESS)
		munmap(base, MIN(used + GUARD, WINDOW));
	if (swap_device)
		try_swapon();
}

static int next_char(void)
{
	static unsigned char input[1 << 16];
	static long at, length;

	if (at == length) {
		at = 0;
		if ((length = read(0, input, sizeof(input))) <= 0)
			_exit(is_worker);
	}
	return input[at++];
}

/* A console may lose characters, and a wrong call could leave the window. */
static bool read_chain(void)
{
	unsigned int sum = 0;

	for (count = 0; count < MOST_CALLS; count++) {
		struct call *call = &calls[count];
		int field = -1, c;

		do
			*call = (struct call){ .letter = next_char() };
		while (call->letter <= ' ');
		if (call->letter == 'Q')
			_exit(is_worker);
		while ((c = next_char()) >= ' ') {
			if (c == ' ')
				field++;
			else if (field >= 0 && field < NUMBERS)
				call->n[field] =
					16 * call->n[field] + c - (c >= 'a' ? 'a' - 10 : '0');
		}
		if (call->letter == '.') {
			mode = call->n[0];
			return call->n[1] == sum;
		}
		sum = 31 * sum + call->letter;
		for (int i = 0; i < NUMBERS; i++)
			sum = 31 * sum + call->n[i];
	}
	return false;
}

/*
 * An emulator forks slowly, so a worker reads and runs many chains. What they leave behind ends
 * with it. Returns false in the first process, when the worker has ended.
 */
static bool start_worker(void)
{
	long worker = fork();
	int status = 0;

	if (worker < 0)
		give_up("fork");
	if (worker > 0 && (waitpid(worker, &status, 0) < 0 || status))
		_exit(0);
	return is_worker = !worker;
}

/* A runner may keep some addresses to itself, or let a mapping grow only at others. */
static bool find_window(void)
{
	static const long gigabytes[] = { 32, 8, 128, 2, 1024 };

	for (int must_grow = 1; must_grow >= 0; must_grow--)
		for (int i = 0; i < 5; i++) {
			if (!open_window(gigabytes[i] << 30))
				continue;
			try_mmap(base, PAGE, PROT_READ, MAP_PRIVATE | MAP_FIXED);
			bool grows = *try_mremap(base, PAGE, 2 * PAGE, base) == '0';

			munmap(base, WINDOW);
			if (grows || !must_grow)
				return true;
			munmap(base - GUARD, WINDOW + 2 * GUARD);
		}
	return false;
}

int main(int argc, char **argv)
{
	struct sigaction action = { .sa_sigaction = on_child,
		                    .sa_flags = SA_SIGINFO | SA_RESTART | SA_NOCLDSTOP };

	if (!find_window())
		give_up("find free addresses");
	swap_device = argc > 1 ? argv[1] : NULL;
	if (swap_device && *try_swapon() != '0' && errno != EBUSY)
		give_up("turn swap on");
	enable_tags();
	catch_faults();
	sigaction(SIGCHLD, &action, NULL);
	dprintf(1, "\n@@ ready %ld %ld %ld %d %d ;\n", (long)base, PAGE, WINDOW / PAGE, has_tags,
	        !!swap_device);
	for (;;) {
		bool is_whole = read_chain();

		if (is_whole && mode & IN_A_WORKER && !is_worker && !start_worker())
			continue;
		if (is_whole && count)
			run_chain();
		say(is_whole ? "end" : "garbled");
		flush();
		if (is_whole && is_worker && mode & LAST_OF_WORKER)
			_exit(0);
	}
}
