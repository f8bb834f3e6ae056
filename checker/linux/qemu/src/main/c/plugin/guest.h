// SPDX-License-Identifier: Apache-2.0
/* How the parts of the plugin read the guest. */

#pragma GCC visibility push(hidden)

enum {
	X0,
	FP = 29,
	LR,
	ZERO_REGISTER,
	PC = ZERO_REGISTER,
	SP,
	PSTATE,
	SPSR,
	TTBR0,
	TTBR1,
	TCR,
	TPIDR,
	SP_EL0,
	MMFR2,
	TPIDR_EL0,
	FAR,
	REGISTERS
};
enum {
	PTE_VALID = 1,
	PTE_TABLE = 2,
	PTE_READ_ONLY = 1 << 7
};

#define WFI 0xd503207f
#define PTE_DBM (1UL << 51)
#define ADDRESS_MASK ((1UL << 48) - 1)

struct tables {
	u64 root;
	int address_bits;
	int page_bits;
};

static inline int is_tlbi(u32 instruction)
{
	return (instruction & 0xffffe000) == 0xd5088000;
}

/* Call this once, before the guest runs. Returns the size of its RAM in bytes. */
u64 map_memory(int snapshots);

/* A faster way than QEMU's debugger interface. It returns 0 for a register that it cannot read. */
typedef int register_reader(int reg, u64 *value);
void read_registers_with(register_reader *reader);

/* Reads a register of the CPU whose callback is running. */
u64 read_register(int reg);

/* NULL unless the address is in RAM. */
void *physical(u64 address);

struct tables tables_of(int ttbr);

/* With KPTI a process has others, so they are read once, in the kernel. */
const struct tables *kernel_tables(void);

/* The log2 of the size that an entry of the root covers. */
int root_shift(const struct tables *tables);

/* The last descriptor on the way to an address, or 0. *shift is the log2 of the size that it
 * covers. */
u64 walk(const struct tables *tables, u64 address, int *shift);

/* The physical address, or 0 if there is none or its descriptor has one of these bits. */
u64 translate(const struct tables *tables, u64 address, u64 forbidden_bits);

/* Appends the kernel's return addresses, by its frame pointers. Returns the new depth. */
int unwind(const struct tables *kernel, u64 *stack, int depth, int max_depth);

/* As unwind(), from a saved frame pointer. */
int unwind_from(const struct tables *kernel, u64 frame, u64 *stack, int depth, int max_depth);

#pragma GCC visibility pop
