// SPDX-License-Identifier: Apache-2.0
/* Runs a user's program. The host asks for one slice of the run at a time, and judges it. */
#pragma once

#include "observe.h"
#include "program.h"

#define CONSOLE_LEVEL "/proc/sys/kernel/printk"

enum {
	SUPERVISOR_PRIORITY = 99,
	SLICE_INSTRUCTIONS = 4000000,
	POLL_PERIOD = 5 * MILLISECOND
};

static const char *const temporary_directories[] = { "/tmp", "/dev/shm", "/work" };

struct command {
	int pid;
	int pipe[2];
	/* Negative while it runs. */
	int wait_status;
	long deadline;
	int console_level;
};

static __attribute__((noinline)) void exec_command(int output)
{
	char text[COMMAND_SIZE], *words[COMMAND_SIZE + 1];
	const char *environment[COMMAND_SIZE / 2];
	long size = checked_sys(read, checked_open("/" COMMAND_FILE, O_RDONLY), text, sizeof(text));
	u64 no_signals = 0;
	int at = 0, variables = 0, count = 0;

	/* getenv() takes the first of two values, so the user's come before the defaults. */
	for (; text[at] != '/'; at += length_of(text + at) + 1)
		environment[variables++] = text + at;
	environment[variables++] = "PATH=/bin";
	environment[variables++] = "HOME=/tmp";
	environment[variables] = NULL;
	for (; at < size; at += length_of(text + at) + 1)
		words[count++] = text + at;
	words[count] = NULL;
	checked_sys(dup3, checked_open("/dev/null", O_RDONLY), 0);
	checked_sys(dup3, output, 1);
	checked_sys(dup3, output, 2);
	checked_sys(close_range, 3, ~0U);
	checked_sys(setsid, 0);
	checked_sys(chdir, "/work");
	checked_sys(rt_sigprocmask, SIG_SETMASK, &no_signals, NULL, sizeof(no_signals));
	checked_echo(CGROUP "cgroup.procs", "0");
	print(2, "execve: error %d\n", (int)-sys(execve, words[0], words, environment));
	sys(exit_group, 127);
}

/* Tests of the page cache need a disk. Each run gets a new file system. */
static void mount_work_disk(void)
{
	int image = checked_open("/" COMMAND_DISK, O_RDONLY), disk;

	if (read_number("/sys/block/zram3/disksize", "") < 0) {
		checked_number("/sys/class/zram-control/hot_add", "");
		checked_echo("/sys/block/zram3/disksize", "%dM", COMMAND_DISK_MEGABYTES);
	}
	disk = checked_open("/dev/zram3", O_WRONLY);
	checked_sys(sendfile, disk, image, NULL, COMMAND_DISK_MEGABYTES << 20);
	sys(close, disk);
	sys(close, image);
	mount("/dev/zram3", "/work", "ext4");
}

static void start_command(struct thread *self, struct command *command, long delay)
{
	for (int i = 0; i < ARRAY_SIZE(temporary_directories); i++)
		mount("none", temporary_directories[i], "tmpfs");
	mount_work_disk();
	sleep(0, delay);
	/* The host reads the program's kernel log from the console. */
	command->console_level = checked_number(CONSOLE_LEVEL, "");
	checked_echo(CONSOLE_LEVEL, "8");
	checked_sys(pipe2, command->pipe);
	checked_sys(fcntl, command->pipe[0], F_SETFL, O_NONBLOCK);
	set_priority(self, SUPERVISOR_PRIORITY);
	command->wait_status = -1;
	command->deadline = now() + (long)COMMAND_SECONDS * SECOND;
	command->pid = check(sys(clone, SIGCHLD), "fork", "");
	if (!command->pid)
		exec_command(command->pipe[1]);
	sys(close, command->pipe[1]);
}

/* Sends its output. Returns whether one of its processes is left. */
static int poll_command(struct thread *self, struct command *command)
{
	int pid, wait_status;

	await_signal(POLL_PERIOD);
	while ((pid = wait_for_any(&wait_status, WNOHANG)) > 0) {
		if (pid == command->pid)
			command->wait_status = wait_status;
	}
	if (command->wait_status >= 0)
		kill_all();
	check(allow(EAGAIN, send_contents(self, command->pipe[0])), "read of", "a pipe");
	return !pid;
}

/* Cleans up after a user's program, so that its files and caches do not count as a leak. */
static void clean_up_command(struct thread *self, struct command *command)
{
	flush_console();
	checked_echo(CONSOLE_LEVEL, "%d", command->console_level);
	set_priority(self, 0);
	sys(close, command->pipe[0]);
	checked_sys(umount2, "/work", MNT_DETACH);
	for (int i = 0; i < ARRAY_SIZE(temporary_directories); i++)
		checked_sys(umount2, temporary_directories[i], MNT_DETACH);
	checked_echo(VM "drop_caches", "3");
	flush_console();
}

static void continue_command(struct thread *self, struct command *command)
{
	self->index = 0;
	while (poll_command(self, command)) {
		if (now() > command->deadline) {
			report(self, (struct result){ .value = -1 });
			return;
		}
		send(self, MESSAGE_WORK, 0);
		if (self->message.result.value > SLICE_INSTRUCTIONS)
			return;
	}
	clean_up_command(self, command);
	report(self, (struct result){ .value = command->wait_status });
}
