/* linux-calls PAGES: prints the CPU nanoseconds that fork and munmap take for each written 4K page.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define PAGE 4096

static double now(void)
{
	struct timespec t;

	clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
	return t.tv_sec * 1e9 + t.tv_nsec;
}

static char *fill(size_t bytes)
{
	char *p = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

	if (p == MAP_FAILED)
		exit(1);
	madvise(p, bytes, MADV_NOHUGEPAGE);
	return memset(p, 1, bytes);
}

int main(int argc, char **argv)
{
	long pages = argc == 2 ? atol(argv[1]) : 0;
	char *p = fill(pages * PAGE);
	double start = now(), forking;
	pid_t child = fork();

	if (child <= 0)
		_exit(1);
	forking = now() - start;
	waitpid(child, NULL, 0);

	start = now();
	munmap(p, pages * PAGE);
	printf("%f %f\n", forking / pages, (now() - start) / pages);
	return 0;
}
