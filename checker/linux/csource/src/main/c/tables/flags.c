/* SPDX-License-Identifier: Apache-2.0 OR GPL-2.0-only */
/*
 * Stub for fault.c's access flag update, under each of its historical names. It
 * only adds flags.
 */
typedef unsigned long long u64;
struct mm_struct {
	int id;
};
struct vma {
	struct mm_struct *mm;
};
#define HOST(name) __attribute__((import_module("pt"), import_name(#name)))
HOST(cmpxchg) u64 pt_cmpxchg(volatile void *entry, u64 expected, u64 value, unsigned long size);
HOST(flushed)
void pt_flushed(int mm, unsigned long first, unsigned long pages, _Bool local, _Bool devices);

#define RDONLY (1ull << 7)
#define ACCESSED (1ull << 10)
#define WRITABLE (1ull << 51)
#define WRITTEN (1ull << 55)

static int add_flags(struct vma *vma, unsigned long addr, u64 *entry, u64 wanted, int dirty,
                     _Bool local)
{
	u64 was, now;

	do {
		was = *entry;
		now = was | (wanted & (ACCESSED | WRITABLE | WRITTEN));
		if (!(wanted & RDONLY))
			now &= ~RDONLY;
		if (was == now)
			return 0;
	} while (pt_cmpxchg(entry, was, now, sizeof(*entry)) != was);
	if (dirty)
		pt_flushed(vma->mm->id, addr >> 12, 1, local, /* devices= */ 1);
	return 1;
}

int __ptep_set_access_flags(struct vma *vma, unsigned long addr, u64 *entry, u64 wanted, int dirty)
{
	return add_flags(vma, addr, entry, wanted, dirty, /* local= */ 0);
}

int __ptep_set_access_flags_anysz(struct vma *vma, unsigned long addr, u64 *entry, u64 wanted,
                                  int dirty, unsigned long size)
{
	return add_flags(vma, addr, entry, wanted, dirty, /* local= */ 1);
}

void __sync_icache_dcache(u64 pte)
{
}
