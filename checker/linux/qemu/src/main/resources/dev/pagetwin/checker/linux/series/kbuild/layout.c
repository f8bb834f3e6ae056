/*
 * What the plugin must know to read pages and swap slots. A line that does not compile is left out, and of two values
 * with one name the first counts. The plugin's state.c uses them.
 */
#include <linux/mm.h>
#include <linux/sched.h>
#include <linux/swap.h>
#include <linux/swapops.h>
#include <linux/xarray.h>
#if __has_include("swap_table.h")
#include "swap_table.h"
#endif

#define VALUE(name, value) asm volatile("\n@" #name " %0" : : "i"((long)(value)))

void layout(void)
{
	VALUE(TASK_LIST, offsetof(struct task_struct, tasks));
	VALUE(TASK_MM, offsetof(struct task_struct, mm));
	VALUE(TASK_STATE, offsetof(struct task_struct, __state));
	VALUE(TASK_FLAGS, offsetof(struct task_struct, flags));
	VALUE(TASK_NAME, offsetof(struct task_struct, comm));
	VALUE(TASK_WAITS, TASK_INTERRUPTIBLE | TASK_NOLOAD);
	VALUE(KERNEL_THREAD, PF_KTHREAD);
	VALUE(TASK_BYTES, sizeof(struct task_struct));
	VALUE(STACK_BYTES, THREAD_SIZE);
	VALUE(PREEMPT_COUNT, offsetof(struct task_struct, thread_info.preempt.count));
	VALUE(INTERRUPT_MASK, NMI_MASK | HARDIRQ_MASK | SOFTIRQ_OFFSET);
	VALUE(MM_PGD, offsetof(struct mm_struct, pgd));
	VALUE(PRESENT_INVALID, PTE_PRESENT_INVALID);
	VALUE(PRESENT_INVALID, PTE_PROT_NONE);
	VALUE(SPECIAL, PTE_SPECIAL);
	VALUE(VMEMMAP, VMEMMAP_START);
	VALUE(PAGE_BYTES, sizeof(struct page));
#ifndef CONFIG_HUGETLB_PAGE_OPTIMIZE_VMEMMAP
	VALUE(PAGE_HEAD, offsetof(struct page, compound_info));
#endif
	VALUE(PAGE_HEAD, offsetof(struct page, compound_head));
#ifndef CONFIG_NO_PAGE_MAPCOUNT
	VALUE(PAGE_MAPCOUNT, offsetof(struct page, _mapcount));
#endif
	VALUE(FOLIO_REFCOUNT, offsetof(struct folio, _refcount));
	VALUE(FOLIO_MAPPING, offsetof(struct folio, mapping));
	VALUE(FOLIO_ORDER, offsetof(struct folio, _flags_1));
	VALUE(FOLIO_ENTIRE_MAPCOUNT, offsetof(struct folio, _entire_mapcount));
	VALUE(FOLIO_SWAP, offsetof(struct folio, swap));
	VALUE(MAPPING_ANON, FOLIO_MAPPING_ANON);
	VALUE(MAPPING_ANON, PAGE_MAPPING_ANON);
	VALUE(PIN_BIAS, GUP_PIN_COUNTING_BIAS);
	VALUE(PG_HEAD, PG_head);
	VALUE(PG_DIRTY, PG_dirty);
	VALUE(PG_LRU, PG_lru);
	VALUE(PG_SWAPBACKED, PG_swapbacked);
	VALUE(PG_SWAPCACHE, PG_swapcache);
	VALUE(PG_EXCLUSIVE, PG_anon_exclusive);
	VALUE(PG_TAGGED, PG_mte_tagged);
	VALUE(PG_TAG_LOCK, PG_mte_lock);
	VALUE(POISON_MASK, __PG_HWPOISON);
	VALUE(SWAP_TYPES, MAX_SWAPFILES);
	VALUE(SWAP_TYPE_SHIFT, SWP_TYPE_SHIFT);
	VALUE(PTE_TYPE_SHIFT, __SWP_TYPE_SHIFT);
	VALUE(PTE_TYPE_BITS, __SWP_TYPE_BITS);
	VALUE(PTE_OFFSET_SHIFT, __SWP_OFFSET_SHIFT);
	VALUE(PTE_OFFSET_BITS, __SWP_OFFSET_BITS);
	VALUE(PTE_EXCLUSIVE, PTE_SWP_EXCLUSIVE);
	VALUE(SWAP_MAP, offsetof(struct swap_info_struct, swap_map));
	VALUE(SWAP_SLOTS, offsetof(struct swap_info_struct, max));
	VALUE(SWAP_CACHED, SWAP_HAS_CACHE);
	VALUE(SWAP_SHMEM, SWAP_MAP_SHMEM);
	VALUE(SWAP_COUNT_MAX, SWAP_MAP_MAX);
	VALUE(CLUSTERS, offsetof(struct swap_info_struct, cluster_info));
	VALUE(CLUSTER_BYTES, sizeof(struct swap_cluster_info));
	VALUE(CLUSTER_TABLE, offsetof(struct swap_cluster_info, table));
	VALUE(CLUSTER_SLOTS, SWAPFILE_CLUSTER);
	VALUE(TABLE_COUNT_SHIFT, SWP_TB_COUNT_SHIFT);
	VALUE(TABLE_COUNT_MAX, SWP_TB_COUNT_MAX);
	VALUE(XARRAY_HEAD, offsetof(struct xarray, xa_head));
	VALUE(NODE_SHIFT, offsetof(struct xa_node, shift));
	VALUE(NODE_SLOTS, offsetof(struct xa_node, slots));
	VALUE(NODE_SIZE, XA_CHUNK_SIZE);
}
