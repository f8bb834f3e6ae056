/* SPDX-License-Identifier: Apache-2.0 OR GPL-2.0-only */
/*
 * One export per PTE accessor that core mm calls. The Java host intercepts all
 * accesses to the page tables.
 */
#include <pt/kernel.h>

#define EXPORT(name) __attribute__((export_name(#name)))
#define TABLES 0x60000000ul
#define USER 0x40000000ul
#define STRIDE (8ul << 16)

struct mm_struct init_mm;
static struct mm_struct mms[64];

#define ENTRY                                               \
	pte_t *ptep = (pte_t *)(TABLES + mm * STRIDE) + va; \
	unsigned long addr = USER + va * PAGE_SIZE;         \
	struct vm_area_struct vma = { .vm_mm = &mms[mm] };  \
	mms[mm].id = mm

EXPORT(get) u64 pt_get(int mm, int va)
{
	return pte_val(ptep_get((pte_t *)(TABLES + mm * STRIDE) + va));
}

EXPORT(get_lockless) u64 pt_get_lockless(int mm, int va)
{
	ENTRY;
	return pte_val(ptep_get_lockless(ptep));
}

EXPORT(get_and_clear) u64 pt_get_and_clear(int mm, int va)
{
	ENTRY;
	return pte_val(ptep_get_and_clear(vma.vm_mm, addr, ptep));
}

EXPORT(clear) void pt_clear(int mm, int va)
{
	ENTRY;
	pte_clear(vma.vm_mm, addr, ptep);
}

EXPORT(set_ptes) void pt_set_ptes(int mm, int va, u64 pte, int nr)
{
	ENTRY;
	set_ptes(vma.vm_mm, addr, ptep, __pte(pte), nr);
}

EXPORT(clear_full_ptes) void pt_clear_full_ptes(int mm, int va, int nr)
{
	ENTRY;
	clear_full_ptes(vma.vm_mm, addr, ptep, nr, 0);
}

EXPORT(get_and_clear_full_ptes) u64 pt_get_and_clear_full_ptes(int mm, int va, int nr)
{
	ENTRY;
	return pte_val(get_and_clear_full_ptes(vma.vm_mm, addr, ptep, nr, 0));
}

EXPORT(wrprotect_ptes) void pt_wrprotect_ptes(int mm, int va, int nr)
{
	ENTRY;
	if (nr == 1)
		ptep_set_wrprotect(vma.vm_mm, addr, ptep);
	else
		wrprotect_ptes(vma.vm_mm, addr, ptep, nr);
}

EXPORT(set_access_flags) int pt_set_access_flags(int mm, int va, u64 pte, int dirty)
{
	ENTRY;
	return ptep_set_access_flags(&vma, addr, ptep, __pte(pte), dirty);
}

EXPORT(clear_young_dirty_ptes) void pt_clear_young_dirty_ptes(int mm, int va, int nr, int flags)
{
	ENTRY;
	clear_young_dirty_ptes(&vma, addr, ptep, nr, flags);
}

EXPORT(clear_flush_young_ptes) int pt_clear_flush_young_ptes(int mm, int va, int nr)
{
	ENTRY;
#ifdef clear_flush_young_ptes
	return clear_flush_young_ptes(&vma, addr, ptep, nr);
#else
	extern unsigned pt_steps; /* until a call counts as endless; each of these gets as many */
	unsigned steps = pt_steps;
	int young = 0;

	for (int i = 0; i < nr; i++) {
		pt_steps = steps;
		young |= ptep_clear_flush_young(&vma, addr + i * PAGE_SIZE, ptep + i);
	}
	return young;
#endif
}

/* Older kernels have these two only for a single PTE. */
EXPORT(modify_prot_start_ptes) u64 pt_modify_prot_start_ptes(int mm, int va, int nr)
{
	ENTRY;
#ifdef modify_prot_start_ptes
	return pte_val(modify_prot_start_ptes(&vma, addr, ptep, nr));
#else
	return pte_val(nr == 1 ? ptep_modify_prot_start(&vma, addr, ptep)
	                       : get_and_clear_full_ptes(vma.vm_mm, addr, ptep, nr, 0));
#endif
}

EXPORT(modify_prot_commit_ptes)
void pt_modify_prot_commit_ptes(int mm, int va, u64 old, u64 pte, int nr)
{
	ENTRY;
#ifdef modify_prot_commit_ptes
	modify_prot_commit_ptes(&vma, addr, ptep, __pte(old), __pte(pte), nr);
#else
	if (nr == 1)
		ptep_modify_prot_commit(&vma, addr, ptep, __pte(old), __pte(pte));
	else
		set_ptes(vma.vm_mm, addr, ptep, __pte(pte), nr);
#endif
}
