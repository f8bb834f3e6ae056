// SPDX-License-Identifier: Apache-2.0 OR GPL-2.0-only
/* A tag store of our own: where all tags of a page are alike, the record is a number and takes no memory. */
#include <linux/mm.h>
#include <linux/slab.h>
#include <linux/swapops.h>
#include <linux/xarray.h>
#include <asm/mte.h>

static DEFINE_XARRAY(records);

static void forget(void *record)
{
    if (!xa_is_value(record))
        kfree(record);
}

static bool uniform(const u8 *tags)
{
    int i;

    for (i = 0; i < MTE_PAGE_TAG_STORAGE; i++)
        if (tags[i] != tags[0])
            return false;
    return (tags[0] & 15) == tags[0] >> 4;
}

int mte_save_tags(struct page *page)
{
    u8 *tags;
    void *record, *old;

    if (!page_mte_tagged(page))
        return 0;
    tags = kmalloc(MTE_PAGE_TAG_STORAGE, GFP_KERNEL);
    if (!tags)
        return -ENOMEM;
    mte_save_page_tags(page_address(page), tags);
    record = tags;
    if (uniform(tags)) {
        record = xa_mk_value(tags[0]);
        kfree(tags);
    }
    old = xa_store(&records, page_swap_entry(page).val, record, GFP_KERNEL);
    forget(xa_is_err(old) ? record : old);
    return xa_err(old);
}

void mte_restore_tags(swp_entry_t entry, struct page *page)
{
    void *record = xa_load(&records, entry.val);
    u8 tags[MTE_PAGE_TAG_STORAGE];

    if (!record || !try_page_mte_tagging(page))
        return;
    if (xa_is_value(record))
        memset(tags, xa_to_value(record), sizeof(tags));
    else
        memcpy(tags, record, sizeof(tags));
    mte_restore_page_tags(page_address(page), tags);
    set_page_mte_tagged(page);
}

void mte_invalidate_tags(int type, pgoff_t offset)
{
    forget(xa_erase(&records, swp_entry(type, offset).val));
}

void mte_invalidate_tags_area(int type)
{
    unsigned long i;
    void *record;

    xa_lock(&records);
    xa_for_each_range(&records, i, record, swp_entry(type, 0).val, swp_entry(type + 1, 0).val - 1)
        forget(__xa_erase(&records, i));
    xa_unlock(&records);
}
