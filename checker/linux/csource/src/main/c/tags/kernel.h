/* SPDX-License-Identifier: Apache-2.0 OR GPL-2.0-only */
/*
 * wasm32 stubs for arm64's MTE files. There is one CPU and one task, so no lock
 * waits: see locks.h.
 */
#ifndef PT_KERNEL_H
#define PT_KERNEL_H

/* Attribute inline functions to the caller's source line. */
#define inline __inline __attribute__((nodebug))

typedef _Bool bool;
typedef signed char s8;
typedef short s16;
typedef int s32;
typedef long long s64, loff_t;
typedef unsigned char u8, uint8_t;
typedef unsigned short u16, uint16_t;
typedef unsigned int u32, uint32_t, gfp_t, fgf_t;
typedef unsigned long long u64, uint64_t, phys_addr_t, pteval_t;
typedef __SIZE_TYPE__ size_t;
typedef long ssize_t;
typedef unsigned long pgoff_t, uintptr_t;
typedef struct {
	int counter;
} atomic_t;
typedef struct {
	int unused;
} spinlock_t, raw_spinlock_t, rwlock_t;
struct mutex {
	int unused;
};
struct vm_area_struct;
struct mm_struct;
enum {
	false,
	true
};

#define NULL ((void *)0)
#define ENOENT 2
#define ENOMEM 12
#define EBUSY 16
#define EEXIST 17
#define EINVAL 22
#define MAX_ERRNO 4095
#define ULONG_MAX (~0ul)
#define UINT_MAX (~0u)
#define BITS_PER_LONG (8 * (int)sizeof(long))
#define BITS_PER_BYTE 8
#define PAGE_SHIFT 12
#define PAGE_SIZE (1ul << PAGE_SHIFT)
#define PAGE_MASK (~(PAGE_SIZE - 1))

#define EXPORT_SYMBOL(name)
#define EXPORT_SYMBOL_GPL(name)
#define MODULE_LICENSE(name)
#define module_init(name)
#define __init
#define __exit
#define __user
#define __force
#define __percpu
#define __read_mostly
#define __ro_after_init
#define __maybe_unused __attribute__((unused))
#define __must_check
#define __packed __attribute__((packed))
#define __aligned(n) __attribute__((aligned(n)))
#define __always_inline inline __attribute__((always_inline))
#define noinline __attribute__((noinline))
#define fallthrough __attribute__((fallthrough))
#define likely(x) __builtin_expect(!!(x), 1)
#define unlikely(x) __builtin_expect(!!(x), 0)
#define ARRAY_SIZE(a) (sizeof(a) / sizeof((a)[0]))
#define BIT(n) (1ul << (n))
#define BIT_ULL(n) (1ull << (n))
#define GENMASK(high, low) ((~0ul >> (BITS_PER_LONG - 1 - (high))) & (~0ul << (low)))
#define DIV_ROUND_UP(n, d) (((n) + (d) - 1) / (d))
#define round_up(n, d) (DIV_ROUND_UP(n, d) * (d))
#define min(a, b) ((a) < (b) ? (a) : (b))
#define max(a, b) ((a) > (b) ? (a) : (b))
#define min_t(type, a, b) min((type)(a), (type)(b))
#define max_t(type, a, b) max((type)(a), (type)(b))
#define swap(a, b)                      \
	do {                            \
		__typeof__(a) a_ = (a); \
		(a) = (b);              \
		(b) = a_;               \
	} while (0)
#define offsetof(type, member) __builtin_offsetof(type, member)
#define container_of(p, type, member) ((type *)((char *)(p) - offsetof(type, member)))
#define READ_ONCE(x) (*(const volatile __typeof__(x) *)&(x))
#define WRITE_ONCE(x, value) (*(volatile __typeof__(x) *)&(x) = (value))
#define barrier() __asm__ __volatile__("" ::: "memory")
#define smp_wmb() barrier()
#define smp_rmb() barrier()
#define smp_mb() barrier()
#define memcpy(to, from, n) __builtin_memcpy(to, from, n)
#define memmove(to, from, n) __builtin_memmove(to, from, n)
#define memset(to, byte, n) __builtin_memset(to, byte, n)
static inline int memcmp(const void *a, const void *b, size_t n)
{
	const u8 *x = a, *y = b;

	for (; n; n--, x++, y++)
		if (*x != *y)
			return *x - *y;
	return 0;
}

/* Imports implemented by the Java host. */
#define HOST(name) __attribute__((import_module("pt"), import_name(#name)))
HOST(alloc) void *pt_alloc(size_t size, int may_fail);
HOST(free) void pt_free(const void *block);
HOST(wrong) void pt_wrong(const char *message); /* does not return */
HOST(warn) void pt_warn(const char *message);   /* returns only after an injected failure */
HOST(node_fails) int pt_node_fails(void);

#define WARN(condition, ...)                             \
	({                                               \
		bool w_ = !!(condition);                 \
		if (w_)                                  \
			pt_warn("WARN(" #condition ")"); \
		w_;                                      \
	})
#define WARN_ON(condition) WARN(condition)
#define WARN_ONCE(condition, ...) WARN(condition)
#define WARN_ON_ONCE(condition) WARN(condition)
#define VM_WARN_ON(condition) WARN(condition)
#define VM_WARN_ON_ONCE(condition) WARN(condition)
#define BUG() pt_wrong("BUG")
#define BUG_ON(condition)                                   \
	do {                                                \
		if (condition)                              \
			pt_wrong("BUG_ON(" #condition ")"); \
	} while (0)
#define VM_BUG_ON(condition) BUG_ON(condition)
#define VM_BUG_ON_FOLIO(condition, folio) BUG_ON(condition)
#define VM_BUG_ON_PAGE(condition, page) BUG_ON(condition)
#define VM_WARN_ON_FOLIO(condition, folio) WARN(condition)
#define VM_WARN_ON_ONCE_FOLIO(condition, folio) WARN(condition)
#define VM_WARN_ON_ONCE_PAGE(condition, page) WARN(condition)
#define BUILD_BUG_ON(condition) _Static_assert(!(condition), #condition)
#define BUILD_BUG_ON_MSG(condition, text) _Static_assert(!(condition), text)
#define static_assert(condition, ...) _Static_assert(condition, #condition)
#define pr_info(...)
#define pr_warn(...)
#define pr_err(...)
#define pr_debug(...)
#define pr_info_once(...)
#define pr_warn_once(...)

/* ---- locks and sleep */
#include <pt/locks.h>
static inline void might_sleep(void)
{
	if (pt_atomic)
		pt_wrong("sleeps in atomic context");
}
#define might_sleep_if(condition)      \
	do {                           \
		if (condition)         \
			might_sleep(); \
	} while (0)
#define cond_resched() might_sleep()
#define schedule() might_sleep()
#define mutex_lock(lock) (might_sleep(), (void)pt_lock(lock, 0, PT_PLACE(#lock)))
#define mutex_trylock(lock) pt_lock(lock, PT_TRY, PT_PLACE(#lock))
#define mutex_unlock(lock) pt_unlock(lock, PT_PLACE(#lock))
#define mutex_init(lock) ((void)(lock))
#define DEFINE_MUTEX(name) struct mutex name
HOST(own_lock) void pt_own_lock(void);
#define rcu_dereference(p) (p)
#define rcu_assign_pointer(p, value) ((p) = (value))
#define atomic_read(a) ((a)->counter)
#define atomic_set(a, n) ((void)((a)->counter = (n)))
#define atomic_inc(a) ((void)(a)->counter++)
#define atomic_dec(a) ((void)(a)->counter--)
#define atomic_dec_and_test(a) (!--(a)->counter)

/*
 * ---- allocation: the test step decides which allocations fail
 */
#define GFP_KERNEL 1u
#define GFP_ATOMIC 0u
#define GFP_NOWAIT 0u
#define __GFP_NOWARN 0u
#define __GFP_ACCOUNT 0u
#define __GFP_ZERO 2u
#define GFP_KERNEL_ACCOUNT GFP_KERNEL
static inline void *kmalloc(size_t size, gfp_t gfp)
{
	void *block;

	might_sleep_if(gfp & GFP_KERNEL);
	block = pt_alloc(size, 1);
	if (block && !(gfp & __GFP_ZERO))
		memset(block, 0x5a, size); /* what an earlier owner has left */
	return block;
}
#define kzalloc(size, gfp) kmalloc(size, (gfp) | __GFP_ZERO)
#define kcalloc(n, size, gfp) kzalloc((n) * (size), gfp)
#define kmalloc_array(n, size, gfp) kmalloc((n) * (size), gfp)
static inline void kfree(const void *block)
{
	if (block)
		pt_free(block);
}
struct kmem_cache {
	size_t size;
	void (*ctor)(void *);
};
#define SLAB_PANIC 0
#define SLAB_HWCACHE_ALIGN 0
struct kmem_cache *kmem_cache_create(const char *name, unsigned size, unsigned align,
                                     unsigned flags, void (*ctor)(void *));
static inline void *kmem_cache_alloc(struct kmem_cache *cache, gfp_t gfp)
{
	void *object = kmalloc(cache->size, gfp);

	if (object && cache->ctor)
		cache->ctor(object);
	return object;
}
#define kmem_cache_zalloc(cache, gfp) kzalloc((cache)->size, gfp)
#define kmem_cache_free(cache, block) ((void)(cache), kfree(block))

/* ---- lists and bits */
struct list_head {
	struct list_head *next, *prev;
};
#define LIST_HEAD_INIT(name) { &(name), &(name) }
#define LIST_HEAD(name) struct list_head name = LIST_HEAD_INIT(name)
static inline void INIT_LIST_HEAD(struct list_head *l)
{
	l->next = l->prev = l;
}
static inline bool list_empty(const struct list_head *l)
{
	return l->next == l;
}
static inline void list_add(struct list_head *node, struct list_head *after)
{
	node->next = after->next;
	node->prev = after;
	after->next->prev = node;
	after->next = node;
}
#define list_add_tail(node, head) list_add(node, (head)->prev)
static inline void list_del(struct list_head *node)
{
	node->next->prev = node->prev;
	node->prev->next = node->next;
	node->next = node->prev = NULL;
}
#define list_entry(p, type, member) container_of(p, type, member)
#define list_for_each_entry(p, head, member)                                             \
	for (p = list_entry((head)->next, __typeof__(*p), member); &p->member != (head); \
	     p = list_entry(p->member.next, __typeof__(*p), member))
#define list_for_each_entry_safe(p, n, head, member)                \
	for (p = list_entry((head)->next, __typeof__(*p), member),  \
	    n = list_entry(p->member.next, __typeof__(*p), member); \
	     &p->member != (head); p = n, n = list_entry(n->member.next, __typeof__(*n), member))
#define __ffs(word) ((unsigned)__builtin_ctzl(word))
#define __set_bit(n, words) ((void)((words)[(n) / BITS_PER_LONG] |= BIT((n) % BITS_PER_LONG)))
#define __clear_bit(n, words) ((void)((words)[(n) / BITS_PER_LONG] &= ~BIT((n) % BITS_PER_LONG)))

/* ---- pages are handles: the host answers reads of folio->swap, and any other access traps */
typedef struct {
	unsigned long val;
} swp_entry_t;
struct page {
	unsigned long flags;
	char unseen[8 * PT_PAGE_WORDS - sizeof(long)];
};
struct folio {
	union {
		struct page page;
		unsigned long flags;
		struct {
			char unseen[8 * PT_SWAP_WORD];
			swp_entry_t swap;
		};
	};
};
#define PT_LINEAR 0x80000000ul
HOST(folio_head) unsigned long pt_folio_head(unsigned long pfn);
HOST(folio_nr_pages) long pt_folio_nr_pages(unsigned long pfn);
static inline unsigned long page_to_pfn(const struct page *p)
{
	return ((unsigned long)p - PT_MEM_MAP) / sizeof(*p);
}
static inline struct page *pfn_to_page(unsigned long pfn)
{
	return (struct page *)(PT_MEM_MAP + pfn * sizeof(struct page));
}
static inline void *page_address(const struct page *p)
{
	return (void *)(PT_LINEAR + page_to_pfn(p) * PAGE_SIZE);
}
static inline unsigned long pt_pfn_at(const void *address)
{
	if ((unsigned long)address % PAGE_SIZE)
		pt_wrong("accesses the tags of a page through another address than its start");
	return ((unsigned long)address - PT_LINEAR) / PAGE_SIZE;
}
static inline long folio_nr_pages(const struct folio *f)
{
	return pt_folio_nr_pages(page_to_pfn((const struct page *)f));
}
#define folio_page(folio, n) ((struct page *)(folio) + (n))
#define page_folio(page) ((struct folio *)pfn_to_page(pt_folio_head(page_to_pfn(page))))
#define folio_page_idx(folio, p) ((p) - folio_page(folio, 0))
#define folio_address(folio) page_address((struct page *)(folio))

/* ---- page flags: the host defines PT_LOCKED and the others from PageFlag.java */
HOST(page_flag) int pt_page_flag(unsigned long pfn, int flag);
#define PG_locked PT_LOCKED
#define PG_dirty PT_DIRTY
#define PG_writeback PT_WRITEBACK
#define PG_swapbacked PT_SWAPBACKED
#define PG_swapcache PT_SWAPCACHE
#define PG_anon_exclusive PT_ANON_EXCLUSIVE
#define PG_mte_tagged PT_MTE_TAGGED
#define PG_mte_lock PT_MTE_LOCK
#define PT_FLAG(folio_test, page_test, flag)                     \
	static inline bool page_test(const struct page *page)    \
	{                                                        \
		return pt_page_flag(page_to_pfn(page), flag);    \
	}                                                        \
	static inline bool folio_test(const struct folio *folio) \
	{                                                        \
		return page_test((const struct page *)folio);    \
	}
PT_FLAG(folio_test_locked, PageLocked, PT_LOCKED)
PT_FLAG(folio_test_dirty, PageDirty, PT_DIRTY)
PT_FLAG(folio_test_writeback, PageWriteback, PT_WRITEBACK)
PT_FLAG(folio_test_swapbacked, PageSwapBacked, PT_SWAPBACKED)
PT_FLAG(folio_test_swapcache, PageSwapCache, PT_SWAPCACHE)
PT_FLAG(folio_test_anon, PageAnon, PT_ANON)
PT_FLAG(folio_test_ksm, PageKsm, PT_KSM)
PT_FLAG(folio_mapped, page_mapped, PT_MAPPED)
PT_FLAG(folio_maybe_dma_pinned, page_maybe_dma_pinned, PT_PINNED)
#define PageAnonExclusive(page) ((bool)pt_page_flag(page_to_pfn(page), PT_ANON_EXCLUSIVE))
#define folio_test_large(folio) (folio_nr_pages(folio) > 1)
#define folio_test_head(folio) folio_test_large(folio)
#define folio_order(folio) __ffs(folio_nr_pages(folio))
#define PageCompound(page) folio_test_large(page_folio(page))
#define PageTransCompound(page) PageCompound(page)
#define PageTail(page) (folio_page_idx(page_folio(page), page) > 0)
#define PageHead(page) (PageCompound(page) && !PageTail(page))
/* The model has no hugetlb pages, and calls no hook before a page's data has been read. */
#define folio_test_hugetlb(folio) ((void)(folio), false)
#define PageHuge(page) ((void)(page), false)
#define folio_test_uptodate(folio) ((void)(folio), true)
#define PageUptodate(page) ((void)(page), true)

/* ---- swap entries: as wide as a long, which has 32 bits here */
#define PT_TYPE_SHIFT 26
HOST(swap_entry) unsigned long pt_swap_entry(unsigned long pfn);
static inline swp_entry_t swp_entry(unsigned long type, pgoff_t offset)
{
	return (swp_entry_t){ type << PT_TYPE_SHIFT | offset };
}
static inline unsigned swp_type(swp_entry_t entry)
{
	return entry.val >> PT_TYPE_SHIFT;
}
static inline pgoff_t swp_offset(swp_entry_t entry)
{
	return entry.val & (BIT(PT_TYPE_SHIFT) - 1);
}
static inline swp_entry_t page_swap_entry(struct page *page)
{
	return (swp_entry_t){ pt_swap_entry(page_to_pfn(page)) };
}
#define page_private(page) pt_swap_entry(page_to_pfn(page))

/* ---- xarray: a sorted list, so that equal contents are equal states */
struct pt_node {
	unsigned long index;
	void *entry;
	struct pt_node *next;
};
struct xarray {
	struct pt_node *first;
};
struct xa_state {
	struct xarray *xa;
	unsigned long xa_index;
};
#define XARRAY_INIT(name, flags) { 0 }
#define DEFINE_XARRAY(name) struct xarray name = { 0 }
#define XA_STATE(name, array, index) struct xa_state name = { array, index }
#define xa_init(xa) ((void)((xa)->first = NULL))
#define xa_empty(xa) (!(xa)->first)
#define xa_lock(xa) spin_lock(xa)
#define xa_unlock(xa) spin_unlock(xa)
#define xa_mk_value(n) ((void *)((unsigned long)(n) << 1 | 1))
#define xa_to_value(entry) ((unsigned long)(entry) >> 1)
#define xa_is_value(entry) ((unsigned long)(entry) & 1)
static inline bool xa_is_err(const void *entry)
{
	return (unsigned long)entry >= -(unsigned long)MAX_ERRNO;
}
static inline int xa_err(void *entry)
{
	return xa_is_err(entry) ? (long)entry : 0;
}
void *pt_xa_store(struct xarray *, unsigned long index, void *entry, gfp_t, const char *place);
void *pt_xa_erase(struct xarray *, unsigned long index, const char *place);
#define xa_store(xa, index, entry, gfp) pt_xa_store(xa, index, entry, gfp, PT_PLACE(#xa))
#define xa_erase(xa, index) pt_xa_erase(xa, index, PT_PLACE(#xa))
void *xa_load(struct xarray *, unsigned long index);
void *__xa_store(struct xarray *, unsigned long index, void *entry, gfp_t);
void *__xa_erase(struct xarray *, unsigned long index);
void *pt_find(struct xa_state *, unsigned long max);
#define xas_for_each(xas, entry, max) \
	for (entry = pt_find(xas, max); entry; (xas)->xa_index++, entry = pt_find(xas, max))
#define xa_for_each_range(xa_, i, entry, start, last) \
	for (struct xa_state x_ = { xa_, start };     \
	     (entry = pt_find(&x_, last)) && (i = x_.xa_index, true); x_.xa_index++)
#define xa_for_each(xa, i, entry) xa_for_each_range(xa, i, entry, 0, ULONG_MAX)

/* ---- tags: two per byte, MTE_PAGE_TAG_STORAGE bytes per page */
#define MTE_GRANULE_SIZE 16
#define MTE_GRANULES_PER_PAGE (2 * MTE_PAGE_TAG_STORAGE)
#define MTE_TAG_SIZE 4
HOST(set_tagged) void pt_set_tagged(unsigned long pfn);
HOST(try_lock) int pt_try_lock(unsigned long pfn);
HOST(read_tags) void pt_read_tags(unsigned long pfn, void *to);
HOST(write_tags) void pt_write_tags(unsigned long pfn, const void *from);
HOST(zero_tags) void pt_zero_tags(unsigned long pfn);
HOST(copy_tags) void pt_copy_tags(unsigned long to, unsigned long from);
#define system_supports_mte() true
#define kasan_hw_tags_enabled() false
#define page_kasan_tag_reset(page) ((void)(page))
#define copy_page(to, from) ((void)(to), (void)(from))
#define flush_dcache_page(page) ((void)(page))
static inline bool page_mte_tagged(struct page *page)
{
	return pt_page_flag(page_to_pfn(page), PT_MTE_TAGGED);
}
static inline void set_page_mte_tagged(struct page *page)
{
	pt_set_tagged(page_to_pfn(page));
}
static inline bool try_page_mte_tagging(struct page *page)
{
	return pt_try_lock(page_to_pfn(page));
}
static inline void mte_save_page_tags(const void *page, void *to)
{
	pt_read_tags(pt_pfn_at(page), to);
}
static inline void mte_restore_page_tags(void *page, const void *from)
{
	pt_write_tags(pt_pfn_at(page), from);
}
static inline void mte_clear_page_tags(void *page)
{
	pt_zero_tags(pt_pfn_at(page));
}
static inline void mte_copy_page_tags(void *to, const void *from)
{
	pt_copy_tags(pt_pfn_at(to), pt_pfn_at(from));
}
typedef struct {
	pteval_t pte;
} pte_t;
#define pte_val(entry) ((entry).pte)
#define pte_page(entry) pfn_to_page((unsigned long)(pte_val(entry) >> 12 & 0xfffffffffull))

/* The host encodes the old PTE: a swap entry with bit 63 set, or 0. */
#define pte_tagged(entry) ((pte_val(entry) >> 2 & 7) == 1)
#define is_swap_pte(entry) (pte_val(entry) >> 63)
#define pte_to_swp_entry(entry) ((swp_entry_t){ (unsigned long)pte_val(entry) })
#define non_swap_entry(entry) ((void)(entry), false)
#define compound_nr(page) (PageTail(page) ? 1 : folio_nr_pages(page_folio(page)))

/*
 * Up to 6.2, PG_mte_tagged is set with bitops. The address of page->flags
 * identifies the page.
 */
#define PT_PFN_OF(flags) (((unsigned long)(flags) - PT_MEM_MAP) / sizeof(struct page))
static inline bool test_bit(int bit, const unsigned long *flags)
{
	if ((unsigned long)flags >= PT_MEM_MAP)
		return pt_page_flag(PT_PFN_OF(flags), bit);
	return flags[bit / BITS_PER_LONG] >> (bit % BITS_PER_LONG) & 1;
}
static inline bool test_and_set_bit(int bit, unsigned long *flags)
{
	bool was;

	/* The operation is atomic, so it never sees an old value. */
	pt_own_lock();
	was = test_bit(bit, flags);
	if ((unsigned long)flags >= PT_MEM_MAP && bit == PG_mte_tagged)
		pt_set_tagged(PT_PFN_OF(flags));
	else
		__set_bit(bit, flags);
	return was;
}
#define set_bit(bit, flags) ((void)test_and_set_bit(bit, flags))

/* The headers of --include. */
#include <pt/user-early.h>
#include <pt/user-late.h>
#undef inline
#endif
