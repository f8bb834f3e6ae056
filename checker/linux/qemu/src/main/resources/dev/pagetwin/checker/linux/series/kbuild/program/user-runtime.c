// SPDX-License-Identifier: Apache-2.0
/* Linked with a user's C files, so that a program that dies of a fault shows its output and the fault. */
#include <signal.h>
#include <stdio.h>
#include <sys/syscall.h>
#include <unistd.h>

/* SA_EXPOSE_TAGBITS, which libc does not define: si_addr keeps the pointer's tag. */
#define EXPOSE_TAG_BITS 0x800

/* The first priority that is not reserved. The program's own constructors come later. */
#define FIRST_CONSTRUCTOR 101

static const struct {
	int signal;
	int code;
	const char *name;
} fault_codes[] = {
	{ SIGSEGV, SEGV_MAPERR, "SEGV_MAPERR" },
	{ SIGSEGV, SEGV_ACCERR, "SEGV_ACCERR" },
	{ SIGSEGV, SEGV_MTEAERR, "SEGV_MTEAERR" },
	{ SIGSEGV, SEGV_MTESERR, "SEGV_MTESERR" },
	{ SIGBUS, BUS_ADRALN, "BUS_ADRALN" },
	{ SIGBUS, BUS_ADRERR, "BUS_ADRERR" },
	{ SIGBUS, BUS_OBJERR, "BUS_OBJERR" },
	{ SIGBUS, BUS_MCEERR_AR, "BUS_MCEERR_AR" },
	{ SIGBUS, BUS_MCEERR_AO, "BUS_MCEERR_AO" },
};

static const char *code_name(const siginfo_t *info)
{
	for (size_t i = 0; i < sizeof(fault_codes) / sizeof(fault_codes[0]); i++) {
		if (fault_codes[i].signal == info->si_signo && fault_codes[i].code == info->si_code)
			return fault_codes[i].name;
	}
	return "unknown";
}

static void report_fault(int number, siginfo_t *info, void *context)
{
	char line[128];
	int length = snprintf(line, sizeof(line), "# %s: si_code %d (%s), address 0x%016lx\n",
			      number == SIGBUS ? "SIGBUS" : "SIGSEGV", info->si_code,
			      code_name(info), (unsigned long)info->si_addr);

	/* A signal that a process has sent is no fault, and has no address. */
	if (info->si_code > 0)
		syscall(SYS_write, STDERR_FILENO, line, length);
	/* An asynchronous tag fault would not repeat, so the signal is sent again. */
	signal(number, SIG_DFL);
	syscall(SYS_rt_tgsigqueueinfo, getpid(), syscall(SYS_gettid), number, info);
}

static __attribute__((constructor(FIRST_CONSTRUCTOR))) void prepare_program(void)
{
	struct sigaction action = {
		.sa_sigaction = report_fault,
		.sa_flags = SA_SIGINFO | EXPOSE_TAG_BITS,
	};

	/* The output is a pipe, for which libc would hold lines back until exit(). */
	setvbuf(stdout, NULL, _IOLBF, 0);
	sigaction(SIGSEGV, &action, NULL);
	sigaction(SIGBUS, &action, NULL);
}
