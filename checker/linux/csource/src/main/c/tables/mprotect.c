/* SPDX-License-Identifier: Apache-2.0 OR GPL-2.0-only */
/*
 * Stubs for the start and commit of mprotect, which arm64 has in mmu.c. They
 * give way to a definition in the user's files or in asm/pgtable.h.
 */
#include <pt/kernel.h>

#define DEFAULT_FOR(name) __asm__(#name) __attribute__((weak))
#define PLACE struct vm_area_struct *vma, unsigned long addr, pte_t *ptep

pte_t pt_start_all(PLACE, unsigned int nr) DEFAULT_FOR(modify_prot_start_ptes);
pte_t pt_start_all(PLACE, unsigned int nr)
{
	return nr == 1 ? ptep_get_and_clear(vma->vm_mm, addr, ptep)
	               : get_and_clear_full_ptes(vma->vm_mm, addr, ptep, nr, 0);
}

pte_t pt_start_one(PLACE) DEFAULT_FOR(ptep_modify_prot_start);
pte_t pt_start_one(PLACE)
{
	return pt_start_all(vma, addr, ptep, 1);
}

void pt_commit_all(PLACE, pte_t was, pte_t now, unsigned int nr)
	DEFAULT_FOR(modify_prot_commit_ptes);
void pt_commit_all(PLACE, pte_t was, pte_t now, unsigned int nr)
{
	set_ptes(vma->vm_mm, addr, ptep, now, nr);
}

void pt_commit_one(PLACE, pte_t was, pte_t now) DEFAULT_FOR(ptep_modify_prot_commit);
void pt_commit_one(PLACE, pte_t was, pte_t now)
{
	pt_commit_all(vma, addr, ptep, was, now, 1);
}
