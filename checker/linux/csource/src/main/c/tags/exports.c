/* SPDX-License-Identifier: Apache-2.0 OR GPL-2.0-only */
/*
 * Export wrappers. HAS_name is set if the user's files define name. Pages are
 * passed by PFN.
 */
#include <pt/kernel.h>

int pt_atomic;

#define EXPORT(name) __attribute__((export_name(#name)))

HOST(done) void pt_done(void); /* lets the host inspect the C state */

/* Atomic context: the page table lock or swap device lock is held. */
#define LOCKED(...)            \
	do {                   \
		pt_atomic = 1; \
		__VA_ARGS__;   \
		pt_atomic = 0; \
		pt_done();     \
	} while (0)

#if defined(HAS_mte_save_tags) || defined(HAS_SWAP_HOOK)
int mte_save_tags(struct page *page);

#ifndef HAS_arch_swap_invalidate_page
#define arch_swap_invalidate_page mte_invalidate_tags
#endif
void arch_swap_invalidate_page(int type, pgoff_t offset);

#ifndef HAS_arch_swap_invalidate_area
#define arch_swap_invalidate_area mte_invalidate_tags_area
#endif
void arch_swap_invalidate_area(int type);

#ifdef HAS_arch_prepare_to_swap
int arch_prepare_to_swap(struct folio *folio);
#else
#define arch_prepare_to_swap(folio) mte_save_tags(folio_page(folio, 0))
#endif

#ifdef HAS_arch_swap_restore
void arch_swap_restore(swp_entry_t entry, struct folio *folio);
#elif defined(RETURNS_mte_restore_tags) /* up to 6.2, the caller sets PG_mte_tagged */
bool mte_restore_tags(swp_entry_t entry, struct page *page);
static void arch_swap_restore(swp_entry_t entry, struct folio *folio)
{
	if (mte_restore_tags(entry, folio_page(folio, 0)))
		set_page_mte_tagged(folio_page(folio, 0));
}
#else
void mte_restore_tags(swp_entry_t entry, struct page *page);
#define arch_swap_restore(entry, folio) mte_restore_tags(entry, folio_page(folio, 0))
#endif

EXPORT(prepare_to_swap) int pt_prepare_to_swap(unsigned long pfn)
{
	int error = arch_prepare_to_swap(page_folio(pfn_to_page(pfn)));

	pt_done();
	return error;
}

EXPORT(swap_restore) void pt_swap_restore(int type, unsigned long offset, unsigned long pfn)
{
	LOCKED(arch_swap_restore(swp_entry(type, offset), page_folio(pfn_to_page(pfn))));
}

EXPORT(invalidate_page) void pt_invalidate_page(int type, unsigned long offset)
{
	LOCKED(arch_swap_invalidate_page(type, offset));
}

EXPORT(invalidate_area) void pt_invalidate_area(int type)
{
	LOCKED(arch_swap_invalidate_area(type));
}
#endif

#ifdef HAS_copy_highpage
void copy_highpage(struct page *to, struct page *from);
EXPORT(copy_highpage) void pt_copy_highpage(unsigned long to, unsigned long from)
{
	copy_highpage(pfn_to_page(to), pfn_to_page(from));
	pt_done();
}
#endif

#ifdef HAS_mte_sync_tags
#ifdef OLD_mte_sync_tags /* up to 6.3, it also restores tags from the old swap PTE */
void mte_sync_tags(pte_t old, pte_t pte);
#define mte_sync_tags(pte, nr) mte_sync_tags((pte_t){ old }, pte)
#else
void mte_sync_tags(pte_t pte, unsigned int nr_pages);
#endif
EXPORT(sync_tags) void pt_sync_tags(u64 pte, u64 old)
{
	LOCKED(mte_sync_tags((pte_t){ pte }, 1));
}
#endif
