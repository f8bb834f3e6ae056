// SPDX-License-Identifier: Apache-2.0
/* Memory accesses. Each page gets one MESSAGE_ACCESS with the fault, if any, and what was read. */
#pragma once

#include "kvm.h"
#include "state.h"

static void on_signal(int signal, struct siginfo *info)
{
	struct thread *self = current_thread();

	if (signal == SIGALRM)
		return;
	/* The kernel may tell a process at once that one of its pages has failed. */
	if (!self->accessing && signal == SIGBUS && info->code >= BUS_MCEERR_AR) {
		note_detour(DETOUR_SIGNAL_IGNORED, 0);
		return;
	}
	if (!self->accessing)
		sys(exit_group, signal);
	self->fault = signal == SIGBUS             ? FAULT_SIGBUS
	              : info->code == SEGV_MTESERR ? FAULT_TAG_CHECK
	                                           : FAULT_SIGSEGV;
	__builtin_longjmp(self->recovery, 1);
}

/* One instruction each, so that a race cannot tear a granule. */
static struct granule load(u64 address)
{
	struct granule granule;

	asm volatile("ldp %0, %1, [%2]"
	             : "=&r"(granule.low), "=&r"(granule.high)
	             : "r"(address)
	             : "memory");
	return granule;
}

static void store(u64 address, struct granule granule)
{
	asm volatile("stp %0, %1, [%2]"
	             :
	             : "r"(granule.low), "r"(granule.high), "r"(address)
	             : "memory");
}

static u8 ldg(u64 address)
{
	asm volatile(MTE "ldg %0, [%0]" : "+r"(address) : : "memory");
	return address >> TAG_SHIFT;
}

static void stg(u64 address, u64 tag)
{
	asm volatile(MTE "stg %0, [%1]" : : "r"(tag << TAG_SHIFT), "r"(address) : "memory");
}

static void write_granules(const struct call *call, int page)
{
	for (int g = call->granule; g < call->granule + call->granules; g++) {
		u64 address = address_of(call->va + page) + granule_offset(g);
		int added = varied(call, page, g);

		if (call->type == CALL_STG)
			stg(address, (call->tag + added) % TAGS);
		else
			store(address, granule_of((call->data + added) % TORN, g));
	}
}

static long splice_granule(u64 position, struct granule *data)
{
	int pipe[2];
	long done = sys(pipe2, pipe);

	if (done)
		return done;
	done = sys(splice, shared->file, &position, pipe[1], NULL, sizeof(*data));
	if (done > 0)
		done = sys(read, pipe[0], data, sizeof(*data));
	sys(close, pipe[0]);
	sys(close, pipe[1]);
	return done;
}

static long read_through_udmabuf(u64 position, struct granule *data)
{
	u64 request[] = { shared->file, position & -page_size, page_size };
	long fd = sys(ioctl, udmabuf_fd, UDMABUF_CREATE, request);
	long page = status(fd) ?: sys(mmap, 0, page_size, PROT_READ, MAP_SHARED, fd);

	sys(close, fd);
	if (page < 0)
		return page;
	*data = load(page + position % page_size);
	checked_sys(munmap, page, page_size);
	return sizeof(*data);
}

static long access_proc_mem(int writes, u64 address, struct granule *data)
{
	int fd = open("/proc/self/mem", O_RDWR);
	long done = fd < 0   ? fd
	            : writes ? sys(pwrite, fd, data, sizeof(*data), address)
	                     : sys(pread, fd, data, sizeof(*data), address);

	sys(close, fd);
	return done;
}

static int is_racer(const struct thread *self)
{
	return self == &self->process->racer;
}

/* The thread's buffer, as a base page of zeros with one granule of the call's data. */
static u8 *filled_buffer(const struct thread *self)
{
	u64 *words = (u64 *)shared->buffers[is_racer(self)];

	for (u64 i = 0; i < page_size / sizeof(*words); i++)
		((volatile u64 *)words)[i] = 0;
	store((u64)words + granule_offset(self->call.granule) % page_size,
	      granule_of(self->call.data, self->call.granule));
	return (u8 *)words;
}

/* Puts on the disk what direct.read is to read. */
static long prepare_direct_read(const struct thread *self)
{
	return status(sys(pwrite, scratch_fd, filled_buffer(self), page_size,
	                  is_racer(self) * page_size));
}

static int is_whole_page(long done)
{
	return note_access_error(done) == (long)page_size;
}

/* Direct I/O of the page with a granule. A read gets that granule. */
static int transfer_page(const struct thread *self, int fd, u64 position, struct granule *data)
{
	u8 *buffer = shared->buffers[is_racer(self)];
	long done = data ? sys(pread, fd, buffer, page_size, position & -page_size)
	                 : sys(pwrite, fd, filled_buffer(self), page_size, position & -page_size);

	if (data)
		*data = *(struct granule *)(buffer + position % page_size);
	return is_whole_page(done);
}

static long access_directly(const struct thread *self, u64 address, struct granule *data)
{
	u64 position = is_racer(self) * page_size;
	u64 page = address & -page_size;
	int done =
		self->call.type == CALL_DIRECT_READ
			? is_whole_page(sys(pread, scratch_fd, page, page_size, position))
			: is_whole_page(sys(pwrite, scratch_fd, page, page_size, position)) &&
				  transfer_page(self, scratch_fd, position + address - page, data);

	return done * sizeof(*data);
}

static long access_file(const struct thread *self, u64 position, struct granule *data)
{
	int reads = self->call.type == CALL_FILE_READ;
	struct iovec granule = { (u64)data, sizeof(*data) };

	if (self->call.io == ARG_IO_DIRECT)
		return transfer_page(self, shared->direct_file, position, reads ? data : NULL) *
		       sizeof(*data);
	if (self->call.io == ARG_IO_DONTCACHE)
		return reads ? sys(preadv2, shared->file, &granule, 1, position, 0, RWF_DONTCACHE)
		             : sys(pwritev2, shared->file, &granule, 1, position, 0, RWF_DONTCACHE);
	return reads ? sys(pread, shared->file, data, sizeof(*data), position)
	             : sys(pwrite, shared->file, data, sizeof(*data), position);
}

/* The kernel makes the access. Returns whether it succeeded. */
static int access_by_kernel(struct thread *self, u64 address)
{
	const struct call *call = &self->call;
	struct access *seen = &self->message.access;
	u64 position = position_of(call->off) + granule_offset(call->granule);
	struct granule data = granule_of(call->data, call->granule);
	struct iovec local = { (u64)&data, sizeof(data) };
	struct iovec remote = { address, sizeof(data) };
	struct iovec tag = { (u64)&seen->tags[call->granule], 1 };
	long done;

	seen->tags[call->granule] = call->tag;
	switch (call->type) {
	case CALL_PTRACE_PEEK:
		done = sys(ptrace, PTRACE_PEEKMTETAGS, self->tracee, address, &tag);
		return !note_access_error(done) && tag.length;
	case CALL_PTRACE_POKE:
		done = sys(ptrace, PTRACE_POKEMTETAGS, self->tracee, address, &tag);
		return !note_access_error(done) && tag.length;
	case CALL_VM_READ:
		done = sys(process_vm_readv, self->tid, &local, 1, &remote, 1);
		break;
	case CALL_VM_WRITE:
		done = sys(process_vm_writev, self->tid, &local, 1, &remote, 1);
		break;
	case CALL_MEM_READ:
	case CALL_MEM_WRITE:
		done = access_proc_mem(call->type == CALL_MEM_WRITE, address, &data);
		break;
	case CALL_FILE_SPLICE:
		done = splice_granule(position, &data);
		break;
	case CALL_FILE_UDMABUF:
		done = read_through_udmabuf(position, &data);
		break;
	case CALL_FILE_READ:
	case CALL_FILE_WRITE:
		done = access_file(self, position, &data);
		break;
	case CALL_DIRECT_READ:
	case CALL_DIRECT_WRITE:
		done = access_directly(self, address, &data);
		break;
	default:
		return 0;
	}
	seen->data[call->granule] = value_of(data, call->granule);
	return note_access_error(done) == sizeof(data);
}

static u8 *buffered_tag(int page, int granule)
{
	return (u8 *)shared->buffers +
	       (page * shared->unit + granule_offset(granule)) / GRANULE_SIZE;
}

/* The kernel has to align the address. Returns where the copy has ended, in granules. */
static u64 request_tags(const struct thread *self, u64 address)
{
	const struct call *call = &self->call;
	int writes = call->type == CALL_PTRACE_POKE_RANGE || call->type == CALL_GUEST_POKE_RANGE;
	u64 first = granule_offset(call->granule) / GRANULE_SIZE;
	u64 end = call->len * shared->unit / GRANULE_SIZE;
	struct iovec tags = { (u64)buffered_tag(0, call->granule), end - first };

	memset(buffered_tag(0, 0), writes ? 0 : STALE_TAG, end);
	for (int page = 0; writes && page < call->len; page++) {
		for (int g = 0; g < GRANULES; g++)
			*buffered_tag(page, g) = (call->tag + varied(call, page, g)) % TAGS;
	}
	if (call->type == CALL_GUEST_PEEK_RANGE || call->type == CALL_GUEST_POKE_RANGE)
		tags.length =
			copy_guest_tags(self->process->own.guest.vm, call, (u8 *)tags.base, writes);
	else if (note_access_error(sys(ptrace, writes ? PTRACE_POKEMTETAGS : PTRACE_PEEKMTETAGS,
	                               self->tracee, address + call->granule % GRANULE_SIZE,
	                               &tags)))
		return 0;
	return first + tags.length <= end ? first + tags.length : 0;
}

/* The first page makes the request for all. Returns whether that has covered this page. */
static __attribute__((noinline)) int access_tag_range(struct thread *self, u64 address, int page)
{
	if (!page)
		self->copied = request_tags(self, address);
	for (int g = 0; g < GRANULES; g++)
		self->message.access.tags[g] = *buffered_tag(page, g);
	return self->copied >= (page + 1) * shared->unit / GRANULE_SIZE;
}

static __attribute__((noinline)) int access_page(struct thread *self, int page)
{
	const struct call *call = &self->call;
	struct access *seen = &self->message.access;
	u64 address = address_of(call->va + page) + granule_offset(call->granule);

	switch (call->type) {
	case CALL_READ:
		for (int g = 0, small = shared->unit == GRANULES * GRANULE_SIZE; g < GRANULES;
		     g++) {
			u64 at = address + (small ? (u64)g * GRANULE_SIZE : granule_offset(g));

			seen->data[g] = value_of(load(at), g);
			seen->tags[g] = ldg(at);
		}
		return FAULT_NONE;
	case CALL_LOAD:
	case CALL_CHECKED_LOAD:
	case CALL_HWPOISON:
		seen->data[call->granule] =
			value_of(load(address | (u64)call->tag << TAG_SHIFT), call->granule);
		return FAULT_NONE;
	case CALL_LDG:
		seen->tags[call->granule] = ldg(address);
		return FAULT_NONE;
	case CALL_STORE:
	case CALL_STG:
		write_granules(call, page);
		return FAULT_NONE;
	case CALL_PIN:
		asm volatile(MTE "stadd xzr, [%0]" : : "r"(address) : "memory");
		return FAULT_NONE;
	case CALL_PTRACE_PEEK_RANGE:
	case CALL_PTRACE_POKE_RANGE:
	case CALL_GUEST_PEEK_RANGE:
	case CALL_GUEST_POKE_RANGE:
		return access_tag_range(self, address, page) ? FAULT_NONE : FAULT_ERROR;
	case CALL_GUEST_LDG:
	case CALL_GUEST_STG:
	case CALL_GUEST_STORE:
	case CALL_GUEST_PEEK:
	case CALL_GUEST_POKE:
		return access_by_guest(self, address, page) ? FAULT_NONE : FAULT_ERROR;
	default:
		return access_by_kernel(self, address) ? FAULT_NONE : FAULT_ERROR;
	}
}

static __attribute__((noinline)) int try_access(struct thread *volatile self, int page)
{
	self->accessing = 1;
	if (!__builtin_setjmp(self->recovery))
		self->fault = access_page(self, page);
	self->accessing = 0;
	return self->fault;
}

#define PAGEMAP "/proc/self/pagemap"

static u64 read_entry(int fd, u64 index)
{
	u64 entry = 0;

	/* A file that could not be opened was reported then. */
	if (fd >= 0)
		check(sys(pread, fd, &entry, sizeof(entry), index * sizeof(entry)), "read of",
		      "page flags");
	return entry;
}

/* The entry of /proc/kpageflags for the frame that an address maps. */
static u64 frame_flags(u64 address)
{
	int pagemap = checked_open(PAGEMAP, O_RDONLY);
	u64 entry = read_entry(pagemap, address / page_size);

	sys(close, pagemap);
	return entry >> PAGEMAP_PRESENT_BIT & 1 ? read_entry(page_flags_fd, entry & PAGEMAP_PFN)
	                                        : 0;
}

/* An injected memory failure leaves the bytes intact, and a real one does not. */
static __attribute__((noinline)) void corrupt_if_poisoned(struct thread *self, int page)
{
	const struct call *call = &self->call;
	u64 address = address_of(call->va + page) + granule_offset(call->granule);
	int loads = call->type == CALL_READ || call->type == CALL_LOAD ||
	            call->type == CALL_CHECKED_LOAD;

	/* The failure that is injected into a call must not hit our own open(). */
	if (loads && !call->fail_nth && frame_flags(address) >> KPF_HWPOISON_BIT & 1) {
		note_detour(DETOUR_POISONED_DATA, 0);
		self->message.access.data[call->granule] = TORN;
	}
}

static long do_access(struct thread *self)
{
	int checked = self->call.type == CALL_CHECKED_LOAD;

	if (checked)
		checked_sys(prctl, PR_SET_TAGGED_ADDR_CTRL,
		            PR_TAGGED_ADDR_ENABLE | PR_MTE_TCF_SYNC);
	for (int page = 0; page < self->call.len; page++) {
		self->message.access.fault = try_access(self, page);
		if (shared->has_poisoned && self->fault == FAULT_NONE)
			corrupt_if_poisoned(self, page);
		send(self, MESSAGE_ACCESS, sizeof(struct access));
	}
	if (checked)
		checked_sys(prctl, PR_SET_TAGGED_ADDR_CTRL, PR_TAGGED_ADDR_ENABLE);
	return 0;
}
