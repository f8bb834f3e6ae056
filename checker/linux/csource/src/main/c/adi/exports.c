/* SPDX-License-Identifier: Apache-2.0 OR GPL-2.0-only */
#include <pt/kernel.h>

#define EXPORT(name) __attribute__((export_name(#name)))

int pt_atomic;
static struct mm_struct mms[26];

int adi_save_tags(struct mm_struct *, struct vm_area_struct *, unsigned long, pte_t);
void adi_restore_tags(struct mm_struct *, struct vm_area_struct *, unsigned long, pte_t);

EXPORT(start) void pt_start(void)
{
	adi_state.enabled = true;
	adi_state.caps.blksz = PT_ADI_BLOCK;
}

EXPORT(save) int pt_save(int mm, int va, unsigned long pfn)
{
	int error = adi_save_tags(&mms[mm], NULL, va * PAGE_SIZE, (pte_t){ pfn * PAGE_SIZE });

	pt_done();
	return error;
}

EXPORT(restore) void pt_restore(int mm, int va, unsigned long pfn)
{
	adi_restore_tags(&mms[mm], NULL, va * PAGE_SIZE, (pte_t){ pfn * PAGE_SIZE });
	pt_done();
}

/* Free the mm's tag storage on exit. */
EXPORT(forget) void pt_forget(int mm)
{
	tag_storage_desc_t *store = mms[mm].context.tag_store;

	for (unsigned long i = 0; store && i < PAGE_SIZE / sizeof(*store); i++)
		kfree(store[i].tags);
	kfree(store);
	mms[mm].context.tag_store = NULL;
	pt_done();
}

/* Read a descriptor field: 0 user count, 1 first page, 2 last page. */
EXPORT(look) unsigned long pt_look(int mm, int i, int field)
{
	tag_storage_desc_t *store = mms[mm].context.tag_store;

	if (!store || i >= PAGE_SIZE / sizeof(*store))
		return 0;
	if (field == 0)
		return store[i].tag_users;
	return (field == 1 ? store[i].start : store[i].end) / PAGE_SIZE;
}
