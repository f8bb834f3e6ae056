// SPDX-License-Identifier: Apache-2.0
/* The parts of Linux's arm64 user ABI that the executor uses. Kernel toolchains often come without
 * a C library. */
#pragma once

#include "protocol.h"

#define ARRAY_SIZE(array) ((int)(sizeof(array) / sizeof(*(array))))
#define MTE ".arch armv8.5-a+memtag\n"
#define NULL ((void *)0)

enum {
	NR_dup3 = 24,
	NR_fcntl = 25,
	NR_ioctl = 29,
	NR_mkdirat = 34,
	NR_unlinkat = 35,
	NR_umount2 = 39,
	NR_mount = 40,
	NR_ftruncate = 46,
	NR_fallocate = 47,
	NR_chdir = 49,
	NR_openat = 56,
	NR_close = 57,
	NR_pipe2 = 59,
	NR_getdents64 = 61,
	NR_lseek = 62,
	NR_read = 63,
	NR_write = 64,
	NR_pread = 67,
	NR_pwrite = 68,
	NR_sendfile = 71,
	NR_ppoll = 73,
	NR_vmsplice = 75,
	NR_fstat = 80,
	NR_splice = 76,
	NR_fsync = 82,
	NR_personality = 92,
	NR_exit = 93,
	NR_exit_group = 94,
	NR_futex = 98,
	NR_timer_create = 107,
	NR_timer_settime = 110,
	NR_timer_delete = 111,
	NR_clock_gettime = 113,
	NR_clock_getres = 114,
	NR_clock_nanosleep = 115,
	NR_ptrace = 117,
	NR_sched_setscheduler = 119,
	NR_sched_setaffinity = 122,
	NR_kill = 129,
	NR_rt_sigaction = 134,
	NR_rt_sigprocmask = 135,
	NR_rt_sigtimedwait = 137,
	NR_setpriority = 140,
	NR_reboot = 142,
	NR_setuid = 146,
	NR_setsid = 157,
	NR_prctl = 167,
	NR_getcpu = 168,
	NR_getpid = 172,
	NR_gettid = 178,
	NR_shmget = 194,
	NR_shmctl = 195,
	NR_shmat = 196,
	NR_shmdt = 197,
	NR_brk = 214,
	NR_munmap = 215,
	NR_mremap = 216,
	NR_clone = 220,
	NR_execve = 221,
	NR_mmap = 222,
	NR_fadvise = 223,
	NR_swapon = 224,
	NR_swapoff = 225,
	NR_mprotect = 226,
	NR_msync = 227,
	NR_munlock = 229,
	NR_mlockall = 230,
	NR_mincore = 232,
	NR_madvise = 233,
	NR_remap_file_pages = 234,
	NR_mbind = 235,
	NR_get_mempolicy = 236,
	NR_migrate_pages = 238,
	NR_move_pages = 239,
	NR_wait4 = 260,
	NR_process_vm_readv = 270,
	NR_process_vm_writev = 271,
	NR_finit_module = 273,
	NR_memfd_create = 279,
	NR_userfaultfd = 282,
	NR_mlock2 = 284,
	NR_preadv2 = 286,
	NR_pwritev2 = 287,
	NR_io_uring_setup = 425,
	NR_io_uring_enter = 426,
	NR_io_uring_register = 427,
	NR_close_range = 436,
	NR_cachestat = 451,
};

enum {
	ENOENT = 2,
	ESRCH = 3,
	EINTR = 4,
	EIO = 5,
	ENXIO = 6,
	ECHILD = 10,
	EAGAIN = 11,
	ENOMEM = 12,
	EFAULT = 14,
	EEXIST = 17,
	EINVAL = 22,
	ENOSPC = 28,
	ENOSYS = 38
};
enum {
	AT_FDCWD = -100,
	AT_REMOVEDIR = 0x200,
	AT_PAGESZ = 6,
	AT_HWCAP2 = 26,
	AT_HWCAP3 = 29,
	HWCAP2_MTE = 1 << 18,
	HWCAP3_MTE_STORE_ONLY = 1 << 1,
	O_RDONLY = 0,
	O_WRONLY = 1,
	O_RDWR = 2,
	O_CREAT = 0100,
	O_APPEND = 02000,
	O_NONBLOCK = 04000,
	O_DIRECT = 0200000,
	RWF_DONTCACHE = 0x80
};
enum {
	FALLOC_KEEP_SIZE = 1,
	FALLOC_PUNCH_HOLE = 2,
	FADV_DONTNEED = 4,
	SEEK_DATA = 3,
	SEEK_HOLE = 4,
	MS_SYNC = 4,
	MNT_DETACH = 2,
	F_SETFL = 4,
	F_ADD_SEALS = 1033,
	F_SEAL_SHRINK = 2,
	F_SEAL_WRITE = 8,
	SWAP_FLAG_DISCARD = 0x10000,
	MFD_ALLOW_SEALING = 2,
	MFD_HUGETLB = 4,
	HUGE_SHIFT = 26
};
enum {
	SIGILL = 4,
	SIGBUS = 7,
	SIGKILL = 9,
	SIGUSR1 = 10,
	SIGSEGV = 11,
	SIGALRM = 14,
	SIGCHLD = 17,
	SIGSTOP = 19,
	BUS_MCEERR_AR = 4,
	SEGV_MTEAERR = 8,
	SEGV_MTESERR = 9
};
enum {
	SA_SIGINFO = 4,
	SA_EXPOSE_TAGBITS = 0x800,
	SA_NODEFER = 0x40000000,
	SIG_IGN = 1,
	SIG_BLOCK = 0,
	SIG_SETMASK = 2,
	SIGEV_THREAD_ID = 4,
	WNOHANG = 1
};
enum {
	CLONE_VM = 0x100,
	CLONE_FILES = 0x400,
	CLONE_SIGHAND = 0x800,
	CLONE_VFORK = 0x4000,
	CLONE_PARENT = 0x8000,
	CLONE_THREAD = 0x10000
};
enum {
	SCHED_OTHER,
	SCHED_FIFO,
	SCHED_RESET_ON_FORK = 0x40000000
};
enum {
	CLOCK_MONOTONIC = 1,
	CLOCK_MONOTONIC_COARSE = 6,
	TIMER_ABSTIME = 1,
	FUTEX_WAIT = 0,
	FUTEX_WAKE = 1
};
enum {
	PR_SET_DUMPABLE = 4,
	PR_SET_TAGGED_ADDR_CTRL = 55,
	PR_GET_TAGGED_ADDR_CTRL = 56,
	PR_TAGGED_ADDR_ENABLE = 1,
	PR_MTE_TCF_SYNC = 2,
	PR_MTE_TCF_SHIFT = 1,
	PR_MTE_TAG_SHIFT = 3,
	PR_MTE_STORE_ONLY = 1 << 19,
	TCO_SHIFT = 25,
	TAG_SHIFT = 56,
	GRANULE_SIZE = 16
};
enum {
	PTRACE_TRACEME,
	PTRACE_DETACH = 17,
	PTRACE_PEEKMTETAGS = 33,
	PTRACE_POKEMTETAGS,
	PTRACE_GETREGSET = 0x4204,
	PTRACE_SETREGSET,
	NT_ARM_TAGGED_ADDR_CTRL = 0x409
};
enum {
	PROT_READ = 1,
	PROT_WRITE = 2,
	PROT_EXEC = 4,
	PROT_MTE = 0x20,
	MLOCK_ONFAULT = 1,
	MCL_CURRENT = 1,
	MCL_ONFAULT = 4
};
enum {
	IPC_PRIVATE = 0,
	IPC_RMID = 0
};
enum {
	ADDR_NO_RANDOMIZE = 0x40000
};
enum {
	MREMAP_MAYMOVE = 1,
	MREMAP_FIXED = 2,
	MREMAP_DONTUNMAP = 4,
	MPOL_PREFERRED = 1,
	MPOL_BIND = 2,
	MPOL_F_NODE = 1,
	MPOL_F_ADDR = 2,
	MPOL_MF_MOVE = 2,
	MPOL_MF_MOVE_ALL = 4
};

enum {
	MAP_SHARED = 1,
	MAP_PRIVATE = 2,
	MAP_DROPPABLE = 8,
	MAP_FIXED = 0x10,
	MAP_ANONYMOUS = 0x20,
	MAP_GROWSDOWN = 0x100,
	MAP_LOCKED = 0x2000,
	MAP_NORESERVE = 0x4000,
	MAP_POPULATE = 0x8000,
	MAP_HUGETLB = 0x40000,
};

enum {
	MADV_WILLNEED = 3,
	MADV_DONTNEED,
	MADV_FREE = 8,
	MADV_REMOVE,
	MADV_DONTFORK,
	MADV_DOFORK,
	MADV_MERGEABLE,
	MADV_UNMERGEABLE,
	MADV_HUGEPAGE,
	MADV_NOHUGEPAGE,
	MADV_WIPEONFORK = 18,
	MADV_KEEPONFORK,
	MADV_COLD,
	MADV_PAGEOUT,
	MADV_POPULATE_READ,
	MADV_POPULATE_WRITE,
	MADV_DONTNEED_LOCKED,
	MADV_COLLAPSE,
	MADV_HWPOISON = 100,
	MADV_SOFT_OFFLINE,
	MADV_GUARD_INSTALL,
	MADV_GUARD_REMOVE,
};

enum {
	UFFD_API = 0xaa,
	UFFD_FEATURE_SIGBUS = 0x80,
	UFFD_FEATURE_WP_UNPOPULATED = 1 << 13,
	UFFD_FEATURE_WP_ASYNC = 1 << 15,
	/* fork, mremap, madvise and munmap. */
	UFFD_FEATURE_EVENTS = 0x4e,
	UFFD_EVENT_PAGEFAULT = 0x12,
	UFFD_EVENT_FORK = 0x13,
	UFFD_MISSING = 1,
	UFFD_WP = 2,
	UFFD_MINOR = 4
};
enum {
	UFFD_COPY_WP = 2,
	UFFD_MOVE_ALLOW_SRC_HOLES = 2
};
enum {
	PM_SCAN_WP_MATCHING = 1,
	PM_SCAN_CHECK_WPASYNC = 2,
	PAGE_IS_WRITTEN = 2,
	PAGE_IS_PRESENT = 8,
	PAGE_IS_SWAPPED = 16
};
#define UFFDIO_API 0xc018aa3f
#define UFFDIO_REGISTER 0xc020aa00
#define UFFDIO_UNREGISTER 0x8010aa01
#define UFFDIO_WAKE 0x8010aa02
#define UFFDIO_COPY 0xc028aa03
#define UFFDIO_ZEROPAGE 0xc020aa04
#define UFFDIO_MOVE 0xc028aa05
#define UFFDIO_WRITEPROTECT 0xc018aa06
#define UFFDIO_CONTINUE 0xc020aa07
#define UFFDIO_POISON 0xc020aa08
#define PAGEMAP_SCAN 0xc0606610
#define UDMABUF_CREATE 0x40187542
#define LOOP_SET_FD 0x4c00

#define KVM_CREATE_VM 0xae01
#define KVM_CREATE_VCPU 0xae41
#define KVM_RUN 0xae80
#define KVM_GET_DIRTY_LOG 0x4010ae42
#define KVM_SET_USER_MEMORY_REGION 0x4020ae46
#define KVM_ENABLE_CAP 0x4068aea3
#define KVM_SET_ONE_REG 0x4010aeac
#define KVM_ARM_VCPU_INIT 0x4020aeae
#define KVM_ARM_MTE_COPY_TAGS 0x8030aeb4
#define KVM_REG_X4 0x6030000000100008
#define KVM_REG_PC 0x6030000000100040
#define KVM_REG_SCTLR 0x603000000013c080
#define KVM_REG_TTBR0 0x603000000013c100
#define KVM_REG_TCR 0x603000000013c102
#define KVM_REG_MAIR 0x603000000013c510
enum {
	KVM_MEM_LOG_DIRTY_PAGES = 1,
	KVM_ARM_TARGET_GENERIC_V8 = 5,
	KVM_EXIT_MMIO = 6,
	KVM_CAP_ARM_MTE = 205
};
enum {
	KVM_ARM_TAGS_TO_GUEST,
	KVM_ARM_TAGS_FROM_GUEST
};

enum {
	IORING_REGISTER_BUFFERS,
	IORING_UNREGISTER_BUFFERS
};
enum {
	IORING_OP_READ_FIXED = 4,
	IORING_ENTER_GETEVENTS = 1,
	IORING_OFF_SQES = 0x10000000
};

/* "unused" stands for the members that the executor has no use for. */
struct ring_layout {
	u32 unused[11];
	u32 sq_tail;
	u32 unused_sq[8];
	u32 cq_head;
	u32 unused_cq[4];
	u32 cqes;
	u32 unused_end[4];
};

struct submission {
	u8 opcode;
	int fd;
	u64 offset;
	u64 address;
	u32 length;
	u32 unused[9];
};

struct completion {
	u64 unused;
	int result;
};

#define POLLIN 1

struct pollfd {
	int fd;
	short events, revents;
};

struct uffd_message {
	u8 event;
	/* A page fault's flags, such as UFFD_WP or UFFD_MINOR, or a fork's new descriptor.
	 */
	u64 detail;
	u64 address;
	u64 unused;
};

struct cache_statistics {
	long cached, unused[4];
};

struct page_region {
	u64 start, end, categories;
};

struct page_scan {
	u64 size, flags, start, end, walk_end;
	struct page_region *regions;
	u64 capacity, max_pages, inverted, all_of, any_of, returned;
};

struct memory_slot {
	u32 number, flags;
	u64 guest_address, size, address;
};

struct tag_copy {
	u64 guest_address, size;
	u8 *tags;
	u64 flags, reserved[2];
};

/* struct kvm_run after an access to a device. */
struct guest_exit {
	u64 unused;
	u32 reason;
	u64 unused_more[3];
	u64 data;
};

struct iovec {
	u64 base;
	u64 length;
};

struct timespec {
	long seconds;
	long nanoseconds;
};

struct sigevent {
	u64 value;
	int signal;
	int notify;
	int tid;
	int unused[11];
};

struct siginfo {
	int signal;
	int error;
	int code;
	u64 address;
};

struct ucontext {
	u64 unused[23];
	u64 registers[31], sp, pc;
};

#define PAGEMAP_PRESENT_BIT 63
#define PAGEMAP_UFFD_WP_BIT 57
#define KPF_COMPOUND_TAIL_BIT 16
#define KPF_HWPOISON_BIT 19
#define KPF_ZERO_PAGE_BIT 24
#define PAGEMAP_PFN ((1UL << 55) - 1)
#define MAX_FILE_SIZE (~0UL >> 1)
