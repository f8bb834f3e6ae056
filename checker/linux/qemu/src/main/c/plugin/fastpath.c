// SPDX-License-Identifier: Apache-2.0
/*
 * QEMU must allow for any guest. A third of its time goes into cases that Linux does not have:
 *
 * - Code may be remapped. So it looks up the target of each return and of each call to another
 *   page, and forgets them all at each TLB flush. The kernel's image never moves.
 * - A hypervisor or a debugger may trap the registers that hold current, the per-CPU offset and the
 *   interrupt mask. So it checks each access, and leaves translated code after each write.
 * - Any TLB entry may belong to an ASID. Those that the kernel uses under PAN are global, and
 *   hardly ever change.
 * - Another CPU may have work. So it returns to its main loop at each WFE and YIELD. A kernel that
 *   has deadlocked on a spinlock does little else, and would need minutes to count as stalled.
 *
 * None of these structures is a stable interface. They are the same in all releases of 10.0.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdbool.h>
#include <stddef.h>

#include "protocol.h"

#include "fastpath.h"
#include "guest.h"
#include "qemu.h"
#include "snapshot.h"

/* The start of a CPUARMState. */
struct cpu {
	u32 aarch32[16];
	u64 x[ZERO_REGISTER], sp;
	u64 pc, pstate;
	u32 flags;
	u64 more_flags;
	u8 unused[0xcc];
	u32 branch_type;
	u64 daif;
};

/* The start of a TranslationBlock. */
struct translation {
	u64 pc, more_flags;
	u32 flags, options;
};

/* The start of a TCGOp. */
struct operation {
	u64 unused;
	struct operation *next;
};

/* The start of a DisasContextBase. */
struct translator {
	struct translation *block;
	u64 first_pc, next_pc;
	int ending, unused[3];
	struct operation *first_operation;
	const u32 *code;
};

struct system_register;
typedef void register_writer(struct cpu *, const struct system_register *, u64);

/* An ARMCPRegInfo. */
struct system_register {
	const char *name;
	u32 encoding[3];
	u32 type, rights, secure, trap;
	u64 unused[2];
	long offset, bank_offsets[2];
	void *check, *read;
	register_writer *write;
	void *more_functions[4];
	/* If write only chooses between this register and its twin of EL2. */
	register_writer *own_write;
};

/* A CPUTLBEntryFull. */
struct tlb_entry {
	u64 section, frame, attributes;
	/* One bit for each type of access. */
	u8 rights;
	u8 rest[15];
};

/* Each helper_info starts with the function that translated code will call. */
#define INTERNALS(X)                                                               \
	X(void *, qemu_get_cpu, (int index))                                       \
	X(bool, cpu_has_work, (void *object))                                      \
	X(bool, arm_cpu_tlb_fill_align,                                            \
	  (void *, struct tlb_entry *, u64, int, int, int, int, bool, u64))        \
	X(u32, curr_cflags, (void *object))                                        \
	X(void, tlb_flush_by_mmuidx, (void *object, u16 regimes))                  \
	X(void, cpu_get_tb_cpu_state, (struct cpu *, u64 *, u64 *, u32 *))         \
	X(const void *, helper_lookup_tb_ptr, (struct cpu *))                      \
	X(struct system_register *, helper_lookup_cp_reg, (struct cpu *, u32 key)) \
	X(void, tcg_remove_ops_after, (struct operation *))                        \
	X(void, tcg_gen_goto_tb, (unsigned int exit))                              \
	X(void, tcg_gen_exit_tb, (const struct translation *, unsigned int exit))  \
	X(void, tcg_gen_lookup_and_goto_ptr, (void))                               \
	X(void, helper_yield, (struct cpu *))                                      \
	X(void *, helper_info_wfe, )                                               \
	X(void *, helper_info_yield, )                                             \
	X(const void *, tcg_code_gen_epilogue, )                                   \
	X(u8, tb_ctx, [])                                                          \
	X(void *, aarch64_translator_ops, [])                                      \
	X(void *, helper_info_lookup_tb_ptr, )                                     \
	X(void *, helper_info_lookup_cp_reg, )                                     \
	X(void *, helper_info_msr_i_daifset, )                                     \
	X(void *, helper_info_msr_i_daifclear, )

INTERNALS(DECLARE_INTERNAL)

/* Where struct cpu lies in QEMU's object. The types of the host's libc before it differ in size. */
#ifdef __aarch64__
#define CPU_OFFSET 0x2c40
#else
#define CPU_OFFSET 0x2bc0
#endif

enum {
	/* Two fields that precede struct cpu. */
	EXIT_REQUEST_OFFSET = -6,
	MAY_DO_IO_OFFSET = -4,
	/* Indexes into aarch64_translator_ops. */
	TRANSLATE_INSTRUCTION = 3,
	END_BLOCK = 4,
	/* Ways to end a translated block. The first jumps straight to the next block. */
	FALL_THROUGH = 1,
	ENDS_IN_WFE = 7,
	ENDS_IN_YIELD = 10,
	/* A bit in a CPU's flags. */
	IN_AARCH64 = 1,
	/* After this many WFEs and YIELDs with no hypercall, only a few of them end a CPU's turn.
	 */
	SHORT_WAIT = 100000,
	WAITS_PER_TURN = 1024,
	/* Bits in a translation's options. */
	NO_DIRECT_JUMPS = 0x600,
	POSITION_INDEPENDENT = 0x20000,
	/* A bit in a system register's type. */
	WRITE_STAYS_IN_BLOCK = 1 << 6,
	/* QEMU has a TLB for each regime. These are EL0, and EL1 without PAN. */
	USER_REGIMES = 1 << 0 | 1 << 2,
	/* EL1 with PAN. */
	KERNEL_REGIME = 4,
	MAY_STORE = 1 << 1,
	QEMU_PAGE_BITS = 12,
	DAIF_SHIFT = 6,
	ASID_SHIFT = 48,
	TARGETS = 1 << 15,
	WALKS = 4093,
	KEYS = 251
};

/* Bits 5 to 20 of MSR and MRS. */
enum {
	SYS_TTBR0_EL1 = 0xc100,
	SYS_TTBR1_EL1 = 0xc101,
	SYS_TCR_EL1 = 0xc102,
	SYS_SPSR_EL1 = 0xc200,
	SYS_ELR_EL1 = 0xc201,
	SYS_SP_EL0 = 0xc208,
	SYS_FAR_EL1 = 0xc300,
	SYS_MAIR_EL1 = 0xc510,
	SYS_TPIDR_EL1 = 0xc684,
	SYS_DAIF = 0xda11,
	SYS_TPIDR_EL0 = 0xde82,
	SYS_TPIDRRO_EL0 = 0xde83,
	/* QEMU adds this to a register's encoding to look it up. */
	KEY_BASE = 0x10130000
};

/* The system registers that never trap, and on which no translation depends. */
static const u16 plain_registers[] = { SYS_SPSR_EL1, SYS_ELR_EL1,   SYS_SP_EL0,     SYS_TPIDR_EL1,
	                               SYS_DAIF,     SYS_TPIDR_EL0, SYS_TPIDRRO_EL0 };

/* Where indirect jumps into the kernel's image have led. */
static struct target {
	u64 pc, mode, epoch;
	const void *code;
} targets[TARGETS] __attribute__((aligned(64)));

/* The last two fields of tb_ctx. They count how often QEMU has dropped translated code. */
static const u64 *epoch;
/* The object of the CPU that runs. All share one thread. */
static void **running;
static void (*translate_slowly)(struct translator *, void *object);
static void (*end_block_slowly)(struct translator *, void *object);
/* The WFEs and YIELDs since the last hypercall. */
static u64 waits;
/* CPUs wait long for each other during the boot, and must take turns as without the fast paths. */
static bool booting_two_cpus;

static void *object_of(struct cpu *cpu)
{
	return (u8 *)cpu - CPU_OFFSET;
}

static struct cpu *cpu_of(void *object)
{
	return (struct cpu *)((u8 *)object + CPU_OFFSET);
}

/* The image is contiguous in RAM, and is the first code with a high address. Modules are mapped
 * page by page, and may be unmapped again. */
static bool in_image(u64 address)
{
	static u64 offset, lowest = -1, highest;
	struct tables kernel;
	u64 frame;

	if (!(address >> 63))
		return false;
	if (lowest <= address && address <= highest)
		return true;
	kernel = tables_of(TTBR1);
	frame = translate(&kernel, address, 0);
	if (!frame || (offset && address - frame != offset))
		return false;
	offset = address - frame;
	lowest = address < lowest ? address : lowest;
	highest = address > highest ? address : highest;
	return true;
}

/* All but the PC that selects a translation. Its parts have 14, 2 and 40 bits. */
static u64 mode_of(const struct cpu *cpu)
{
	return cpu->flags | cpu->branch_type << 16 | cpu->more_flags << 18;
}

static bool leads_to(const struct target *target, u64 pc, u64 mode)
{
	return target->pc == pc && target->mode == mode && target->epoch == *epoch;
}

/* The pair keeps the last two targets with their hash. */
static __attribute__((noinline)) const void *learn_target(struct cpu *cpu, struct target *pair)
{
	const void *code = helper_lookup_tb_ptr(cpu);

	if (code != tcg_code_gen_epilogue && in_image(cpu->pc)) {
		pair[1] = pair[0];
		pair[0] = (struct target){ cpu->pc, mode_of(cpu), *epoch, code };
	}
	return code;
}

static const void *find_target(struct cpu *cpu)
{
	u64 pc = cpu->pc, mode = mode_of(cpu);
	struct target *pair =
		&targets[((pc >> 2) + (mode * 0x9e3779b97f4a7c15 >> 48)) * 2 % TARGETS];

	((bool *)cpu)[MAY_DO_IO_OFFSET] = true;
	if (leads_to(&pair[0], pc, mode))
		return pair[0].code;
	return leads_to(&pair[1], pc, mode) ? pair[1].code : learn_target(cpu, pair);
}

static struct system_register *find_register(struct cpu *cpu, u32 key)
{
	static struct known {
		struct cpu *cpu;
		u32 key;
		struct system_register *found;
	} cached[KEYS];
	struct known *known = &cached[key % KEYS];

	if (known->cpu != cpu || known->key != key)
		*known = (struct known){ cpu, key, helper_lookup_cp_reg(cpu, key) };
	return known->found;
}

static u64 read_system_register(struct cpu *cpu, int encoding)
{
	return *(u64 *)((u8 *)cpu + find_register(cpu, KEY_BASE | encoding)->offset);
}

static int read_directly(int reg, u64 *value)
{
	static const u16 encodings[REGISTERS] = {
		[SPSR] = SYS_SPSR_EL1, [TTBR0] = SYS_TTBR0_EL1, [TTBR1] = SYS_TTBR1_EL1,
		[TCR] = SYS_TCR_EL1,   [TPIDR] = SYS_TPIDR_EL1, [SP_EL0] = SYS_SP_EL0,
		[FAR] = SYS_FAR_EL1
	};
	struct cpu *cpu;

	if (reg > SP && !encodings[reg])
		return 0;
	cpu = cpu_of(*running);
	if (encodings[reg])
		*value = read_system_register(cpu, encodings[reg]);
	else if (reg == SP)
		*value = cpu->sp;
	else
		*value = reg == PC ? cpu->pc : cpu->x[reg];
	return 1;
}

static u64 kernel_descriptor(u64 address)
{
	struct tables kernel = tables_of(TTBR1);
	int shift;

	return walk(&kernel, address, &shift);
}

/* QEMU's walk of the page tables costs several times as much as ours. So what it has made of a
 * descriptor of the kernel's is used again, for as long as our walk finds the same one. */
static bool fill_tlb(void *object, struct tlb_entry *entry, u64 address, int access, int regime,
                     int operation, int size, bool probe, u64 host_pc)
{
	static struct known {
		u64 page, descriptor, memory_types;
		struct tlb_entry entry;
	} cached[WALKS] __attribute__((aligned(64)));
	u64 page = address >> QEMU_PAGE_BITS;
	u64 types = read_system_register(cpu_of(object), SYS_MAIR_EL1);
	struct known *known = &cached[page % WALKS];
	bool ordinary =
		regime == KERNEL_REGIME && address >> 63 && (!size || !(address & (size - 1)));

	if (ordinary && known->page == page && known->memory_types == types &&
	    known->entry.rights >> access & 1 && known->descriptor == kernel_descriptor(address))
		*entry = known->entry;
	else if (!arm_cpu_tlb_fill_align(object, entry, address, access, regime, operation, size,
	                                 probe, host_pc))
		return false;
	else if (ordinary)
		*known = (struct known){ page, kernel_descriptor(address), types, *entry };
	if (entry->rights & MAY_STORE)
		snapshot_announce(entry->frame);
	return true;
}

/* If an interrupt is pending, the next block returns to QEMU before its first instruction. */
static void write_daif(struct cpu *cpu, const struct system_register *unused, u64 value)
{
	cpu->daif = value & 15 << DAIF_SHIFT;
	if (cpu_has_work(object_of(cpu)))
		*(volatile u16 *)((u8 *)cpu + EXIT_REQUEST_OFFSET) = -1;
}

static void mask_interrupts(struct cpu *cpu, u32 bits)
{
	cpu->daif |= bits << DAIF_SHIFT;
}

static void unmask_interrupts(struct cpu *cpu, u32 bits)
{
	write_daif(cpu, NULL, cpu->daif & ~(bits << DAIF_SHIFT));
}

static void write_ttbr(struct cpu *cpu, const struct system_register *ttbr, u64 value)
{
	u64 *field = (u64 *)((u8 *)cpu + ttbr->offset);

	if ((*field ^ value) >> ASID_SHIFT)
		tlb_flush_by_mmuidx(object_of(cpu), USER_REGIMES);
	*field = value;
}

static bool writes_plain_register(u32 word)
{
	bool found = (word & 0xfffff0ff) == 0xd50340ff; /* MSR DAIFClr */

	for (size_t i = 0; i < sizeof(plain_registers) / sizeof(*plain_registers); i++)
		found |= word >> 5 == (0xd5000000 >> 5 | plain_registers[i]);
	return found;
}

/* B or BL to another page of the image. */
static bool is_far_branch(u64 pc, u32 word)
{
	u64 to = pc + ((int)(word << 6) >> 4);

	return (word & 0x7c000000) == 0x14000000 && (pc ^ to) >> QEMU_PAGE_BITS && in_image(pc) &&
	       in_image(to);
}

/* QEMU has ended the block with a lookup and an indirect jump. It undoes a direct jump itself, when
 * the target's code changes. */
static void jump_directly(struct translator *translator)
{
	struct operation *last_kept = translator->first_operation;

	while (last_kept->next->next->next)
		last_kept = last_kept->next;
	tcg_remove_ops_after(last_kept);
	tcg_gen_goto_tb(0);
	tcg_gen_exit_tb(translator->block, 0);
}

static void translate_instruction(struct translator *translator, void *object)
{
	enum {
		/* A single step, or an illegal return. The instruction ends in an exception. */
		UNUSUAL_FLAGS = 1 << 1 | 1 << 11
	};
	u64 pc = translator->next_pc;
	u32 word;

	translate_slowly(translator, object);
	if (!translator->code || pc % sizeof(word) || translator->block->flags & UNUSUAL_FLAGS)
		return;
	word = translator->code[(pc - translator->first_pc) / sizeof(word)];
	if (writes_plain_register(word))
		translator->ending = FALL_THROUGH;
	else if (!(translator->block->options & NO_DIRECT_JUMPS) && is_far_branch(pc, word))
		jump_directly(translator);
}

/* Runs in place of WFE and YIELD. helper_yield() does not return. */
static void wait_for_event(struct cpu *cpu)
{
	waits++;
	if (waits <= SHORT_WAIT || waits % WAITS_PER_TURN == 0 || booting_two_cpus ||
	    !(cpu->flags & IN_AARCH64))
		helper_yield(cpu);
}

/* QEMU emits nothing after the helper of WFE or YIELD, but wait_for_event() may return. */
static void end_block(struct translator *translator, void *object)
{
	end_block_slowly(translator, object);
	if (translator->ending == ENDS_IN_WFE || translator->ending == ENDS_IN_YIELD)
		tcg_gen_lookup_and_goto_ptr();
}

static void speed_up_long_waits(void)
{
	end_block_slowly = aarch64_translator_ops[END_BLOCK];
	if (!redirect(end_block_slowly, end_block))
		return;
	booting_two_cpus = qemu_get_cpu(1);
	helper_info_wfe = wait_for_event;
	helper_info_yield = wait_for_event;
}

void fastpath_note_hypercall(void)
{
	waits = 0;
	booting_two_cpus = false;
}

static void adapt_registers(struct cpu *cpu)
{
	for (size_t i = 0; i < sizeof(plain_registers) / sizeof(*plain_registers); i++) {
		struct system_register *plain = find_register(cpu, KEY_BASE | plain_registers[i]);

		plain->check = NULL;
		plain->trap = 0;
		plain->type |= WRITE_STAYS_IN_BLOCK;
	}
	find_register(cpu, KEY_BASE | SYS_DAIF)->write = write_daif;
	find_register(cpu, KEY_BASE | SYS_TTBR0_EL1)->own_write = write_ttbr;
	find_register(cpu, KEY_BASE | SYS_TTBR1_EL1)->own_write = write_ttbr;
}

/* The first test makes the others safe. */
static bool has_known_layout(struct cpu *cpu, u64 address)
{
	struct translation expected;

	if (cpu->pc != address)
		return false;
	cpu_get_tb_cpu_state(cpu, &expected.pc, &expected.more_flags, &expected.flags);
	return expected.pc == address && expected.flags == cpu->flags &&
	       expected.more_flags == cpu->more_flags &&
	       curr_cflags(object_of(cpu)) & POSITION_INDEPENDENT &&
	       find_register(cpu, KEY_BASE | SYS_DAIF)->offset == offsetof(struct cpu, daif);
}

int fastpath_install(u64 address)
{
#define REQUIRE(type, name, suffix) \
	if (!&name)                 \
		return 0;
	INTERNALS(REQUIRE)
	translate_slowly = aarch64_translator_ops[TRANSLATE_INSTRUCTION];
	if (!size_of_symbol(tb_ctx) || !has_known_layout(cpu_of(qemu_get_cpu(0)), address) ||
	    !redirect(translate_slowly, translate_instruction))
		return 0;
	for (int i = 0; qemu_get_cpu(i); i++)
		adapt_registers(cpu_of(qemu_get_cpu(i)));
	helper_info_lookup_tb_ptr = find_target;
	helper_info_lookup_cp_reg = find_register;
	helper_info_msr_i_daifset = mask_interrupts;
	helper_info_msr_i_daifclear = unmask_interrupts;
	speed_up_long_waits();
	if (redirect(arm_cpu_tlb_fill_align, fill_tlb))
		snapshot_expect_announcements();
	running = dlsym(RTLD_DEFAULT, "current_cpu");
	if (running)
		read_registers_with(read_directly);
	epoch = (const u64 *)(tb_ctx + size_of_symbol(tb_ctx)) - 1;
	return 1;
}
