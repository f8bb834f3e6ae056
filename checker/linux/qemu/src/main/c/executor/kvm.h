// SPDX-License-Identifier: Apache-2.0
/*
 * The KVM guest of a process. It has no kernel: a loop makes the access that its mailbox asks for,
 * and stores the result to a device, which ends KVM_RUN. Its memory is the range under test.
 */
#pragma once

#include "granule.h"
#include "state.h"

/* Guest physical addresses. The guest has 4K pages, whatever the host has. */
enum {
	GUEST_TABLE = 0x1000,
	GUEST_MAILBOXES = 0x2000,
	GUEST_MEMORY = 0x20000000,
	GUEST_DEVICE = 0x40000000
};
enum {
	FIRMWARE_SLOT,
	MEMORY_SLOT,
	REFUSED_SLOT
};

struct mailbox {
	u64 address, entry;
	struct granule value;
};

#pragma GCC visibility push(hidden)
extern const u8 guest_start[], guest_ldg[], guest_stg[], guest_store[], guest_end[];
#pragma GCC visibility pop

/* x4 has the address of the mailbox. */
asm(".text\n" MTE "guest_start:\n"
    "	mov x5, 0x40000000 /* GUEST_DEVICE */\n"
    "	ldp x0, x1, [x4]\n"
    "	ldp x2, x3, [x4, 16]\n"
    "	br x1\n"
    "guest_ldg: ldg x2, [x0]\n"
    "	b 1f\n"
    "guest_stg: stg x2, [x0]\n"
    "	b 1f\n"
    "guest_store: stp x2, x3, [x0]\n"
    "1:	str x2, [x5]\n"
    "	b guest_start\n"
    "guest_end:\n");

/* Aligned like the host's address, so that KVM can use block mappings. */
static u64 guest_address(u64 address)
{
	return GUEST_MEMORY + shared->base % (GUEST_MEMORY / 2) + address - shared->base;
}

static long set_register(struct guest *guest, u64 id, u64 value)
{
	u64 request[] = { id, (u64)&value };

	return sys(ioctl, guest->vcpu, KVM_SET_ONE_REG, request);
}

static long set_memory_slot(struct guest *guest, int log)
{
	struct memory_slot slot = { MEMORY_SLOT, log ? KVM_MEM_LOG_DIRTY_PAGES : 0,
		                    guest_address(shared->base), shared->setup.pages * shared->unit,
		                    shared->base };
	long result = sys(ioctl, guest->vm, KVM_SET_USER_MEMORY_REGION, &slot);

	guest->logging = result ? -1 : log;
	return result;
}

/* Tags need the guest's MMU. It maps one block of tagged memory, and one of a device. */
static void write_firmware(void)
{
	u64 *table = (u64 *)(shared->firmware + GUEST_TABLE);

	memcpy(shared->firmware, guest_start, guest_end - guest_start);
	table[0] = 0x701;
	table[1] = GUEST_DEVICE | 0x405 | 3UL << 53 /* never executed */;
}

static long enable_tags(int vm)
{
	u32 request[26] = { KVM_CAP_ARM_MTE };

	return sys(ioctl, vm, KVM_ENABLE_CAP, request);
}

static long create_guest(struct guest *guest)
{
	u64 registers[][2] = {
		{ KVM_REG_MAIR, 0xf0 },
		{ KVM_REG_TCR, 0x2280803519 },
		{ KVM_REG_TTBR0, GUEST_TABLE },
		{ KVM_REG_SCTLR, 0x30d01805 | 1UL << 43 /* access to tags */ },
		{ KVM_REG_X4, guest->mailbox },
	};
	struct memory_slot slot = { FIRMWARE_SLOT, 0, 0, FIRMWARE_SIZE, (u64)shared->firmware };
	u32 cpu[8] = { KVM_ARM_TARGET_GENERIC_V8 };
	long result;

	guest->logging = -1;
	guest->vm = status(kvm_fd) ?: sys(ioctl, kvm_fd, KVM_CREATE_VM);
	result = status(guest->vm) ?: enable_tags(guest->vm);
	guest->vcpu = result ?: sys(ioctl, guest->vm, KVM_CREATE_VCPU);
	result = status(guest->vcpu) ?: sys(ioctl, guest->vcpu, KVM_ARM_VCPU_INIT, cpu);
	for (int i = 0; i < ARRAY_SIZE(registers); i++)
		result = result ?: set_register(guest, registers[i][0], registers[i][1]);
	if (result)
		return result;
	guest->exit = (void *)sys(mmap, 0, page_size, PROT_READ, MAP_SHARED, guest->vcpu);
	result = status((long)guest->exit) ?: sys(madvise, guest->exit, page_size, MADV_DONTFORK);
	return result ?: sys(ioctl, guest->vm, KVM_SET_USER_MEMORY_REGION, &slot);
}

static long prepare_guest(struct process *process, int log)
{
	struct guest *guest = &process->own.guest;

	guest->mailbox = GUEST_MAILBOXES + (process - shared->processes) * sizeof(struct mailbox);
	if (!guest->vm)
		guest->error = create_guest(guest);
	return guest->error ?: guest->logging == log ? 0 : set_memory_slot(guest, log);
}

/* Returns whether the access took place. value is then what the guest has loaded. */
static int run_guest(struct guest *guest, const u8 *entry, u64 address, struct granule *value)
{
	*(struct mailbox *)(shared->firmware + guest->mailbox) =
		(struct mailbox){ guest_address(address), entry - guest_start, *value };
	if (note_access_error(sys(ioctl, guest->vcpu, KVM_RUN)) ||
	    guest->exit->reason != KVM_EXIT_MMIO) {
		check(set_register(guest, KVM_REG_PC, 0), "KVM_SET_ONE_REG", "");
		return 0;
	}
	value->low = guest->exit->data;
	return 1;
}

/* Reading the log clears it, and write-protects the pages again. */
static int is_logged(struct guest *guest, u64 address)
{
	u64 dirty[(shared->setup.pages << shared->setup.hugetlb) / 64 + 1];
	u64 request[] = { MEMORY_SLOT, (u64)dirty };
	u64 page = (address - shared->base) / page_size;

	if (note_access_error(sys(ioctl, guest->vm, KVM_GET_DIRTY_LOG, request)))
		return 0;
	if (dirty[page / 64] >> page % 64 & 1)
		return 1;
	note_detour(DETOUR_NOT_LOGGED, 0);
	return 0;
}

/* The ioctl copies whole pages, so a write puts the other tags back. */
static int copy_tag(struct guest *guest, u64 address, u8 *tag, int writes)
{
	u8 tags[page_size / GRANULE_SIZE], *own = &tags[address % page_size / GRANULE_SIZE];
	struct tag_copy request = {
		guest_address(address & -page_size), page_size, tags, KVM_ARM_TAGS_FROM_GUEST, {}
	};

	if (note_access_error(sys(ioctl, guest->vm, KVM_ARM_MTE_COPY_TAGS, &request)) !=
	    (long)page_size)
		return 0;
	if (!writes) {
		*tag = *own;
		return 1;
	}
	*own = *tag;
	request.flags = KVM_ARM_TAGS_TO_GUEST;
	return note_access_error(sys(ioctl, guest->vm, KVM_ARM_MTE_COPY_TAGS, &request)) ==
	       (long)page_size;
}

/* The buffer has only its first tags, and then a hole. */
static long copy_with_cut_buffer(int vm, struct tag_copy request, u64 kept)
{
	u64 size = (kept + page_size) & -page_size;
	long result = sys(mmap, HELPER_PAGES, size, PROT_READ | PROT_WRITE,
	                  MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1);
	u8 *tags = request.tags;

	if (result < 0)
		return result;
	request.tags = memcpy((u8 *)result + size - kept, tags, kept);
	result = sys(ioctl, vm, KVM_ARM_MTE_COPY_TAGS, &request);
	memcpy(tags, request.tags, kept);
	checked_sys(munmap, HELPER_PAGES, size);
	return result;
}

/* Returns the number of tags copied. */
static u64 copy_guest_tags(int vm, const struct call *call, u8 *tags, int writes)
{
	struct tag_copy request = { guest_address(address_of(call->va)),
		                    call->len * shared->unit,
		                    tags,
		                    writes ? KVM_ARM_TAGS_TO_GUEST : KVM_ARM_TAGS_FROM_GUEST,
		                    {} };
	u64 kept = (request.size - shared->unit) / GRANULE_SIZE;
	long result = call->cut ? copy_with_cut_buffer(vm, request, kept)
	                        : sys(ioctl, vm, KVM_ARM_MTE_COPY_TAGS, &request);

	return note_access_error(result) < 0 ? 0 : result / GRANULE_SIZE;
}

static long refuse_without_tags(struct tag_copy *request, int enables_late)
{
	int vm = check(sys(ioctl, kvm_fd, KVM_CREATE_VM), "KVM_CREATE_VM", "");
	int vcpu = check(sys(ioctl, vm, KVM_CREATE_VCPU), "KVM_CREATE_VCPU", "");
	long result =
		enables_late ? enable_tags(vm) : sys(ioctl, vm, KVM_ARM_MTE_COPY_TAGS, request);

	sys(close, vcpu);
	sys(close, vm);
	return result;
}

/* Without its flaw, the request would copy the tags of the firmware's first page. */
static __attribute__((noinline)) long do_guest_refusal(int vm, int flaw)
{
	struct memory_slot on_ramfs = { REFUSED_SLOT, 0, FIRMWARE_SIZE, page_size, (u64)source };
	struct tag_copy request = { 0, page_size, shared->buffers[0], KVM_ARM_TAGS_FROM_GUEST, {} };

	if (flaw == ARG_FLAW_POKE_BUFFER || flaw == ARG_FLAW_LOGGING)
		request.flags = KVM_ARM_TAGS_TO_GUEST;
	switch (flaw) {
	case ARG_FLAW_FLAGS:
		request.flags |= 1UL << 63;
		break;
	case ARG_FLAW_RESERVED_0:
	case ARG_FLAW_RESERVED_1:
		request.reserved[flaw - ARG_FLAW_RESERVED_0] = 1;
		break;
	case ARG_FLAW_ADDRESS:
		request.guest_address += GRANULE_SIZE;
		break;
	case ARG_FLAW_LENGTH:
		request.size += GRANULE_SIZE;
		break;
	case ARG_FLAW_TOO_LONG:
		request.size = 1UL << 31;
		break;
	case ARG_FLAW_NO_SLOT:
		request.guest_address = GUEST_DEVICE;
		break;
	case ARG_FLAW_PEEK_BUFFER:
	case ARG_FLAW_POKE_BUFFER:
		request.tags = (u8 *)HELPER_PAGES;
		break;
	case ARG_FLAW_NO_MTE:
	case ARG_FLAW_LATE_MTE:
		return refuse_without_tags(&request, flaw == ARG_FLAW_LATE_MTE);
	case ARG_FLAW_FILE_SLOT:
		return sys(ioctl, vm, KVM_SET_USER_MEMORY_REGION, &on_ramfs);
	}
	return sys(ioctl, vm, KVM_ARM_MTE_COPY_TAGS, &request);
}

/* Returns whether the access succeeded. A write that the dirty log lacks has failed. */
static int access_by_guest(struct thread *self, u64 address, int page)
{
	const struct call *call = &self->call;
	struct guest *guest = &self->process->own.guest;
	u8 *tag = &self->message.access.tags[call->granule];
	int added = varied(call, page, call->granule), done;
	struct granule value = granule_of((call->data + added) % TORN, call->granule);

	*tag = (call->tag + added) % TAGS;
	switch (call->type) {
	case CALL_GUEST_LDG:
		done = run_guest(guest, guest_ldg, address, &value);
		*tag = (value.low >> TAG_SHIFT) % TAGS;
		return done;
	case CALL_GUEST_STG:
		value.low = (u64)*tag << TAG_SHIFT;
		done = run_guest(guest, guest_stg, address, &value);
		break;
	case CALL_GUEST_STORE:
		done = run_guest(guest, guest_store, address, &value);
		break;
	default:
		return copy_tag(guest, address, tag, call->type == CALL_GUEST_POKE);
	}
	return done && (!call->log || is_logged(guest, address));
}
