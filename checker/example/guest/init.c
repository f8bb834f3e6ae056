// SPDX-License-Identifier: Apache-2.0
/* The init of boot.sh. It sets up swap and large folios, runs /program, and powers off. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/reboot.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define FOLIOS "/sys/kernel/mm/transparent_hugepage/hugepages-64kB/"

static void set(const char *path, const char *value)
{
	FILE *file = fopen(path, "r+");

	if (!file || fputs(value, file) < 0 || fclose(file))
		printf("init: cannot set %s\n", path);
}

static void mount_on(const char *directory, const char *type)
{
	mkdir(directory, 0755);
	if (mount(type, directory, type, 0, NULL))
		perror(directory);
}

static void load_modules(void)
{
	glob_t modules = { 0 };

	glob("/*.ko", 0, NULL, &modules);
	for (size_t i = 0; i < modules.gl_pathc; i++)
		if (syscall(SYS_finit_module, open(modules.gl_pathv[i], O_RDONLY), "", 0))
			perror(modules.gl_pathv[i]);
}

/* Both devices write at once, so a page that is swapped out does not linger in the swap cache. */
static char *make_swap(void)
{
	static unsigned int header[(64 << 10) / sizeof(int)];
	char *device = access("/dev/zram0", F_OK) ? "/dev/ram0" : "/dev/zram0";
	long page = sysconf(_SC_PAGESIZE);
	int disk;

	if (strstr(device, "zram"))
		set("/sys/block/zram0/disksize", "64M");
	if ((disk = open(device, O_WRONLY | O_SYNC)) < 0)
		return NULL;
	/* The version and the last page, behind a boot block. */
	header[256] = 1;
	header[257] = lseek(disk, 0, SEEK_END) / page - 1;
	memcpy((char *)header + page - 10, "SWAPSPACE2", 10);
	return pwrite(disk, header, page, 0) == page && !close(disk) ? device : NULL;
}

/* The port appears a little after its driver has started. */
static void use_port(void)
{
	glob_t ports;

	for (int tries = 0; glob("/dev/vport*", 0, NULL, &ports); tries++) {
		if (tries == 1000) {
			fputs("init: found no virtio port; the kernel needs VIRTIO_PCI and VIRTIO_CONSOLE\n",
			      stderr);
			_exit(2);
		}
		usleep(10000);
	}
	dup2(open(ports.gl_pathv[0], O_RDWR), 0);
	dup2(0, 1);
}

int main(void)
{
	char folios[32] = "";
	FILE *count;
	pid_t program;

	/* Process 1 of a container must not format its host's devices. */
	if (getpid() != 1 || !getenv("pagetwin_guest")) {
		fputs("init: this runs only in the guest of boot.sh\n", stderr);
		return 2;
	}
	mount_on("/sys", "sysfs");
	mount_on("/dev", "devtmpfs");
	load_modules();
	set(FOLIOS "enabled", "always");
	char *swap = make_swap();

	fflush(stdout);
	if ((program = fork()) == 0) {
		use_port();
		execl("/program", "/program", swap, NULL);
		perror("init: the program does not start");
		_exit(2);
	}
	while (wait(NULL) != program)
		;
	if ((count = fopen(FOLIOS "stats/swpout", "r")) && fgets(folios, sizeof(folios), count) &&
	    *folios != '0')
		printf("init: whole folios swapped out: %s", folios);
	fflush(stdout);
	/* The port and the console write in the background. */
	usleep(100000);
	return reboot(RB_POWER_OFF);
}
