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
#ifndef HAS_arch_swap_invalidate_page
#define arch_swap_invalidate_page mte_invalidate_tags
#endif
void arch_swap_invalidate_page(int type, pgoff_t offset);

#ifndef HAS_arch_swap_invalidate_area
#define arch_swap_invalidate_area mte_invalidate_tags_area
#endif
void arch_swap_invalidate_area(int type);

/*
 * A folio has the address of its head page, and the host passes a tail page only
 * to a function that takes a page. So one call serves both signatures. These
 * names cannot clash with a prototype in the user's header.
 */
#ifdef HAS_arch_prepare_to_swap
int pt_save(struct page *page) __asm__("arch_prepare_to_swap");
#else
int pt_save(struct page *page) __asm__("mte_save_tags");
#endif

#ifdef HAS_arch_swap_restore
void pt_restore(swp_entry_t entry, struct page *page) __asm__("arch_swap_restore");
#elif defined(RETURNS_mte_restore_tags) /* up to 6.2, the caller sets PG_mte_tagged */
HOST(flag_after_restore) void pt_flag_after_restore(unsigned long pfn);
bool pt_restore_tags(swp_entry_t entry, struct page *page) __asm__("mte_restore_tags");
static void pt_restore(swp_entry_t entry, struct page *page)
{
	if (pt_restore_tags(entry, page))
		pt_flag_after_restore(page_to_pfn(page));
}
#else
void pt_restore(swp_entry_t entry, struct page *page) __asm__("mte_restore_tags");
#endif

EXPORT(prepare_to_swap) int pt_prepare_to_swap(unsigned long pfn)
{
	int error = pt_save(pfn_to_page(pfn));

	pt_done();
	return error;
}

EXPORT(swap_restore) void pt_swap_restore(int type, unsigned long offset, unsigned long pfn)
{
	LOCKED(pt_restore(swp_entry(type, offset), pfn_to_page(pfn)));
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
#ifdef OLD_mte_sync_tags /* as in 6.1, it also restores tags from the old swap PTE */
void mte_sync_tags(pte_t old, pte_t pte);
#define mte_sync_tags(pte, nr) mte_sync_tags((pte_t){ old }, pte)
#elif defined(SINGLE_mte_sync_tags) /* before it took a count */
void mte_sync_tags(pte_t pte);
#define mte_sync_tags(pte, nr) mte_sync_tags(pte)
#else
void mte_sync_tags(pte_t pte, unsigned int nr_pages);
#endif
EXPORT(sync_tags) void pt_sync_tags(u64 pte, u64 old)
{
	LOCKED(mte_sync_tags((pte_t){ pte }, 1));
}
#endif
