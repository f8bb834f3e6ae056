// SPDX-License-Identifier: Apache-2.0
/* Further paragraphs for a failure's C file, after those of calls.h. */

static enum {
	PASSING,
	FAILED,
	ANOTHER_WAY
} verdict;

/* @right may be several words, each between spaces. */
#define expect(call, right) compare(#call, call, right)
static void compare(const char *call, const char *found, const char *right)
{
	char word[40], words[200];

	sprintf(word, " %s ", found);
	sprintf(words, " %s ", right);
	if (verdict == PASSING && !strstr(words, word)) {
		dprintf(1, "FAIL: %s: expected %s, found %s\n", call, right, found);
		verdict = FAILED;
	}
}

/* Linux may answer otherwise too, and then the rest says nothing. */
static void assume(const char *found, const char *needed)
{
	if (verdict == PASSING && strcmp(found, needed))
		verdict = ANOTHER_WAY;
}

static int skip(const char *need)
{
	dprintf(1, "SKIP: this needs %s\n", need);
	return 77;
}

/* Each process runs all of main(), and makes the calls of its own number when it has the turn. */
#define PROCESSES 16
static int me, turns[PROCESSES][2], end[2];

static bool open_turns(void)
{
	for (int i = 0; i < PROCESSES; i++)
		if (pipe(turns[i]))
			return false;
	return !pipe(end);
}

static void pass_turn(int from, int to)
{
	if (me == from && write(turns[to][1], &verdict, sizeof(verdict)) < 0)
		_exit(2);
	if (me == to && read(turns[to][0], &verdict, sizeof(verdict)) < 0)
		_exit(2);
}

static const char *try_fork(int child)
{
	long pid = fork();

	if (pid == 0) {
		me = child;
		alarm(60);
	}
	return result(pid < 0 ? -1 : 0, 0);
}

/* The other processes keep their pages until process 0 ends. */
static void keep_others_waiting(void)
{
	char byte;

	close(me ? end[1] : end[0]);
	if (me)
		_exit(read(end[0], &byte, 1));
}
