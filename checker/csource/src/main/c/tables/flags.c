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
__attribute__((import_module("pt"), import_name("flushed"))) void
pt_flushed(int mm, unsigned long first, unsigned long pages);

#define RDONLY (1ull << 7)
#define ACCESSED (1ull << 10)
#define WRITABLE (1ull << 51)
#define WRITTEN (1ull << 55)

int __ptep_set_access_flags(struct vma *vma, unsigned long addr, u64 *entry, u64 wanted, int dirty)
{
	u64 was = *entry, now = was | (wanted & (ACCESSED | WRITABLE | WRITTEN));

	if (!(wanted & RDONLY))
		now &= ~RDONLY;
	if (was == now)
		return 0;
	*entry = now;
	if (dirty)
		pt_flushed(vma->mm->id, addr >> 12, 1);
	return 1;
}

int __ptep_set_access_flags_anysz(struct vma *vma, unsigned long addr, u64 *entry, u64 wanted,
                                  int dirty, unsigned long size)
{
	return __ptep_set_access_flags(vma, addr, entry, wanted, dirty);
}

void __sync_icache_dcache(u64 pte)
{
}
