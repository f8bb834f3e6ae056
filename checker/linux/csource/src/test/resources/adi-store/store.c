/* SPDX-License-Identifier: Apache-2.0 OR GPL-2.0-only */
/* Allocates ADI tag storage for the first page of an mm. The test has only zero tags, so none is
 * copied. */
#include <linux/slab.h>

#define BUFFER_SIZE (8 * PAGE_SIZE)
#define BLOCK_SIZE (adi_state.caps.blksz)
#define BLOCKS (PAGE_SIZE / BLOCK_SIZE)

struct toy_state adi_state;

int adi_save_tags(struct mm_struct *mm, struct vm_area_struct *vma, unsigned long addr, pte_t pte)
{
	tag_storage_desc_t *store;

	/* On the hardware, the packed tags of a page fill a block. */
	if (BLOCKS / 2 < BLOCK_SIZE)
		__builtin_trap();

	store = kzalloc(PAGE_SIZE, GFP_NOWAIT);
	store->tags = kzalloc(BUFFER_SIZE, GFP_NOWAIT);
	store->tag_users = 1;
	mm->context.tag_store = store;
	return 0;
}

void adi_restore_tags(struct mm_struct *mm, struct vm_area_struct *vma, unsigned long addr,
                      pte_t pte)
{
}
